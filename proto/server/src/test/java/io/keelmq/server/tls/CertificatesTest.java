package io.keelmq.server.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.HostPort;
import io.keelmq.server.Metrics;
import io.keelmq.server.OpsServer;
import io.keelmq.server.Scheduler;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificatesTest {

  private static final Identity N1 = new Identity("prod", Identity.Role.BROKER, "n1");

  private final Instant now = InstantSource.system().instant();
  private final NewCertificate authority = NewCertificate.authority(now);

  @TempDir Path folder;
  private Certificates certificates;

  @BeforeEach
  void writeAuthority() throws IOException {
    Path file = Files.writeString(folder.resolve("ca.crt"), authority.certificatePem());
    var options =
        new TlsOptions(
            Optional.of(folder.resolve("own.crt")),
            Optional.of(folder.resolve("own.key")),
            Optional.of(file),
            TlsOptions.Members.REQUIRE,
            false,
            false);
    certificates = new Certificates(options, Identity.Role.BROKER, "n1");
  }

  @Test
  void refusesTheCertificateOfAnotherNodeRoleOrAuthority() throws IOException {
    write(authority, new Identity("prod", Identity.Role.BROKER, "n2"), now);
    assertRefused("keelmq://prod/broker/n2 instead of keelmq://prod/broker/n1");
    write(authority, new Identity("prod", Identity.Role.USER, "n1"), now);
    assertRefused("keelmq://prod/user/n1 instead of");
    write(NewCertificate.authority(now), N1, now);
    assertRefused("which is not in tls.ca=");
    write(authority, N1, now.minus(Duration.ofDays(4_000)));
    assertRefused("own.crt expired at ");
    write(authority, N1, now.plus(Duration.ofDays(30)));
    assertRefused("own.crt is not valid before ");
  }

  @Test
  void keepsTheLastCertificateUntilBothNewFilesAreThere() throws IOException {
    write(authority, N1, now.minus(Duration.ofDays(10)));
    certificates.load();
    Instant first = certificates.expiry().orElseThrow();
    NewCertificate next = authority.issue(N1, List.of("localhost"), now);

    Files.writeString(folder.resolve("own.crt"), next.certificatePem());
    certificates.reload();
    assertEquals(Optional.of(first), certificates.expiry());
    assertTrue(
        certificates.failure().contains("is not the key of the certificate"),
        certificates.failure());

    Files.writeString(folder.resolve("own.key"), "\ufeff" + next.keyPem().replace("\n", "\r\n"));
    certificates.reload();
    assertEquals(Optional.of(first.plus(Duration.ofDays(10))), certificates.expiry());
    assertEquals("", certificates.failure());
  }

  @Test
  void aRunningServerStaysInItsCluster() throws IOException {
    write(authority, N1, now);
    certificates.load();

    write(authority, new Identity("test", Identity.Role.BROKER, "n1"), now);

    assertRefused("instead of keelmq://prod/broker/n1");
  }

  @Test
  void namesWhatAnOrdinaryServerCertificateLacks() throws IOException {
    NewCertificate.selfSigned(List.of("localhost"), now).write(folder, "own");
    assertRefused("add URI:keelmq://CLUSTER/broker/n1 to its subject alternative names");

    Files.copy(
        PemTest.FILES.resolve("server-only.crt"),
        folder.resolve("own.crt"),
        StandardCopyOption.REPLACE_EXISTING);
    Files.copy(
        PemTest.FILES.resolve("ec-sec1.key"),
        folder.resolve("own.key"),
        StandardCopyOption.REPLACE_EXISTING);
    assertRefused("serverAuth and clientAuth");
  }

  @Test
  void theOpsPortAnswersOnlyHttps() throws Exception {
    write(authority, N1, now);
    certificates.load();
    try (var ops =
        new OpsServer(
            new HostPort("127.0.0.1", 0),
            new Metrics(),
            () -> OpsServer.Health.SOUND,
            () -> new OpsServer.Readiness(true, "LEADER", ""))) {
      ops.useTls(certificates.https());
      ops.start(Scheduler.SYSTEM);
      SSLContext trust = SSLContext.getInstance("TLS");
      trust.init(null, new TrustManager[] {certificates.ofServers()}, null);
      HttpClient http =
          HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).sslContext(trust).build();
      Function<String, HttpRequest> health =
          scheme ->
              HttpRequest.newBuilder(URI.create(scheme + "://localhost:" + ops.port() + "/health"))
                  .build();

      assertThrows(
          IOException.class, () -> http.send(health.apply("http"), BodyHandlers.ofString()));
      assertEquals(200, http.send(health.apply("https"), BodyHandlers.ofString()).statusCode());
    }
  }

  private void write(NewCertificate issuer, Identity owner, Instant at) throws IOException {
    issuer.issue(owner, List.of("localhost"), at).write(folder, "own");
  }

  private void assertRefused(String why) {
    String message = assertThrows(IOException.class, certificates::load).getMessage();
    assertTrue(message.contains(why), message);
  }
}
