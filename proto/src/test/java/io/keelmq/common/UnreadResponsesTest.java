package io.keelmq.common;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.stub.StreamObserver;
import io.keelmq.v1.ReadRequest;
import io.keelmq.v1.ReadResponse;
import io.keelmq.v1.StreamsGrpc;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** gRPC frees the buffers of a call when it closes. */
class UnreadResponsesTest {

  private final EventLoopGroup transport =
      new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final Server server =
      NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0))
          .addService(new ThreeResponses())
          .build();
  private final Semaphore responses = new Semaphore(0);
  private final CompletableFuture<Status> closed = new CompletableFuture<>();

  @AfterEach
  void stop() {
    server.shutdownNow();
    var _ = transport.shutdownGracefully();
  }

  @Test
  void aStreamThatIsCancelledAfterItsConnectionHasEndedCloses() throws Exception {
    readOneAndLoseTheConnection(new UnreadResponses()).cancel("enough", null);

    assertEquals(Status.Code.CANCELLED, closed.get(1, MINUTES).getCode());
    assertEquals(0, responses.availablePermits());
  }

  @Test
  void aStreamThatIsNotCancelledKeepsItsResponsesAndItsStatus() throws Exception {
    readOneAndLoseTheConnection(new UnreadResponses()).request(2);

    assertEquals(Status.Code.OK, closed.get(1, MINUTES).getCode());
    assertEquals(2, responses.availablePermits());
  }

  /** If a later gRPC fails this test, the interceptor can go. */
  @Test
  void grpcAloneLeavesSuchAStreamOpen() throws Exception {
    ClientCall<?, ?> call = readOneAndLoseTheConnection();

    call.cancel("enough", null);
    transport.submit(() -> {}).get();

    assertFalse(closed.isDone());
    call.request(2);
    closed.get(1, MINUTES);
  }

  private ClientCall<?, ?> readOneAndLoseTheConnection(ClientInterceptor... interceptors)
      throws Exception {
    ManagedChannel channel =
        NettyChannelBuilder.forAddress("127.0.0.1", server.start().getPort())
            .eventLoopGroup(transport)
            .channelType(NioSocketChannel.class)
            .directExecutor()
            .disableRetry()
            .usePlaintext()
            .intercept(interceptors)
            .build();
    ClientCall<ReadRequest, ReadResponse> call =
        channel.newCall(StreamsGrpc.getReadMethod(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(ReadResponse response) {
            responses.release();
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            closed.complete(status);
          }
        },
        new Metadata());
    call.request(1);
    call.sendMessage(ReadRequest.getDefaultInstance());
    call.halfClose();
    assertTrue(responses.tryAcquire(1, MINUTES));
    assertTrue(channel.shutdown().awaitTermination(1, MINUTES));
    // Netty removes the handlers of a closed connection in a later task.
    transport.submit(() -> {}).get();
    transport.submit(() -> {}).get();
    return call;
  }

  private static final class ThreeResponses extends StreamsGrpc.StreamsImplBase {
    @Override
    public void read(ReadRequest request, StreamObserver<ReadResponse> reader) {
      for (int i = 0; i < 3; i++) {
        reader.onNext(ReadResponse.getDefaultInstance());
      }
      reader.onCompleted();
    }
  }
}
