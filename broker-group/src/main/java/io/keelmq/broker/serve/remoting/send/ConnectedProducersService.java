package io.keelmq.broker.serve.remoting.send;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.v1.ConnectedProducersGrpc;
import io.keelmq.v1.FindEarlierSendRequest;
import io.keelmq.v1.FindEarlierSendResponse;
import io.keelmq.v1.RelayCheckRequest;
import io.keelmq.v1.RelayCheckResponse;
import java.util.function.Supplier;

/** {@code keelmq.v1.ConnectedProducers}. Thread-safe. */
final class ConnectedProducersService extends ConnectedProducersGrpc.ConnectedProducersImplBase {

  private final RemotingContext context;
  private final ProducerGroupChecks checks;

  ConnectedProducersService(RemotingContext context, ProducerGroupChecks checks) {
    this.context = context;
    this.checks = checks;
  }

  @Override
  public void findEarlierSend(
      FindEarlierSendRequest request, StreamObserver<FindEarlierSendResponse> caller) {
    // Any other answer would let a broker of an earlier version drop its send as a retry.
    var found = FindEarlierSendResponse.newBuilder().setFound(true).build();
    answer(caller, () -> found, found);
  }

  @Override
  public void relayCheck(RelayCheckRequest request, StreamObserver<RelayCheckResponse> caller) {
    answer(
        caller,
        () ->
            RelayCheckResponse.newBuilder()
                .setDelivered(checks.askHere(request.getCheck()))
                .build(),
        RelayCheckResponse.getDefaultInstance());
  }

  /**
   * @param ifBusy the safe response if too many calls are queued
   */
  private <R> void answer(StreamObserver<R> caller, Supplier<R> response, R ifBusy) {
    ((ServerCallStreamObserver<R>) caller).setOnCancelHandler(() -> {});
    context.port().call(() -> end(caller, response.get()), full -> end(caller, ifBusy));
  }

  private static <R> void end(StreamObserver<R> caller, R response) {
    caller.onNext(response);
    caller.onCompleted();
  }
}
