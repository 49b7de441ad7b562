package io.keelmq.edge.guard;

import io.grpc.ForwardingServerCallListener;
import io.grpc.ServerCall;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * A call that has come before this server has received its users. It waits for them, because a
 * starting SDK treats any error as final. gRPC reads no request until a service asks for one. Owned
 * by the connection's event loop.
 */
final class EarlyCall<Q> extends ForwardingServerCallListener<Q> {

  private final List<Consumer<ServerCall.Listener<Q>>> missed = new ArrayList<>();
  private ServerCall.Listener<Q> target =
      new ServerCall.Listener<>() {
        // A service that starts may ask for a request at once.
        @Override
        public void onMessage(Q request) {
          missed.add(service -> service.onMessage(request));
        }

        @Override
        public void onHalfClose() {
          missed.add(ServerCall.Listener::onHalfClose);
        }

        @Override
        public void onReady() {
          missed.add(ServerCall.Listener::onReady);
        }

        @Override
        public void onCancel() {
          missed.add(ServerCall.Listener::onCancel);
        }
      };

  void continueWith(ServerCall.Listener<Q> service) {
    while (!missed.isEmpty()) {
      missed.remove(0).accept(service);
    }
    target = service;
  }

  @Override
  protected ServerCall.Listener<Q> delegate() {
    return target;
  }
}
