package io.keelmq.tls;

import io.keelmq.fuzz.Fuzz;
import io.keelmq.server.tls.Identity;
import io.keelmq.server.tls.NewCertificate;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Identities, and the files of certificates and keys. */
class CertificateFuzzTest {

  @Test
  void parsesOrRefusesAnIdentity() {
    Fuzz.of("keelmq://prod/broker/n1", "keelmq://a.b/user/anna%40shop").text(Identity::parse);
  }

  @Test
  void readsOrRefusesACertificateWithItsKey() {
    NewCertificate sample =
        NewCertificate.authority(Instant.EPOCH)
            .issue(
                new Identity("prod", Identity.Role.BROKER, "n1"),
                List.of("localhost"),
                Instant.EPOCH);

    Fuzz.of(sample.certificatePem() + sample.keyPem())
        .refusing(GeneralSecurityException.class)
        .inputs(300)
        .text(pem -> {
          var file = new Pem("file", pem);
          file.keyOf(file);
          return Identity.of(file.certificates()[0]);
        });
  }
}
