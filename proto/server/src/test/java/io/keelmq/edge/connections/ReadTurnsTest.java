package io.keelmq.edge.connections;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.buffer.ByteBuf;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandler;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.FixedRecvByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** One event loop serves real sockets, on which each byte is a request. */
class ReadTurnsTest {

  private static final int PER_READ = 64;
  private static final int CROWD = 40;
  private static final int DEADLINE_SECONDS = 60;

  private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
  private final List<Socket> clients = new ArrayList<>();
  private final Semaphore accepted = new Semaphore(0);
  private final Semaphore served = new Semaphore(0);
  private final List<Integer> rounds = new ArrayList<>();
  private long nanos;
  private final ReadTurns turns = new ReadTurns(() -> nanos);
  private Duration cost = Duration.ZERO;
  private int inRound;
  private int refused;
  private Channel server;

  @ChannelHandler.Sharable
  private final class Requests extends SimpleChannelInboundHandler<ByteBuf> {
    @Override
    public void channelActive(ChannelHandlerContext context) {
      accepted.release();
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, ByteBuf requests) {
      if (inRound == 0) {
        context.executor().execute(ReadTurnsTest.this::endRound);
      }
      for (int i = 0; i < requests.readableBytes(); i++) {
        inRound++;
        nanos += cost.toNanos();
        refused += turns.count(context.channel()) ? 0 : 1;
      }
    }

    /** Asks for more, as the handler of HTTP/2 does. */
    @Override
    public void channelReadComplete(ChannelHandlerContext context) {
      context.read();
    }
  }

  @BeforeEach
  void start() throws Exception {
    server =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .childOption(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(PER_READ))
            .childHandler(new Requests())
            .bind(InetAddress.getLoopbackAddress(), 0)
            .sync()
            .channel();
  }

  @AfterEach
  void stop() throws Exception {
    for (Socket client : clients) {
      client.close();
    }
    loop.shutdownGracefully(0, DEADLINE_SECONDS, TimeUnit.SECONDS).get();
  }

  @Test
  void aCrowdIsReadInShortRounds() throws Exception {
    connect(CROWD);

    send(clients, 10 * PER_READ);

    // The first round shows which connections are busy.
    int longest = Collections.max(rounds.subList(1, rounds.size()));
    assertTrue(longest <= 2 * ReadTurns.REQUESTS_PER_ROUND, rounds::toString);
    assertEquals(0, refused);
  }

  @Test
  void requestsAreRefusedOnlyWhileTheLineIsTooLong() throws Exception {
    cost = ReadTurns.LONGEST_WAIT.dividedBy(CROWD * PER_READ / 2);
    connect(CROWD);

    send(clients, 10 * PER_READ);
    // The line is empty once a connection has passed through it again.
    send(clients.subList(0, 1), 10 * PER_READ);
    int inCrowd = refused;
    send(clients.subList(0, 1), 10 * PER_READ);

    assertTrue(inCrowd > 0);
    assertEquals(inCrowd, refused);
  }

  @Test
  void aLoneConnectionIsNotRefusedHoweverSlowTheLoopIs() throws Exception {
    cost = ReadTurns.LONGEST_WAIT;
    connect(1);

    send(clients, 10 * ReadTurns.REQUESTS_PER_ROUND);

    assertEquals(0, refused);
  }

  private void endRound() {
    int requests = inRound;
    inRound = 0;
    rounds.add(requests);
    served.release(requests);
  }

  private void connect(int count) throws IOException, InterruptedException {
    var address = (InetSocketAddress) server.localAddress();
    for (int i = 0; i < count; i++) {
      clients.add(new Socket(address.getAddress(), address.getPort()));
    }
    assertTrue(accepted.tryAcquire(count, DEADLINE_SECONDS, TimeUnit.SECONDS));
  }

  /** Writes on the loop, which then finds all requests at once. Returns when it has read them. */
  private void send(List<Socket> from, int requests) throws Exception {
    loop.submit(
            () -> {
              for (Socket client : from) {
                client.getOutputStream().write(new byte[requests]);
              }
              return null;
            })
        .get();
    assertTrue(served.tryAcquire(from.size() * requests, DEADLINE_SECONDS, TimeUnit.SECONDS));
  }
}
