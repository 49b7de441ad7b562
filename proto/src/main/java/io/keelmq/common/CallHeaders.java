package io.keelmq.common;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import java.util.function.BiConsumer;

/** The text headers of gRPC calls. Stateless. */
public final class CallHeaders {
  private CallHeaders() {}

  public static Metadata.Key<String> key(String name) {
    return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
  }

  /** Replaces all values that a header has. */
  public static void set(Metadata headers, Metadata.Key<String> key, String value) {
    headers.discardAll(key);
    headers.put(key, value);
  }

  /**
   * Changes the headers of each call when it starts.
   *
   * @param change gets the full name of the method, and the headers
   */
  public static ClientInterceptor changing(BiConsumer<String, Metadata> change) {
    return new ClientInterceptor() {
      @Override
      public <Q, R> ClientCall<Q, R> interceptCall(
          MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
        return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
          @Override
          public void start(Listener<R> responses, Metadata headers) {
            change.accept(method.getFullMethodName(), headers);
            super.start(responses, headers);
          }
        };
      }
    };
  }
}
