package io.keelmq.edge.memory;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.Unpooled;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.DefaultHttp2HeadersEncoder;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Exception;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2Flags;
import io.grpc.netty.shaded.io.netty.handler.codec.http2.Http2FrameTypes;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.ServerCalls;
import io.grpc.stub.StreamObserver;
import io.keelmq.testing.Progress;
import io.keelmq.testing.Seeds;
import java.io.ByteArrayInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Runs a gRPC server whose handlers echo the request, or respond when the test allows it. */
class RequestGateTest {

  private static final int LIMIT = 2 << 20;
  private static final int MAX_MESSAGE = 1 << 20;
  private static final int MAX_CALLS = 4;
  private static final int PREFIX_BYTES = 5;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private static final MethodDescriptor.Marshaller<byte[]> BYTES =
      new MethodDescriptor.Marshaller<>() {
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
      };

  private static final MethodDescriptor<byte[], byte[]> HOLD = method("Hold", MethodType.UNARY);
  private static final MethodDescriptor<byte[], byte[]> ECHO =
      method("Echo", MethodType.BIDI_STREAMING);

  private static MethodDescriptor<byte[], byte[]> method(String name, MethodType type) {
    return MethodDescriptor.newBuilder(BYTES, BYTES)
        .setFullMethodName("test.Gate/" + name)
        .setType(type)
        .build();
  }

  /** Counts bytes like a share of the broker's memory budget. */
  private static final class Counted implements RequestGate.Memory {
    private final AtomicLong used = new AtomicLong();
    private final AtomicLong peak = new AtomicLong();

    @Override
    public boolean tryAcquire(long bytes) {
      while (true) {
        long before = used.get();
        if (before > 0 && before + bytes > LIMIT) {
          return false;
        }
        if (used.compareAndSet(before, before + bytes)) {
          peak.accumulateAndGet(before + bytes, Math::max);
          return true;
        }
      }
    }

    @Override
    public void acquire(long bytes) {
      used.addAndGet(bytes);
    }

    @Override
    public void release(long bytes) {
      assertTrue(used.addAndGet(-bytes) >= 0, "released more than was acquired");
    }
  }

  private final Counted memory = new Counted();
  private final BlockingQueue<StreamObserver<byte[]>> held = new LinkedBlockingQueue<>();
  private final List<ManagedChannel> channels = new ArrayList<>();
  private final List<GatedCall> calls = new CopyOnWriteArrayList<>();
  private final UnpooledByteBufAllocator buffers = new UnpooledByteBufAllocator(true);
  private Server server;

  @BeforeEach
  void start() throws IOException {
    start(PATIENCE);
  }

  private void start(Duration longestWait) throws IOException {
    start(longestWait, 4 << 20);
  }

