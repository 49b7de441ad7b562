package io.keelmq.nameserver;

import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.keelmq.server.OuterListener;
import java.io.IOException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.StandardSocketOptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
class SharedPortTest {

  @Test
  void refusesAPortThatAnotherServerWouldShare() throws IOException {
    try (var other = new ServerSocket()) {
      other.setOption(StandardSocketOptions.SO_REUSEPORT, true);
      other.bind(new InetSocketAddress("127.0.0.1", 0));
      var same = new InetSocketAddress(other.getLocalPort());

      assertThrows(
          BindException.class,
          () -> SharedPort.allow(NettyServerBuilder.forAddress(same), same, OuterListener.NONE));
    }
  }
}
