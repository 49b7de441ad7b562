package io.keelmq.tls;

import io.keelmq.common.ConfigurationException;
import io.keelmq.common.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.interfaces.ECPublicKey;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The certificates and the key in a PEM file (RFC 7468). Text between the blocks and blocks of
 * other kinds are skipped. Each exception has a whole sentence for the operator. Immutable.
 *
 * @param name of the file in errors, such as {@code tls.key=/etc/keelmq/n1.key}
 */
public record Pem(String name, String text) {

  private static final long MAX_FILE_BYTES = 1 << 20;

  /**
   * A block begins a line or follows another one directly, so one that is commented out is text.
   */
  private static final Pattern BLOCK =
      Pattern.compile(
          "(?m)(?:^|\\G)\\h*+-----BEGIN ([A-Z0-9 ]{1,40})-----((?:[^-]++|-(?!----))*+)(-----END \\1-----)?");

  private static final Set<String> CERTIFICATES =
      Set.of("CERTIFICATE", "X509 CERTIFICATE", "TRUSTED CERTIFICATE", "PKCS7");

  private static final String PKCS_8 = "PRIVATE KEY";
  private static final String PKCS_1 = "RSA PRIVATE KEY";
  private static final String SEC_1 = "EC PRIVATE KEY";

  /** RFC 8017, A.1, and RFC 5480, 2.1.1. */
  private static final byte[] RSA = Der.oid(1, 2, 840, 113_549, 1, 1, 1);

  private static final byte[] EC = Der.oid(1, 2, 840, 10_045, 2, 1);

  private record Block(String label, String content, boolean complete) {}

  /**
   * @throws ConfigurationException if the file cannot be read as text
   */
  public static Pem read(String setting, Path file) {
    String name = setting + "=" + file;
    try {
      return new Pem(name, String.join("\n", TextFile.lines(name, file, MAX_FILE_BYTES)));
    } catch (ConfigurationException e) {
      if (isDer(file)) {
        throw new ConfigurationException(
            name + " is binary (DER or PKCS #12): convert it to PEM with openssl", e);
      }
      throw e;
    }
  }

  /** At least one. */
  public X509Certificate[] certificates() throws CertificateException {
    var found = new ArrayList<X509Certificate>();
    for (Block block : blocks()) {
      if (CERTIFICATES.contains(block.label())) {
        var der = new ByteArrayInputStream(decode(block));
        try {
          CertificateFactory.getInstance("X.509")
              .generateCertificates(der)
              .forEach(each -> found.add((X509Certificate) each));
        } catch (CertificateException e) {
          throw new CertificateException(
              name + " has a certificate that Java cannot read: " + e.getMessage(), e);
        }
      }
    }
    if (found.isEmpty()) {
      throw lacks("certificate");
    }
    return found.toArray(X509Certificate[]::new);
  }

  /**
   * The key of the first certificate in a chain. The two files are replaced one after the other, so
   * they may not belong together.
   */
  public PrivateKey keyOf(Pem chain) throws CertificateException {
    X509Certificate[] certificates = chain.certificates();
    String algorithm = certificates[0].getPublicKey().getAlgorithm();
    if (!algorithm.equals("RSA") && !algorithm.equals("EC")) {
      throw new CertificateException(
          "%s is for a key of type %s: use RSA or EC".formatted(chain.name, algorithm));
    }
    Block block =
        blocks().stream()
            .filter(each -> each.label().endsWith(PKCS_8))
            .findFirst()
            .orElseThrow(() -> lacks("private key"));
    if (block.label().startsWith("ENCRYPTED") || block.content().contains("Proc-Type:")) {
      throw new CertificateException(
          name + " is encrypted: remove the password with `openssl pkey -in OLD -out NEW`");
    }
    if (!List.of(PKCS_8, PKCS_1, SEC_1).contains(block.label())) {
      throw new CertificateException(
          "%s has a block BEGIN %s: expected an RSA or EC key as openssl writes it"
              .formatted(name, block.label()));
    }
    byte[] der = decode(block);
    Optional<PrivateKey> key = matching(block.label(), der, certificates[0].getPublicKey());
    if (key.isPresent()) {
      return key.get();
    }
    throw new CertificateException(
        Stream.of(certificates)
                .anyMatch(each -> matching(block.label(), der, each.getPublicKey()).isPresent())
            ? "%s is in the wrong order: put the certificate for %s first"
                .formatted(chain.name, name)
            : "%s is not the key of the certificate in %s".formatted(name, chain.name));
  }

  /** Omits the key. */
  @Override
  public String toString() {
    return name;
  }

  private List<Block> blocks() {
    return BLOCK
        .matcher(text)
        .results()
        .map(found -> new Block(found.group(1), found.group(2), found.group(3) != null))
        .toList();
  }

  private byte[] decode(Block block) throws CertificateException {
    if (!block.complete()) {
      throw new CertificateException(
          "%s is incomplete: the line END %s is missing".formatted(name, block.label()));
    }
    try {
      return Base64.getDecoder().decode(block.content().replaceAll("\\s", ""));
    } catch (IllegalArgumentException e) {
      throw new CertificateException(
          "%s is damaged: the text after BEGIN %s is not Base64".formatted(name, block.label()), e);
    }
  }

  private CertificateException lacks(String what) {
    return new CertificateException(
        "%s has no %s: %s"
            .formatted(
                name,
                what,
                blocks().stream()
                    .findFirst()
                    .map(block -> "it begins with a block BEGIN " + block.label())
                    .orElse("expected PEM, with a line that begins with -----BEGIN")));
  }

  /** Empty unless the public key verifies what the private one signs. */
  private static Optional<PrivateKey> matching(String label, byte[] der, PublicKey of) {
    try {
      PrivateKey key =
          KeyFactory.getInstance(of.getAlgorithm())
              .generatePrivate(
                  new PKCS8EncodedKeySpec(label.equals(PKCS_8) ? der : pkcs8(der, of)));
      var signature =
          Signature.getInstance(of instanceof ECPublicKey ? "SHA256withECDSA" : "SHA256withRSA");
      signature.initSign(key);
      byte[] signed = signature.sign();
      signature.initVerify(of);
      return signature.verify(signed) ? Optional.of(key) : Optional.empty();
    } catch (GeneralSecurityException | IOException e) {
      return Optional.empty();
    }
  }

  /** Java reads only PKCS #8, which is a key of PKCS #1 or SEC 1 after its algorithm (RFC 5958). */
  private static byte[] pkcs8(byte[] key, PublicKey of)
      throws GeneralSecurityException, IOException {
    byte[] algorithm = Der.sequence(RSA, Der.nothing());
    if (of instanceof ECPublicKey point) {
      var curve = AlgorithmParameters.getInstance("EC");
      curve.init(point.getParams());
      algorithm = Der.sequence(EC, curve.getEncoded());
    }
    return Der.sequence(Der.integer(BigInteger.ZERO), algorithm, Der.octets(key));
  }

  /** Certificates and keys in DER begin with the tag of a sequence. */
  private static boolean isDer(Path file) {
    if (!Files.isRegularFile(file)) {
      return false;
    }
    try (InputStream in = Files.newInputStream(file)) {
      return in.read() == Der.SEQUENCE;
    } catch (IOException e) {
      return false;
    }
  }
}
