package io.keelmq.tls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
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
    assertRefused("not valid under tls.ca");
    write(authority, N1, now.minus(Duration.ofDays(4_000)));
    assertRefused("not valid under tls.ca");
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
        certificates.failure().contains("the key of another certificate"), certificates.failure());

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

  private void write(NewCertificate issuer, Identity owner, Instant at) throws IOException {
    issuer.issue(owner, List.of("localhost"), at).write(folder, "own");
  }

  private void assertRefused(String why) {
    String message = assertThrows(IOException.class, certificates::load).getMessage();
    assertTrue(message.contains(why), message);
  }
}
