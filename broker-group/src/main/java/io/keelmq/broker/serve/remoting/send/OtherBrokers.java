package io.keelmq.broker.serve.remoting.send;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.common.HostPort;
import io.keelmq.v1.ConnectedProducersGrpc;
import io.keelmq.v1.ConnectedProducersGrpc.ConnectedProducersStub;
import io.keelmq.v1.ReplicaRoute;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/** Calls to the other brokers at which a producer may be connected. Immutable; no call blocks. */
record OtherBrokers(RemotingContext context) {

  /** Without those whose machines the name servers take for dead. */
  List<HostPort> addresses() {
    Stream<HostPort> members =
        context.groups().hosted().stream()
            .flatMap(group -> context.groups().membersForSdks(group).stream());
    Stream<HostPort> reporting =
        context.routes().table().groups().stream()
            .flatMap(group -> group.getReplicasList().stream())
            .map(ReplicaRoute::getClientAddress)
            .filter(address -> !address.isEmpty())
            .map(HostPort::parse);
    return Stream.concat(members, reporting)
        .distinct()
        .filter(address -> !address.equals(context.address()))
        .toList();
  }

  /** Every failure is in the result. */
  <R> CompletableFuture<R> call(
      HostPort broker,
      long timeoutMillis,
      BiConsumer<ConnectedProducersStub, StreamObserver<R>> call) {
    return RemotingErrors.future(
        observer -> {
          try {
            ServerContext first = context.first();
            // The thread may be in the context of another call, whose end would cancel this one.
            Context.ROOT.run(
                () ->
                    call.accept(
                        ConnectedProducersGrpc.newStub(first.forwarder().to(broker.toString()))
                            .withDeadline(first.deadline(timeoutMillis)),
                        observer));
          } catch (RuntimeException notStartedOrStopping) {
            observer.onError(notStartedOrStopping);
          }
        });
  }
}
