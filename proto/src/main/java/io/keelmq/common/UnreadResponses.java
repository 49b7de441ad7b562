package io.keelmq.common;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

/**
 * Frees the responses of a cancelled stream that its caller has not requested. Stateless.
 *
 * <p>gRPC passes a cancellation through the call's connection. If that has ended, the call never
 * closes, and its responses keep their direct memory for good. Only reading them frees it.
 */
public final class UnreadResponses implements ClientInterceptor {

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    ClientCall<Q, R> call = next.newCall(method, options);
    return method.getType().serverSendsOneMessage() ? call : new DiscardingCall<>(call);
  }

  private static final class DiscardingCall<Q, R> extends SimpleForwardingClientCall<Q, R> {

    private volatile boolean open;
    private volatile boolean cancelled;

    DiscardingCall(ClientCall<Q, R> call) {
      super(call);
    }

    @Override
    public void start(Listener<R> listener, Metadata headers) {
      open = true;
      super.start(
          new SimpleForwardingClientCallListener<>(listener) {
            private boolean discarded;

            @Override
            public void onMessage(R response) {
              if (cancelled) {
                discarded = true;
              } else {
                super.onMessage(response);
              }
            }

            @Override
            public void onClose(Status status, Metadata trailers) {
              open = false;
              // The server's status would claim that the listener has had all responses.
              super.onClose(
                  discarded ? Status.CANCELLED : status, discarded ? new Metadata() : trailers);
            }
          },
          headers);
    }

    @Override
    public void cancel(String reason, Throwable cause) {
      cancelled = true;
      super.cancel(reason, cause);
      if (open) {
        open = false;
        super.request(Integer.MAX_VALUE);
      }
    }
  }
}