  private void start(Duration longestWait, long windowBytes) throws IOException {
    var gate =
        new RequestGate(
            memory, MAX_MESSAGE, windowBytes, ECHO.getFullMethodName()::equals, longestWait);
    server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress("127.0.0.1", 0),
                gate.guard(InsecureServerCredentials.create()))
            .directExecutor()
            .withChildOption(ChannelOption.ALLOCATOR, buffers)
            .maxInboundMessageSize(MAX_MESSAGE)
            .flowControlWindow(RequestGate.FIRST_WINDOW_BYTES)
            .maxConcurrentCallsPerConnection(MAX_CALLS)
            .addStreamTracerFactory(gate.tracer())
            .intercept(new Refuses())
            .addService(
                ServerServiceDefinition.builder("test.Gate")
                    .addMethod(
                        HOLD,
                        ServerCalls.asyncUnaryCall((request, caller) -> {
                          ((ServerCallStreamObserver<byte[]>) caller).setOnCancelHandler(() -> {});
                          held.add(caller);
                        }))
                    .addMethod(ECHO, ServerCalls.asyncBidiStreamingCall(RequestGateTest::echo))
                    .build())
            .build()
            .start();
  }

  @AfterEach
  void stop() throws InterruptedException {
    channels.forEach(ManagedChannel::shutdownNow);
    server.shutdownNow();
    server.awaitTermination(60, TimeUnit.SECONDS);
    // Some calls end after the server, on the event loops.
    Progress.untilEquals(0, () -> memory.used.get());
  }

  private final class Refuses implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, io.grpc.Metadata headers, ServerCallHandler<Q, R> next) {
      GatedCall.current()
          .orElseThrow()
          .onRefusal(() -> call.close(Status.RESOURCE_EXHAUSTED, new io.grpc.Metadata()));
      GatedCall gated = GatedCall.current().orElseThrow();
      calls.add(gated);
      return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
        @Override
        public void onMessage(Q request) {
          gated.requestRead(((byte[]) request).length);
          super.onMessage(request);
        }
      };
    }
  }

  private static StreamObserver<byte[]> echo(StreamObserver<byte[]> caller) {
    return new StreamObserver<>() {
      @Override
      public void onNext(byte[] value) {
        caller.onNext(value);
      }

      @Override
      public void onError(Throwable failure) {}

      @Override
      public void onCompleted() {
        caller.onCompleted();
      }
    };
  }

  private ManagedChannel channel() {
    var channel =
        NettyChannelBuilder.forAddress(
                "127.0.0.1", ((InetSocketAddress) server.getListenSockets().get(0)).getPort())
            .usePlaintext()
            .build();
    channels.add(channel);
    return channel;
  }

  private CompletableFuture<byte[]> hold(int bytes) {
    return hold(bytes, CallOptions.DEFAULT);
  }

  private CompletableFuture<byte[]> hold(int bytes, CallOptions options) {
    return hold(channel(), bytes, options);
  }

  private static CompletableFuture<byte[]> hold(
      ManagedChannel channel, int bytes, CallOptions options) {
    var answer = new CompletableFuture<byte[]>();
    ClientCalls.asyncUnaryCall(
        channel.newCall(HOLD, options),
        new byte[bytes],
        new StreamObserver<>() {
          @Override
          public void onNext(byte[] value) {
            answer.complete(value);
          }

          @Override
          public void onError(Throwable failure) {
            answer.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {}
        });
    return answer;
  }

  private void answerOne() throws InterruptedException {
    StreamObserver<byte[]> caller = held.poll(60, TimeUnit.SECONDS);
    caller.onNext(new byte[1]);
    caller.onCompleted();
  }

  @Test
  void aRequestThatWaitsKeepsNoReadBufferOfItsSocket() throws Exception {
    var first = hold(MAX_MESSAGE);
    Progress.untilEquals(1, held::size);
    var second = hold(MAX_MESSAGE);
    Progress.until(
        () -> calls.size() < 2 ? 0 : calls.get(1).receivedBytes(),
        bytes -> bytes > MAX_MESSAGE / 2);

    Progress.untilEquals(0, () -> buffers.metric().usedDirectMemory());

    assertEquals(1, held.size());
    answerOne();
    answerOne();
    assertEquals(1, first.get(60, TimeUnit.SECONDS).length);
    assertEquals(1, second.get(60, TimeUnit.SECONDS).length);
  }

  @Test
  void aSmallRequestThatArrivesInPiecesKeepsNoReadBufferOfItsSocket() throws Exception {
    try (var socket = new Socket(InetAddress.getLoopbackAddress(), server.getPort())) {
      var out = new DataOutputStream(socket.getOutputStream());
      out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
      writeFrame(out, Http2FrameTypes.SETTINGS, 0, new byte[0]);
      writeFrame(out, Http2FrameTypes.HEADERS, Http2Flags.END_HEADERS, headersOfHold());
      // The prefix announces 100 bytes.
      writeFrame(out, Http2FrameTypes.DATA, 0, new byte[] {0, 0, 0, 0, 100, 0});
      Progress.untilEquals(
          PREFIX_BYTES + 1, () -> calls.isEmpty() ? 0 : calls.get(0).receivedBytes());

      Progress.untilEquals(0, () -> buffers.metric().usedDirectMemory());

      writeFrame(out, Http2FrameTypes.DATA, Http2Flags.END_STREAM, new byte[99]);
      Progress.untilEquals(1, held::size);
    }
  }

  private static byte[] headersOfHold() throws Http2Exception {
    ByteBuf block = Unpooled.buffer();
    try (var encoder = new DefaultHttp2HeadersEncoder()) {
      encoder.encodeHeaders(
          1,
          new DefaultHttp2Headers()
              .method("POST")
              .scheme("http")
              .path("/" + HOLD.getFullMethodName())
              .add("content-type", "application/grpc")
              .add("te", "trailers"),
          block);
    }
    return ByteBufUtil.getBytes(block);
  }

  private static void writeFrame(DataOutputStream out, int type, int flags, byte[] payload)
      throws IOException {
    out.writeInt(payload.length << 8 | type);
    out.writeByte(flags);
    out.writeInt(type == Http2FrameTypes.SETTINGS ? 0 : 1);
    out.write(payload);
  }

  @Test
  void aLargeRequestWaitsUntilAnotherOneHasEnded() throws Exception {
    var first = hold(900_000);
    Progress.untilEquals(1, held::size);
    var second = hold(900_000);

    // The server reads only the prefix of the second request before the first one has released its
    // memory.
    Progress.untilEquals(1_800_000, () -> memory.used.get());
    answerOne();
    answerOne();

    assertEquals(1, first.get(60, TimeUnit.SECONDS).length);
    assertEquals(1, second.get(60, TimeUnit.SECONDS).length);
    assertTrue(memory.peak.get() <= LIMIT, () -> "peak " + memory.peak.get());
  }

  @Test
  void aLargeRequestIsRefusedUnreadWhenItHasWaitedTooLong() throws Exception {
    server.shutdownNow();
    start(Duration.ofMillis(200));
    var first = hold(900_000);
    Progress.untilEquals(1, held::size);

    assertOverloaded(hold(900_000));

    assertEquals(1, held.size(), "the refused request reached its handler");
    answerOne();
    first.get(60, TimeUnit.SECONDS);
  }

  @Test
  void requestsAreRefusedAtOnceWhenTheFramesOfWaitingOnesFillTheirRoom() throws Exception {
    server.shutdownNow();
    start(Duration.ofDays(1), 2 * RequestGate.FIRST_WINDOW_BYTES);
    for (int round = 0; round < 3; round++) {
      var first = hold(MAX_MESSAGE);
      Progress.untilEquals(1, held::size);
      int before = calls.size();
      var waiting = new ArrayList<CompletableFuture<byte[]>>();
      // These fill the room exactly, if every earlier round has returned its part.
      for (int i = 0; i < 8; i++) {
        waiting.add(hold(RequestGate.FIRST_WINDOW_BYTES / 2 - PREFIX_BYTES));
      }
      Progress.untilEquals(
          4L * RequestGate.FIRST_WINDOW_BYTES,
          () -> calls.stream().skip(before).mapToLong(GatedCall::receivedBytes).sum());

      assertOverloaded(hold(MAX_MESSAGE));
      assertOverloaded(echoed(List.of(new byte[MAX_MESSAGE])));

      answerOne();
      first.get(60, TimeUnit.SECONDS);
      for (int i = 0; i < waiting.size(); i++) {
        answerOne();
      }
      CompletableFuture.allOf(waiting.toArray(CompletableFuture[]::new)).get(60, TimeUnit.SECONDS);
    }
  }

  private static void assertOverloaded(CompletableFuture<?> call) {
    var failure = assertThrows(ExecutionException.class, () -> call.get(60, TimeUnit.SECONDS));
    assertEquals(Status.Code.RESOURCE_EXHAUSTED, Status.fromThrowable(failure).getCode());
  }

  @Test
  void aRefusedRequestDoesNotOccupyItsConnection() throws Exception {
    server.shutdownNow();
    start(Duration.ofMillis(10));
    var first = hold(900_000);
    Progress.untilEquals(1, held::size);
    ManagedChannel channel = channel();

    for (int i = 0; i < 2 * MAX_CALLS; i++) {
      var refused = hold(channel, 900_000, CallOptions.DEFAULT);
      assertThrows(ExecutionException.class, () -> refused.get(60, TimeUnit.SECONDS));
    }

    answerOne();
    first.get(60, TimeUnit.SECONDS);
  }

  @Test
  void smallRequestsPassWhileLargeOnesWait() throws Exception {
    hold(900_000);
    Progress.untilEquals(1, held::size);
    hold(900_000);

    hold(1_000);

    Progress.untilEquals(2, held::size);
  }

  @Test
  void smallRequestsUseNoMemoryWhileTheirCallsWait() throws Exception {
    hold(1_000);
    hold(RequestGate.SMALL_BYTES);
    Progress.untilEquals(2, held::size);

    Progress.untilEquals(0, () -> memory.used.get());
  }

  @Test
  void aCompressedRequestCountsWithItsUncompressedSize() throws Exception {
    hold(100_000, CallOptions.DEFAULT.withCompression("gzip"));
    Progress.untilEquals(1, held::size);

    Progress.untilEquals(200_000, () -> memory.used.get());
  }

  @Test
  void aCancelledCallDoesNotBlockLaterOnes() throws Exception {
    var first = hold(900_000);
    Progress.untilEquals(1, held::size);
    hold(900_000);
    channels.get(1).shutdownNow();
    var third = hold(900_000);

    answerOne();
    answerOne();

    first.get(60, TimeUnit.SECONDS);
    third.get(60, TimeUnit.SECONDS);
  }

  @Test
  void streamsLargerThanTheMemoryLoseNothing() throws Exception {
    var random = Seeds.random(1);

    List<CompletableFuture<Void>> all =
        IntStream.range(0, 8).mapToObj(i -> echoed(new Random(random.nextLong()))).toList();

    for (var one : all) {
      one.get(120, TimeUnit.SECONDS);
    }
    assertTrue(memory.peak.get() <= LIMIT, () -> "peak " + memory.peak.get());
  }

  /** Sends messages of all sizes on one stream, and compares them with the responses. */
  private CompletableFuture<Void> echoed(Random random) {
    List<byte[]> sent = new ArrayList<>();
    for (int i = 0; i < 60; i++) {
      int bytes =
          switch (random.nextInt(4)) {
            case 0 -> random.nextInt(20);
            case 1 -> random.nextInt(6_000);
            case 2 -> random.nextInt(100_000);
            default -> random.nextInt(MAX_MESSAGE);
          };
      var message = new byte[bytes];
      Arrays.fill(message, (byte) i);
      sent.add(message);
    }
    return echoed(sent);
  }

  private CompletableFuture<Void> echoed(List<byte[]> sent) {
    var end = new CompletableFuture<Void>();
    ClientCalls.asyncBidiStreamingCall(
        channel().newCall(ECHO, CallOptions.DEFAULT),
        new ClientResponseObserver<byte[], byte[]>() {
          private int sentCount;
          private int received;

          @Override
          public void beforeStart(ClientCallStreamObserver<byte[]> requests) {
            requests.setOnReadyHandler(() -> {
              while (requests.isReady() && sentCount < sent.size()) {
                requests.onNext(sent.get(sentCount++));
                if (sentCount == sent.size()) {
                  requests.onCompleted();
                }
              }
            });
          }

          @Override
          public void onNext(byte[] value) {
            try {
              assertArrayEquals(sent.get(received++), value);
            } catch (AssertionError e) {
              end.completeExceptionally(e);
            }
          }

          @Override
          public void onError(Throwable failure) {
            end.completeExceptionally(failure);
          }

          @Override
          public void onCompleted() {
            if (received == sent.size()) {
              end.complete(null);
            } else {
              end.completeExceptionally(new AssertionError(received + " responses"));
            }
          }
        });
    return end;
  }
}
