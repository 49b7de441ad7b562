package io.keelmq.server;

import io.grpc.netty.shaded.io.netty.bootstrap.ServerBootstrap;
import io.grpc.netty.shaded.io.netty.buffer.ByteBufUtil;
import io.grpc.netty.shaded.io.netty.buffer.UnpooledByteBufAllocator;
import io.grpc.netty.shaded.io.netty.channel.Channel;
import io.grpc.netty.shaded.io.netty.channel.ChannelFuture;
import io.grpc.netty.shaded.io.netty.channel.ChannelHandlerContext;
import io.grpc.netty.shaded.io.netty.channel.ChannelInitializer;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.SimpleChannelInboundHandler;
import io.grpc.netty.shaded.io.netty.channel.nio.NioIoHandler;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioServerSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpContent;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpDecoderConfig;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpObject;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpRequest;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpResponseStatus;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerCodec;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerExpectContinueHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.grpc.netty.shaded.io.netty.handler.codec.http.HttpVersion;
import io.grpc.netty.shaded.io.netty.handler.codec.http.LastHttpContent;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslHandler;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP connections of the ops port. The JDK's server looks up the name of each TLS client, so
 * its probes would fail while the DNS does.
 *
 * <p>Thread-safe. One thread owns the connections, and a small pool answers their calls.
 */
final class HttpListener implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(HttpListener.class);

  private static final int THREADS = 4;
  private static final int MAX_CONNECTIONS = 64;

  private static final int MAX_PIPELINED = 16;

  /** Browsers also send the cookies of other programs on the same host. */
  private static final int MAX_HEADER_BYTES = 64 << 10;

  private final Optional<SSLContext> tls;
  private final Duration timeLimit;
  private final Consumer<HttpCall> handler;
  private final EventLoopGroup loop;
  private final ExecutorService pool;

  /** The connections without a complete request, first the one that has waited longest. */
  private final Set<Channel> waiting = new LinkedHashSet<>();

  private int connections;

  /**
   * @param timeLimit for the arrival of a connection's next request, and then for its response
   */
  HttpListener(
      Optional<SSLContext> tls,
      Duration timeLimit,
      Consumer<HttpCall> handler,
      Scheduler scheduler) {
    this.tls = tls;
    this.timeLimit = timeLimit;
    this.handler = handler;
    ThreadFactory threads = task -> scheduler.thread("ops-connections", task);
    this.loop = new MultiThreadIoEventLoopGroup(1, threads, NioIoHandler.newFactory());
    this.pool = scheduler.pool("ops", THREADS, MAX_CONNECTIONS);
  }

  /** Returns the port in use. */
  int start(InetSocketAddress address) throws IOException {
    ChannelFuture bound =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            // A pool would keep megabytes of direct memory.
            .childOption(ChannelOption.ALLOCATOR, UnpooledByteBufAllocator.DEFAULT)
            .childHandler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accept(channel);
                  }
                })
            .bind(address)
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new IOException(bound.cause().getMessage(), bound.cause());
    }
    return ((InetSocketAddress) bound.channel().localAddress()).getPort();
  }

  @Override
  public void close() {
    loop.shutdownGracefully(0, 0, TimeUnit.SECONDS).awaitUninterruptibly();
    pool.shutdownNow();
  }

  private void accept(Channel channel) {
    tls.ifPresent(context -> {
      SSLEngine engine = context.createSSLEngine();
      engine.setUseClientMode(false);
      channel.pipeline().addLast(new SslHandler(engine));
    });
    channel
        .pipeline()
        .addLast(
            new HttpServerCodec(new HttpDecoderConfig().setMaxHeaderSize(MAX_HEADER_BYTES)),
            new HttpServerKeepAliveHandler(),
            new HttpServerExpectContinueHandler(),
            new Connection(channel));
  }

  /** Its calls are answered one after the other. It reads more only when it has none. */
  private final class Connection extends SimpleChannelInboundHandler<HttpObject> {
    private final Channel channel;
    private final ByteArrayOutputStream body = new ByteArrayOutputStream();
    private final Queue<HttpCall> calls = new ArrayBlockingQueue<>(MAX_PIPELINED);
    private HttpRequest request;
    private Future<?> timeout = CompletableFuture.completedFuture(null);

    Connection(Channel channel) {
      this.channel = channel;
    }

    @Override
    public void channelActive(ChannelHandlerContext context) {
      proceed();
      // Idle and slow clients must not lock out the probes.
      if (++connections > MAX_CONNECTIONS) {
        Channel oldest = waiting.iterator().next();
        waiting.remove(oldest);
        oldest.close();
      }
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject part) {
      if (part.decoderResult().isFailure()) {
        exceptionCaught(context, part.decoderResult().cause());
        return;
      }
      if (part instanceof HttpRequest head) {
        request = head;
        body.reset();
      }
      if (part instanceof HttpContent piece) {
        byte[] bytes = ByteBufUtil.getBytes(piece.content());
        body.write(bytes, 0, Math.min(bytes.length, HttpCall.MAX_BODY_BYTES + 1 - body.size()));
      }
      if (part instanceof LastHttpContent && channel.isOpen()) {
        // A full queue throws, which ends the connection.
        calls.add(new HttpCall(channel, request, body.toByteArray(), this::answered));
        if (waiting.remove(channel)) {
          channel.config().setAutoRead(false);
          proceed();
        }
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      LOG.debug("closing a connection of the ops port", failure);
      if (waiting.remove(channel)) {
        channel.writeAndFlush(
            new DefaultFullHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.BAD_REQUEST));
      }
      channel.close();
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      connections--;
      waiting.remove(channel);
      timeout.cancel(false);
    }

    private void answered() {
      calls.remove();
      if (channel.isOpen()) {
        proceed();
      }
    }

    private void proceed() {
      timeout.cancel(false);
      timeout = loop.schedule(() -> channel.close(), timeLimit.toNanos(), TimeUnit.NANOSECONDS);
      HttpCall next = calls.peek();
      if (next == null) {
        waiting.add(channel);
        channel.config().setAutoRead(true);
      } else {
        pool.execute(() -> handler.accept(next));
      }
    }
  }
}
