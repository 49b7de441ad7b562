package io.keelmq.broker.serve.rocketmq.wire;

import io.grpc.stub.StreamObserver;
import io.keelmq.rocketmq.v2.AckMessageResponse;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.Status;

/**
 * The caller of an AckMessage in Go. Its SDK reports success whatever the status is, and an error
 * only if gRPC reports one. So an acknowledgement that may not have been stored ends with
 * UNAVAILABLE.
 */
public record ErrorsForGo(StreamObserver<AckMessageResponse> caller)
    implements StreamObserver<AckMessageResponse> {

  @Override
  public void onNext(AckMessageResponse response) {
    if (isInDoubt(response.getStatus().getCode())) {
      caller.onError(unavailable(response.getStatus()));
    } else {
      caller.onNext(response);
      caller.onCompleted();
    }
  }

  private static boolean isInDoubt(Code code) {
    return switch (code) {
      case HA_NOT_AVAILABLE, PROXY_TIMEOUT, TOO_MANY_REQUESTS, INTERNAL_SERVER_ERROR -> true;
      default -> false;
    };
  }

  private static Throwable unavailable(Status status) {
    return io.grpc.Status.UNAVAILABLE
        .withDescription(status.getCode() + ": " + status.getMessage())
        .asException();
  }

  @Override
  public void onError(Throwable failure) {
    caller.onError(failure);
  }

  /** The call ended with its response. */
  @Override
  public void onCompleted() {}
}
