package io.keelmq.server.tls;

import io.keelmq.server.Settings;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The TLS settings of a broker or name server. Immutable.
 *
 * @param certificate empty, like the key, for a self-signed one
 * @param authority signs the certificates of members and users
 */
public record TlsOptions(
    Optional<Path> certificate,
    Optional<Path> key,
    Optional<Path> authority,
    Members members,
    boolean requiredOfClients,
    boolean onOpsPort) {

  /** TLS between brokers and name servers. Each step works with the ones beside it. */
  public enum Members {
    /** Connects without TLS, and accepts both. */
    ACCEPT,
    /** Connects with TLS, and accepts both. */
    USE,
    /** Connects with TLS, and accepts nothing else. */
    REQUIRE
  }

  public static final TlsOptions DEFAULTS =
      new TlsOptions(
          Optional.empty(), Optional.empty(), Optional.empty(), Members.ACCEPT, false, false);

  public static final List<Settings.Key> KEYS =
      List.of(
          Settings.key(
              "tls.certificate",
              "",
              "PEM file with the server's certificate. The default is a self-signed one."),
          Settings.key("tls.key", "", "PEM file with the server's unencrypted private key."),
          Settings.key(
              "tls.ca",
              "",
              "PEM file with the authorities that sign the certificates of servers and users."),
          Settings.key(
              "tls.members",
              "accept",
              "Mutual TLS between servers. With accept, the server accepts it. With use, it"
                  + " also connects with it. With require, it refuses servers without it."),
          Settings.key(
              "tls.clients",
              "accept",
              "With accept, clients may use TLS. With require, they must."),
          Settings.key("ops.tls", "off", "If on, ops.listen uses HTTPS."));

  /** Throws ConfigurationException. */
  public static TlsOptions of(Settings settings) {
    var options =
        new TlsOptions(
            settings.path("tls.certificate"),
            settings.path("tls.key"),
            settings.path("tls.ca"),
            Members.valueOf(
                settings.oneOf("tls.members", "accept", "use", "require").toUpperCase(Locale.ROOT)),
            settings.oneOf("tls.clients", "accept", "require").equals("require"),
            settings.oneOf("ops.tls", "on", "off").equals("on"));
    boolean certificate = options.certificate.isPresent();
    if (certificate != options.key.isPresent()) {
      throw settings.bad(
          certificate ? "tls.key" : "tls.certificate", "a file: certificate and key go together");
    }
    if (!certificate && (options.authority.isPresent() || options.onOpsPort)) {
      throw settings.bad("tls.certificate", "a file, which tls.ca and ops.tls need");
    }
    if (options.members != Members.ACCEPT && options.authority.isEmpty()) {
      throw settings.bad("tls.ca", "a file, which tls.members needs");
    }
    return options;
  }
}
