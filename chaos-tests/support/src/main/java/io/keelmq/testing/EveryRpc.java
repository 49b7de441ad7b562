package io.keelmq.testing;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.StreamObserver;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** Calls every RPC of a server, as listed by reflection, once with an empty request. */
public final class EveryRpc {

  private static final long DEADLINE_SECONDS = 60;

  private EveryRpc() {}

  /** The first answer of each RPC, by its name: a response as text, or a status. */
  public static Map<String, String> answers(Channel channel) throws Exception {
    var answers = new TreeMap<String, String>();
    var names = ask(channel, ServerReflectionRequest.newBuilder().setListServices("").build());
    for (ServiceResponse service : names.getListServicesResponse().getServiceList()) {
      var files =
          ask(
              channel,
              ServerReflectionRequest.newBuilder()
                  .setFileContainingSymbol(service.getName())
                  .build());
      for (var bytes : files.getFileDescriptorResponse().getFileDescriptorProtoList()) {
        var file = FileDescriptorProto.parseFrom(bytes);
        for (ServiceDescriptorProto found : file.getServiceList()) {
          if (service.getName().equals(file.getPackage() + "." + found.getName())) {
            for (MethodDescriptorProto method : found.getMethodList()) {
              String name = service.getName() + "/" + method.getName();
              answers.put(name, answer(channel, name, method));
            }
          }
        }
      }
    }
    return answers;
  }

  private static ServerReflectionResponse ask(Channel channel, ServerReflectionRequest request)
      throws Exception {
    var response = new CompletableFuture<ServerReflectionResponse>();
    var requests =
        ServerReflectionGrpc.newStub(channel)
            .serverReflectionInfo(
                new StreamObserver<ServerReflectionResponse>() {
                  @Override
                  public void onNext(ServerReflectionResponse value) {
                    response.complete(value);
                  }

                  @Override
                  public void onError(Throwable failure) {
                    response.completeExceptionally(failure);
                  }

                  @Override
                  public void onCompleted() {}
                });
    requests.onNext(request);
    requests.onCompleted();
    return response.get(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  private static String answer(Channel channel, String name, MethodDescriptorProto method)
      throws Exception {
    MethodType type =
        method.getClientStreaming()
            ? MethodType.BIDI_STREAMING
            : method.getServerStreaming() ? MethodType.SERVER_STREAMING : MethodType.UNARY;
    var bytes = new Bytes();
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            MethodDescriptor.newBuilder(bytes, bytes).setType(type).setFullMethodName(name).build(),
            CallOptions.DEFAULT);
    var answer = new CompletableFuture<String>();
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] message) {
            answer.complete(new String(message, StandardCharsets.UTF_8));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            answer.complete(status.toString());
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(new byte[0]);
    call.halfClose();
    try {
      return answer.get(DEADLINE_SECONDS, TimeUnit.SECONDS);
    } finally {
      call.cancel("answered", null);
    }
  }

  private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {

    @Override
    public InputStream stream(byte[] value) {
      return new ByteArrayInputStream(value);
    }

    @Override
    public byte[] parse(InputStream stream) {
      try {
        return stream.readAllBytes();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }
}
