package io.keelmq.tls;

import io.grpc.util.CertificateUtils;
import io.keelmq.common.TextFile;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.stream.Collectors;

/** Reads certificates and keys. Stateless. */
public final class Pem {

  private static final long MAX_FILE_BYTES = 1 << 20;

  private Pem() {}

  /**
   * The text of a file without what editors add.
   *
   * @throws io.keelmq.common.ConfigurationException with the name of the setting
   */
  public static String read(String setting, Path file) {
    return TextFile.lines(setting + "=" + file, file, MAX_FILE_BYTES).stream()
        .map(String::strip)
        .collect(Collectors.joining("\n", "", "\n"));
  }

  public static InputStream stream(String pem) {
    return new ByteArrayInputStream(pem.getBytes(StandardCharsets.US_ASCII));
  }

  /** At least one. The text may have a key too. */
  static X509Certificate[] certificates(String pem) throws CertificateException {
    X509Certificate[] found =
        CertificateUtils.getX509Certificates(
            stream(
                pem.replaceAll("-----BEGIN PRIVATE KEY-----[^-]*+-----END PRIVATE KEY-----", "")));
    if (found.length == 0) {
      throw new CertificateException("no certificate");
    }
    return found;
  }

  /** The two files are replaced one after the other, so they may not belong together. */
  static PrivateKey keyOf(X509Certificate certificate, String pem) throws GeneralSecurityException {
    PrivateKey key = key(pem);
    var signature =
        Signature.getInstance(
            key.getAlgorithm().equals("EC") ? "SHA256withECDSA" : "SHA256withRSA");
    signature.initSign(key);
    byte[] signed = signature.sign();
    signature.initVerify(certificate.getPublicKey());
    if (!signature.verify(signed)) {
      throw new CertificateException("the key of another certificate");
    }
    return key;
  }

  private static PrivateKey key(String pem) throws GeneralSecurityException {
    try {
      return CertificateUtils.getPrivateKey(stream(pem));
    } catch (IOException | IllegalArgumentException e) {
      throw new InvalidKeyException("a key that is not Base64", e);
    }
  }
}
