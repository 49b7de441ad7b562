package io.keelmq.client.testing;

import com.google.protobuf.Empty;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ServerCalls;

/**
 * Drops the requests and responses of a server. It still answers HTTP/2 pings, so only the client's
 * probes can detect it. Thread-safe.
 */
final class Silence implements ServerInterceptor {
  /** gRPC itself would answer a probe if the server did not have the service. */
  static final ServerServiceDefinition HEALTH =
      ServerServiceDefinition.builder("grpc.health.v1.Health")
          .addMethod(
              MethodDescriptor.newBuilder(
                      ProtoUtils.marshaller(Empty.getDefaultInstance()),
                      ProtoUtils.marshaller(Empty.getDefaultInstance()))
                  .setType(MethodDescriptor.MethodType.UNARY)
                  .setFullMethodName("grpc.health.v1.Health/Check")
                  .build(),
              ServerCalls.asyncUnaryCall((request, caller) -> {
                caller.onNext(request);
                caller.onCompleted();
              }))
          .build();

  private volatile boolean silent;

  void begin() {
    silent = true;
  }

  @Override
  public <Q, R> ServerCall.Listener<Q> interceptCall(
      ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
    if (silent) {
      return new ServerCall.Listener<>() {};
    }
    var muted =
        new SimpleForwardingServerCall<>(call) {
          @Override
          public void sendMessage(R message) {
            if (!silent) {
              super.sendMessage(message);
            }
          }
        };
    return new SimpleForwardingServerCallListener<>(next.startCall(muted, headers)) {
      @Override
      public void onMessage(Q message) {
        if (!silent) {
          super.onMessage(message);
        }
      }
    };
  }
}
