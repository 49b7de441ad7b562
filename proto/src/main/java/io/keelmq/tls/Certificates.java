package io.keelmq.tls;

import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.TlsChannelCredentials;
import io.grpc.util.AdvancedTlsX509KeyManager;
import io.grpc.util.AdvancedTlsX509TrustManager;
import io.grpc.util.AdvancedTlsX509TrustManager.Verification;
import io.keelmq.common.ConfigurationException;
import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.PrivateKey;
import java.security.cert.CertPathValidator;
import java.security.cert.CertPathValidatorException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.PKIXParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The configured certificate and authorities of a server. New connections use what was loaded last.
 * Thread-safe; one thread at a time loads.
 */
public final class Certificates {

  /** For a server without a configured certificate. */
  public static final Certificates NONE =
      new Certificates(TlsOptions.DEFAULTS, Identity.Role.BROKER, "");

  private static final Logger LOG = LoggerFactory.getLogger(Certificates.class);

  private final TlsOptions options;
  private final Identity.Role role;
  private final String node;
  private final AdvancedTlsX509KeyManager keys = new AdvancedTlsX509KeyManager();
  private final AdvancedTlsX509TrustManager clients =
      trust(Verification.CERTIFICATE_ONLY_VERIFICATION, peer -> true);
  private final AdvancedTlsX509TrustManager brokers =
      trust(
          Verification.CERTIFICATE_ONLY_VERIFICATION,
          peer -> inCluster(peer).filter(its -> its.role() == Identity.Role.BROKER).isPresent());
  private final AdvancedTlsX509TrustManager servers =
      trust(
          Verification.CERTIFICATE_AND_HOST_NAME_VERIFICATION,
          peer -> inCluster(peer).filter(Identity::isMember).isPresent());

  private List<String> loaded = List.of();
  private volatile String cluster = "";
  private volatile Optional<Instant> expiry = Optional.empty();
  private volatile String failure = "";

  /**
   * @param node the name that the certificate must have, if there is an authority; empty: any
   */
  public Certificates(TlsOptions options, Identity.Role role, String node) {
    this.options = options;
    this.role = role;
    this.node = node;
  }

  /**
   * Reads the files. After an exception nothing has changed.
   *
   * @throws ConfigurationException if a file cannot be read
   * @throws IOException if the content cannot be used
   */
  public void load() throws IOException {
    if (options.certificate().isEmpty()) {
      return;
    }
    String chainPem = Pem.read("tls.certificate", options.certificate().get());
    String keyPem = Pem.read("tls.key", options.key().orElseThrow());
    String authorityPem = options.authority().map(file -> Pem.read("tls.ca", file)).orElse("");
    if (loaded.equals(List.of(chainPem, keyPem, authorityPem))) {
      return;
    }
    try {
      X509Certificate[] chain = Pem.certificates(chainPem);
      PrivateKey key = Pem.keyOf(chain[0], keyPem);
      if (options.authority().isPresent()) {
        useAuthorities(Pem.certificates(authorityPem), chain);
      }
      keys.updateIdentityCredentials(chain, key);
      expiry = Optional.of(chain[0].getNotAfter().toInstant());
    } catch (GeneralSecurityException | IOException | IllegalArgumentException e) {
      throw new IOException(
          "%s and %s: expected a certificate chain and its private key (PKCS #8, not encrypted), both PEM, found %s"
              .formatted(options.certificate().get(), options.key().orElseThrow(), e.getMessage()),
          e);
    }
    loaded = List.of(chainPem, keyPem, authorityPem);
    LOG.info("certificate loaded file={} expires={}", options.certificate().get(), expiry.get());
  }

  /** Like {@link #load}, but logs a failure once and keeps the last certificate. */
  public void reload() {
    try {
      load();
      failure = "";
    } catch (IOException | ConfigurationException e) {
      if (!failure.equals(e.getMessage())) {
        failure = e.getMessage();
        LOG.warn("the last certificate stays in use: {}", failure);
      }
    }
  }

