package io.keelmq.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.grpc.ChannelCredentials;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Server;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.grpc.health.v1.HealthCheckRequest;
import io.grpc.health.v1.HealthGrpc;
import io.grpc.netty.shaded.io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.services.HealthStatusManager;
import io.keelmq.tls.ClientTls;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Real handshakes between a client with files and a server that reports who has called. */
class ClientTlsTest {

  private final Instant now = Instant.now();

  @TempDir Path folder;
  private Certificates certificates;
  private Server server;
  private ChannelCredentials credentials;
  private volatile String caller = "";

  @BeforeEach
  void start() throws IOException {
    issueAll("anna");
    certificates =
        new Certificates(
            new TlsOptions(
                Optional.of(folder.resolve("n1.crt")),
                Optional.of(folder.resolve("n1.key")),
                Optional.of(folder.resolve("ca.crt")),
                TlsOptions.Members.REQUIRE,
                true,
                false),
            Identity.Role.BROKER,
            "n1");
    certificates.load();
    server = serve(certificates);
    credentials =
        ClientTls.of(
                Map.of(
                        ClientTls.CA_VARIABLE, folder.resolve("ca.crt").toString(),
                        ClientTls.CERTIFICATE_VARIABLE, folder.resolve("user.crt").toString(),
                        ClientTls.KEY_VARIABLE, folder.resolve("user.key").toString())
                    ::get)
            .orElseThrow();
  }

  @AfterEach
  void stop() {
    server.shutdownNow();
  }

  @Test
  void aNewConnectionUsesTheRenewedCertificateAndAuthority() throws IOException {
    assertEquals("anna", connect("127.0.0.1"));

    issueAll("bert");
    certificates.load();

    assertEquals("bert", connect("127.0.0.1"));
  }

  @Test
  void theLastFilesStayWhileTheNewOnesAreIncomplete() throws IOException {
    Files.writeString(folder.resolve("user.key"), NewCertificate.authority(now).keyPem());
    Files.delete(folder.resolve("ca.crt"));

    assertEquals("anna", connect("127.0.0.1"));
  }

  @Test
  void refusesAServerOfAnotherHostOrAuthority() throws IOException {
    assertThrows(StatusRuntimeException.class, () -> connect("another.example"));

    Files.writeString(folder.resolve("ca.crt"), NewCertificate.authority(now).certificatePem());
    assertThrows(StatusRuntimeException.class, () -> connect("127.0.0.1"));
  }

  /** The TLS library gets the key as Pem has wrapped it. */
  @ParameterizedTest
  @CsvSource({"rsa.crt, rsa-pkcs1.key", "ec.crt, ec-parameters.key"})
  void aServerCompletesAHandshakeWithAKeyThatIsNotPkcs8(String chain, String key)
      throws IOException {
    var own =
        new Certificates(
            new TlsOptions(
                Optional.of(PemTest.FILES.resolve(chain)),
                Optional.of(PemTest.FILES.resolve(key)),
                Optional.empty(),
                TlsOptions.Members.ACCEPT,
                true,
                false),
            Identity.Role.BROKER,
            "n1");
    own.load();
    server.shutdownNow();
    server = serve(own);
    Files.copy(
        PemTest.FILES.resolve(chain),
        folder.resolve("ca.crt"),
        StandardCopyOption.REPLACE_EXISTING);

    assertEquals("nobody", connect("localhost"));
  }

  private Server serve(Certificates own) throws IOException {
    return NettyServerBuilder.forAddress(
            new InetSocketAddress("127.0.0.1", 0), TlsOrPlaintext.credentials(own))
        .addService(new HealthStatusManager().getHealthService())
        .intercept(new NotesCaller())
        .build()
        .start();
  }

  private void issueAll(String user) throws IOException {
    NewCertificate authority = NewCertificate.authority(now);
    authority.write(folder, "ca");
    authority
        .issue(new Identity("prod", Identity.Role.BROKER, "n1"), List.of("127.0.0.1"), now)
        .write(folder, "n1");
    authority
        .issue(new Identity("prod", Identity.Role.USER, user), List.of(), now)
        .write(folder, "user");
  }

  /** Returns the user that the server has seen. The name is only compared with the certificate. */
  private String connect(String expectedName) {
    ManagedChannel channel =
        Grpc.newChannelBuilderForAddress("127.0.0.1", server.getPort(), credentials)
            .overrideAuthority(expectedName)
            .build();
    try {
      HealthGrpc.newBlockingStub(channel)
          .withDeadlineAfter(2, TimeUnit.MINUTES)
          .check(HealthCheckRequest.getDefaultInstance());
      return caller;
    } finally {
      channel.shutdownNow();
    }
  }

  private final class NotesCaller implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
      caller =
          certificates
              .peer(call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION))
              .map(Identity::name)
              .orElse("nobody");
      return next.startCall(call, headers);
    }
  }
}
