package io.keelmq.broker.serve.api;

import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.ChannelException;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.MultiThreadIoEventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollIoHandler;
import io.grpc.netty.shaded.io.netty.channel.epoll.EpollServerSocketChannel;
import io.grpc.netty.shaded.io.netty.channel.socket.SocketProtocolFamily;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioChannelOption;
import io.grpc.netty.shaded.io.netty.channel.unix.UnixChannelOption;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.net.StandardSocketOptions;
import java.util.concurrent.TimeUnit;

/**
 * Lets the brokers of one machine listen at the same port (SO_REUSEPORT), so that it stays open
 * when one of them dies. Thread-safe.
 *
 * <p>Linux gives a connection to an IPv4 socket if there is one, and only otherwise to an IPv6
 * socket with the same IPv4 address. That makes one broker the preferred one. Elsewhere, and
 * without IPv6, the system chooses among all of them.
 */
final class SharedSockets implements AutoCloseable {
  /** gRPC's own event loops cannot be combined with a factory of sockets. Null without epoll. */
  private final EventLoopGroup loops =
      Epoll.isAvailable()
          ? new MultiThreadIoEventLoopGroup(
              Runtime.getRuntime().availableProcessors(),
              new DefaultThreadFactory("keelmq-stable", /* daemon= */ true),
              EpollIoHandler.newFactory())
          : null;

  NettyServerBuilder share(NettyServerBuilder server, InetAddress host, boolean isPreferred) {
    if (loops == null) {
      return server.withOption(NioChannelOption.of(StandardSocketOptions.SO_REUSEPORT), true);
    }
    boolean isIpv4 = isPreferred && host instanceof Inet4Address;
    return server
        .withOption(UnixChannelOption.SO_REUSEPORT, true)
        .channelFactory(() -> socket(isIpv4))
        .bossEventLoopGroup(loops)
        .workerEventLoopGroup(loops);
  }

  /** Call it after the servers have ended. */
  @Override
  public void close() {
    if (loops != null) {
      loops.shutdownGracefully(0, 1, TimeUnit.SECONDS);
    }
  }

  private static EpollServerSocketChannel socket(boolean isIpv4) {
    try {
      return new EpollServerSocketChannel(
          isIpv4 ? SocketProtocolFamily.INET : SocketProtocolFamily.INET6);
    } catch (ChannelException withoutIpv6) {
      return new EpollServerSocketChannel(SocketProtocolFamily.INET);
    }
  }
}
