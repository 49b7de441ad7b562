package io.keelmq.broker.serve.remoting.send;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.v1.ConnectedProducersGrpc;
import io.keelmq.v1.RelayCheckRequest;
import io.keelmq.v1.RelayCheckResponse;

/** {@code keelmq.v1.ConnectedProducers}. Thread-safe. */
final class ConnectedProducersService extends ConnectedProducersGrpc.ConnectedProducersImplBase {

  private final RemotingContext context;
  private final ProducerGroupChecks checks;

  ConnectedProducersService(RemotingContext context, ProducerGroupChecks checks) {
    this.context = context;
    this.checks = checks;
  }

  @Override
  public void relayCheck(RelayCheckRequest request, StreamObserver<RelayCheckResponse> caller) {
    ((ServerCallStreamObserver<RelayCheckResponse>) caller).setOnCancelHandler(() -> {});
    context
        .port()
        .call(() -> end(caller, checks.askHere(request.getCheck())), full -> end(caller, false));
  }

  private static void end(StreamObserver<RelayCheckResponse> caller, boolean delivered) {
    caller.onNext(RelayCheckResponse.newBuilder().setDelivered(delivered).build());
    caller.onCompleted();
  }
}
