package io.keelmq.client.cli;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.HandlerRegistry;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.keelmq.common.BrokerGroupHeader;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Stands before a real broker, and forwards all calls. A test can read the requests, and plant
 * failures and answers that are hard to cause. Thread-safe.
 */
public final class BrokerProxy extends HandlerRegistry implements AutoCloseable {

  private static final int MAX_MESSAGE_BYTES = 16 << 20;

  private static final Context.Key<String> BROKER_GROUP = Context.key("broker group");

  private final ManagedChannel broker;
  private final Server server;
  private final Map<String, UnaryOperator<byte[]>> requestEdits = new ConcurrentHashMap<>();
  private final Map<String, Function<byte[], List<byte[]>>> responseEdits =
      new ConcurrentHashMap<>();
  private final Map<String, UnaryOperator<byte[]>> answers = new ConcurrentHashMap<>();

  BrokerProxy(int port, int brokerPort) {
    broker =
        NettyChannelBuilder.forAddress("127.0.0.1", brokerPort)
            .usePlaintext()
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .build();
    server =
        NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", port))
            .maxInboundMessageSize(MAX_MESSAGE_BYTES)
            .permitKeepAliveTime(0, TimeUnit.SECONDS)
            .permitKeepAliveWithoutCalls(true)
            .fallbackHandlerRegistry(this)
            .build();
  }

  void start() throws IOException {
    server.start();
  }

  /** The requests of a method from here on. The list grows. */
  public <Q> List<Q> record(MethodDescriptor<Q, ?> method) {
    var requests = new CopyOnWriteArrayList<Q>();
    editRequests(
        method,
        request -> {
          requests.add(request);
          return request;
        });
    return requests;
  }

  public <Q> void editRequests(MethodDescriptor<Q, ?> method, UnaryOperator<Q> edit) {
    requestEdits.put(
        method.getFullMethodName(),
        bytes ->
            read(
                method.streamRequest(
                    edit.apply(method.parseRequest(new ByteArrayInputStream(bytes))))));
  }

  public <R> void editResponses(MethodDescriptor<?, R> method, Function<R, List<R>> edit) {
    responseEdits.put(
        method.getFullMethodName(),
        bytes ->
            edit.apply(method.parseResponse(new ByteArrayInputStream(bytes))).stream()
                .map(response -> read(method.streamResponse(response)))
                .toList());
  }

  /** Answers a unary method without the broker. */
  public <Q, R> void answer(MethodDescriptor<Q, R> method, Function<Q, R> answer) {
    answers.put(
        method.getFullMethodName(),
        bytes ->
            read(
                method.streamResponse(
                    answer.apply(method.parseRequest(new ByteArrayInputStream(bytes))))));
  }

  /** Within an {@link #answer}: whether the call is for this broker group. */
  static boolean isFor(String brokerGroup) {
    return brokerGroup.equals(BROKER_GROUP.get());
  }

  /** Refuses a method as a broker of an earlier version does. */
  public void omit(MethodDescriptor<?, ?> method) {
    answer(
        method,
        request -> {
          throw Status.UNIMPLEMENTED.withDescription("Method not found").asRuntimeException();
        });
  }

  void reset() {
    requestEdits.clear();
    responseEdits.clear();
    answers.clear();
  }

  @Override
  public void close() {
    server.shutdownNow();
    broker.shutdownNow();
  }

  @Override
  public ServerMethodDefinition<?, ?> lookupMethod(String name, String authority) {
    var method =
        MethodDescriptor.newBuilder(new Bytes(), new Bytes())
            .setFullMethodName(name)
            .setType(MethodDescriptor.MethodType.UNKNOWN)
            .build();
    return ServerMethodDefinition.create(
        method,
        (call, headers) -> {
          call.request(Integer.MAX_VALUE);
          UnaryOperator<byte[]> answer = answers.get(name);
          return answer == null
              ? forward(name, call, headers)
              : Contexts.interceptCall(
                  Context.current().withValue(BROKER_GROUP, headers.get(BrokerGroupHeader.KEY)),
                  call,
                  headers,
                  (same, itsHeaders) -> reply(same, answer));
        });
  }

  private static ServerCall.Listener<byte[]> reply(
      ServerCall<byte[], byte[]> call, UnaryOperator<byte[]> answer) {
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] request) {
        try {
          byte[] response = answer.apply(request);
          call.sendHeaders(new Metadata());
          call.sendMessage(response);
          call.close(Status.OK, new Metadata());
        } catch (StatusRuntimeException e) {
          call.close(e.getStatus(), new Metadata());
        }
      }
    };
  }

  private ServerCall.Listener<byte[]> forward(
      String name, ServerCall<byte[], byte[]> call, Metadata headers) {
    // The broker starts after its proxy.
    broker.resetConnectBackoff();
    ClientCall<byte[], byte[]> onward =
        broker.newCall(call.getMethodDescriptor(), CallOptions.DEFAULT);
    onward.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata received) {
            call.sendHeaders(received);
          }

          @Override
          public void onMessage(byte[] response) {
            responseEdits.getOrDefault(name, List::of).apply(response).forEach(call::sendMessage);
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            call.close(status, trailers);
          }
        },
        headers);
    onward.request(Integer.MAX_VALUE);
    return new ServerCall.Listener<>() {
      @Override
      public void onMessage(byte[] request) {
        onward.sendMessage(
            requestEdits.getOrDefault(name, UnaryOperator.identity()).apply(request));
      }

      @Override
      public void onHalfClose() {
        onward.halfClose();
      }

      @Override
      public void onCancel() {
        onward.cancel("the client has cancelled", null);
      }
    };
  }

  private static byte[] read(InputStream in) {
    try {
      return in.readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static final class Bytes implements MethodDescriptor.Marshaller<byte[]> {
    @Override
    public InputStream stream(byte[] bytes) {
      return new ByteArrayInputStream(bytes);
    }

    @Override
    public byte[] parse(InputStream in) {
      return read(in);
    }
  }
}
