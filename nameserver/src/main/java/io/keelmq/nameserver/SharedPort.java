package io.keelmq.nameserver;

import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.channel.epoll.Epoll;
import io.grpc.netty.shaded.io.netty.channel.unix.UnixChannelOption;
import io.keelmq.server.OuterListener;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;

/**
 * Lets a broker of the same account send from the name server's port (SO_REUSEPORT). When the
 * stable address arrives on their machine, the broker so ends the connections that clients still
 * have to the last machine's name server. Stateless.
 */
final class SharedPort {

  private SharedPort() {}

  /**
   * Does nothing unless the name server listens on all addresses, as it must for a stable one.
   *
   * @throws IOException if a port is in use, which two servers that share it would not notice
   */
  static void allow(NettyServerBuilder server, InetSocketAddress address, OuterListener outer)
      throws IOException {
    if (Epoll.isAvailable() && address.getAddress().isAnyLocalAddress() && address.getPort() != 0) {
      requireFree(address);
      for (int port : outer.ports()) {
        requireFree(new InetSocketAddress(outer.host(), port));
      }
      server.withOption(UnixChannelOption.SO_REUSEPORT, true);
    }
  }

  private static void requireFree(InetSocketAddress address) throws IOException {
    try (var probe = new ServerSocket()) {
      probe.bind(address);
    }
  }
}