  private void useAuthorities(X509Certificate[] authorities, X509Certificate[] chain)
      throws GeneralSecurityException, IOException {
    Optional<Identity> own = Identity.of(chain[0]);
    var expected =
        new Identity(
            cluster.isEmpty() ? own.map(Identity::cluster).orElse("CLUSTER") : cluster,
            role,
            node.isEmpty() ? own.map(Identity::name).orElse("NAME") : node);
    if (!own.equals(Optional.of(expected))) {
      throw new CertificateException(
          own.map(Identity::toString).orElse("no identity") + " instead of " + expected);
    }
    var parameters =
        new PKIXParameters(
            Stream.of(authorities)
                .map(each -> new TrustAnchor(each, null))
                .collect(Collectors.toSet()));
    parameters.setRevocationEnabled(false);
    try {
      CertPathValidator.getInstance("PKIX")
          .validate(
              CertificateFactory.getInstance("X.509")
                  .generateCertPath(
                      Stream.of(chain)
                          .takeWhile(each -> !List.of(authorities).contains(each))
                          .toList()),
              parameters);
    } catch (CertPathValidatorException e) {
      throw new CertificateException(
          "a certificate that is not valid under tls.ca: " + e.getMessage(), e);
    }
    cluster = expected.cluster();
    for (AdvancedTlsX509TrustManager each : List.of(clients, brokers, servers)) {
      each.updateTrustCredentials(authorities);
    }
  }

  public TlsOptions options() {
    return options;
  }

  public Optional<Instant> expiry() {
    return expiry;
  }

  /** Why the files are not in use; empty if they are. */
  public String failure() {
    return failure;
  }

  public KeyManager keys() {
    return keys;
  }

  /** Accepts every client that an authority has signed. */
  TrustManager ofClients() {
    return clients;
  }

  /** Accepts only the brokers of this cluster as clients. */
  public TrustManager ofBrokers() {
    return brokers;
  }

  /** Accepts only members of this cluster as servers, each for the hosts in its certificate. */
  public TrustManager ofServers() {
    return servers;
  }

  /** For gRPC connections to other members. */
  public ChannelCredentials toMembers() {
    return options.members() == TlsOptions.Members.ACCEPT
        ? InsecureChannelCredentials.create()
        : TlsChannelCredentials.newBuilder().keyManager(keys).trustManager(servers).build();
  }

  /** For HTTPS on the ops port. */
  public SSLContext https() {
    try {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {keys}, null, null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no TLS", e);
    }
  }

  /** The verified identity of a client; empty if it has none in this cluster. */
  public Optional<Identity> peer(SSLSession session) {
    try {
      return cluster.isEmpty()
          ? Optional.empty()
          : inCluster((X509Certificate) session.getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException e) {
      return Optional.empty();
    }
  }

  private Optional<Identity> inCluster(X509Certificate certificate) {
    return Identity.of(certificate).filter(its -> its.cluster().equals(cluster));
  }

  private static AdvancedTlsX509TrustManager trust(
      Verification verification, Predicate<X509Certificate> accepts) {
    try {
      return AdvancedTlsX509TrustManager.newBuilder()
          .setVerification(verification)
          .setSslSocketAndEnginePeerVerifier(new PeerCheck(accepts))
          .build();
    } catch (CertificateException e) {
      throw new IllegalStateException("this Java has no X.509", e);
    }
  }

  private record PeerCheck(Predicate<X509Certificate> accepts)
      implements AdvancedTlsX509TrustManager.SslSocketAndEnginePeerVerifier {
    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String type, Socket socket)
        throws CertificateException {
      check(chain[0]);
    }

    @Override
    public void verifyPeerCertificate(X509Certificate[] chain, String type, SSLEngine engine)
        throws CertificateException {
      check(chain[0]);
    }

    private void check(X509Certificate peer) throws CertificateException {
      if (!accepts.test(peer)) {
        throw new CertificateException(
            "expected a member of this cluster, found "
                + Identity.of(peer).map(Identity::toString).orElse("no identity"));
      }
    }
  }
}
