package io.keelmq.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthCheckResponse.ServingStatus;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import io.grpc.protobuf.services.HealthStatusManager;
import io.keelmq.testing.Seeds;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class TlsOrPlaintextTest {

  private static final int SHORT_GREETING_MILLIS = 100;
  private static final int TEST_DEADLINE_MILLIS = 60_000;

  private final ServerCertificate certificate =
      ServerCertificate.fresh(List.of("localhost", "127.0.0.1"), Instant.now());
  private Server server;

  @BeforeEach
  void start() throws Exception {
    start(2 * TEST_DEADLINE_MILLIS);
  }

  private void start(int greetingMillis) throws IOException {
    var health = new HealthStatusManager();
    server =
        NettyServerBuilder.forAddress(
                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                TlsOrPlaintext.credentials(certificate))
            .handshakeTimeout(greetingMillis, TimeUnit.MILLISECONDS)
            .addService(health.getHealthService())
            .build()
            .start();
  }

  @AfterEach
  void stop() throws Exception {
    server.shutdownNow();
    assertTrue(server.awaitTermination(TEST_DEADLINE_MILLIS, TimeUnit.MILLISECONDS));
  }

  @Test
  void servesPlaintext() throws Exception {
    assertServes(NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext());
  }

  @Test
  void servesTlsClientsThatTrustEveryCertificate() throws Exception {
    assertServes(
        tls()
            .sslContext(
                GrpcSslContexts.forClient()
                    .trustManager(InsecureTrustManagerFactory.INSTANCE)
                    .build()));
  }

  @Test
  void servesTlsClientsThatTrustThisCertificate() throws Exception {
    assertServes(
        tls()
            .sslContext(
                GrpcSslContexts.forClient()
                    .trustManager(
                        new ByteArrayInputStream(
                            certificate.chainPem().getBytes(StandardCharsets.US_ASCII)))
                    .build()));
  }

  @Test
  void clientsThatRequireAnAuthorityRejectTheCertificate() throws Exception {
    var channel = tls().sslContext(GrpcSslContexts.forClient().build()).build();
    try {
      assertThrows(StatusRuntimeException.class, () -> check(channel));
    } finally {
      channel.shutdownNow();
    }
  }

  @Test
  void closesConnectionsWithOtherProtocols() throws Exception {
    var random = new SplittableRandom(Seeds.one(3));
    for (String head :
        List.of("GET / HTTP/1.1\r\n\r\n", "\0", "PROXY TCP4 \r\n", "\u0016xxxxxxx")) {
      byte[] garbage = new byte[random.nextInt(0, 4_000)];
      random.nextBytes(garbage);
      try (var socket = connect()) {
        // One write: a second one could find the connection closed.
        String text = head + new String(garbage, StandardCharsets.ISO_8859_1);
        socket.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
        awaitClosed(socket);
      }
    }
    assertServes(NettyChannelBuilder.forAddress("127.0.0.1", server.getPort()).usePlaintext());
  }

  @Test
  void closesSilentConnections() throws Exception {
    server.shutdownNow();
    start(SHORT_GREETING_MILLIS);

    try (var socket = connect()) {
      awaitClosed(socket);
    }
  }

  @Test
  void closesConnectionsWithAnUnfinishedHandshake() throws Exception {
    server.shutdownNow();
    start(SHORT_GREETING_MILLIS);

    try (var socket = connect()) {
      socket.getOutputStream().write(new byte[] {22, 3, 1, 2});
      awaitClosed(socket);
    }
  }

  @Test
  void waitsForASlowPreface() throws Exception {
    try (var socket = connect()) {
      // Sends each byte in a TCP segment of its own.
      socket.setTcpNoDelay(true);
      for (byte one : "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII)) {
        socket.getOutputStream().write(one);
        socket.getOutputStream().flush();
      }
      // The client sends an empty SETTINGS frame. The server's own one is not empty.
      socket.getOutputStream().write(new byte[] {0, 0, 0, 4, 0, 0, 0, 0, 0});

      byte[] head = socket.getInputStream().readNBytes(4);
      assertEquals(4, head.length);
      assertEquals(4, head[3], "SETTINGS");
    }
  }

  @Test
  void theErrorForAnInvalidCertificateNamesItsFiles() {
    var broken = new ServerCertificate(certificate.chainPem(), "no key", "the certificate in tls");

    String message =
        assertThrows(IOException.class, () -> TlsOrPlaintext.credentials(broken)).getMessage();

    assertTrue(message.startsWith("the certificate in tls has no private key"), message);
  }

  private NettyChannelBuilder tls() {
    return NettyChannelBuilder.forAddress("127.0.0.1", server.getPort());
  }

  private static void assertServes(NettyChannelBuilder builder) throws InterruptedException {
    ManagedChannel channel = builder.build();
    try {
      assertEquals(ServingStatus.SERVING, check(channel));
    } finally {
      channel.shutdownNow();
      channel.awaitTermination(TEST_DEADLINE_MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  private static ServingStatus check(ManagedChannel channel) {
    return HealthGrpc.newBlockingStub(channel)
        .withDeadlineAfter(TEST_DEADLINE_MILLIS, TimeUnit.MILLISECONDS)
        .check(HealthCheckRequest.getDefaultInstance())
        .getStatus();
  }

  private Socket connect() throws IOException {
    var socket = new Socket(InetAddress.getLoopbackAddress(), server.getPort());
    socket.setSoTimeout(TEST_DEADLINE_MILLIS);
    return socket;
  }

  /** Reads until the server closes the connection. A timeout fails the test. */
  private static void awaitClosed(Socket socket) throws IOException {
    try {
      socket.getInputStream().readAllBytes();
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      assertTrue(e.getMessage().contains("reset"), e.toString());
    }
  }
}
