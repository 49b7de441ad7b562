package io.keelmq.server.tls;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.common.ConfigurationException;
import io.keelmq.tls.Pem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PemTest {

  static final Path FILES = Path.of("src/test/resources/tls");

  @ParameterizedTest
  @CsvSource({
    "rsa.crt, rsa-pkcs1.key, RSA",
    "rsa.crt, rsa-pkcs8.key, RSA",
    "ec.crt, ec-sec1.key, EC",
    "ec.crt, ec-parameters.key, EC",
    "ec.crt, ec-pkcs8.key, EC",
    "p384.crt, p384-sec1.key, EC"
  })
  void readsAKeyAlsoFromAFileWithItsCertificateAndTheMarksOfWindows(
      String chain, String key, String algorithm, @TempDir Path folder) throws Exception {
    // Vault ends its blocks without a line break.
    String both = "\ufeff" + (file(key).text() + file(chain).text()).replace("\n", " \r\n");
    Pem utf8 = Pem.read("a", Files.writeString(folder.resolve("a"), both));

    assertEquals(algorithm, file(key).keyOf(file(chain)).getAlgorithm());
    assertEquals(algorithm, utf8.keyOf(utf8).getAlgorithm());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          ec.crt      | encrypted-pkcs8.key | encrypted-pkcs8.key is encrypted: remove the password
          ec.crt      | encrypted-sec1.key  | encrypted-sec1.key is encrypted: remove the password
          ec.crt      | rsa-pkcs1.key       | rsa-pkcs1.key is not the key of the certificate in ec.crt
          rsa.crt     | ec-sec1.key         | ec-sec1.key is not the key of the certificate in rsa.crt
          rsa.crt     | ec-pkcs8.key        | ec-pkcs8.key is not the key of the certificate in rsa.crt
          ec.crt      | p384-sec1.key       | p384-sec1.key is not the key of the certificate in ec.crt
          p384.crt    | ec-pkcs8.key        | ec-pkcs8.key is not the key of the certificate in p384.crt
          ed25519.crt | ed25519.key         | ed25519.crt is for a key of type Ed
          ec.crt      | ec.crt              | ec.crt has no private key: it begins with a block BEGIN CERTIFICATE
          ec-sec1.key | ec.crt              | ec-sec1.key has no certificate: it begins with a block BEGIN EC PRIVATE KEY
          request.csr | ec-sec1.key         | request.csr has no certificate: it begins with a block BEGIN CERTIFICATE REQUEST
          README.md   | ec-sec1.key         | README.md has no certificate: expected PEM
          """)
  void namesTheFileAndTheCause(String chain, String key, String error) {
    assertRefused(error, file(chain), file(key));
  }

  @Test
  void skipsBlocksThatAreCommentedOutAndReadsIndentedOnes() throws Exception {
    String old = file("rsa-pkcs8.key").text() + "\n" + file("rsa.crt").text();
    String current = file("ec-pkcs8.key").text() + "\n" + file("ec.crt").text();
    var both = new Pem("both", old.replaceAll("(?m)^", "# ") + "\n" + current.indent(2));

    assertArrayEquals(file("ec.crt").certificates(), both.certificates());
    assertEquals("EC", both.keyOf(both).getAlgorithm());
  }

  @Test
  void namesWhatHappenedToAFile() {
    Pem chain = file("ec.crt");
    Pem key = file("ec-sec1.key");

    assertRefused("cut is incomplete", new Pem("cut", chain.text().substring(0, 200)), key);
    assertRefused("json is damaged", chain, new Pem("json", key.text().replace("\n", "\\n")));
    assertRefused(
        "both is in the wrong order", new Pem("both", file("rsa.crt").text() + chain.text()), key);
    String binary = assertThrows(ConfigurationException.class, () -> file("ec.der")).getMessage();
    assertTrue(binary.contains("ec.der is binary"), binary);
  }

  private static Pem file(String name) {
    return new Pem(name, Pem.read("file", FILES.resolve(name)).text());
  }

  private static void assertRefused(String error, Pem chain, Pem key) {
    String message = assertThrows(CertificateException.class, () -> key.keyOf(chain)).getMessage();
    assertTrue(message.startsWith(error), message);
  }
}
