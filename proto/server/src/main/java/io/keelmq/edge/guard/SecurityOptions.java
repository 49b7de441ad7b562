package io.keelmq.edge.guard;

import io.keelmq.access.ClusterSecret;
import io.keelmq.rocketmq.Namespaces;
import io.keelmq.server.Settings;
import io.keelmq.server.tls.Certificates;
import io.keelmq.server.tls.TlsOptions;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The security settings of a broker or name server. Immutable.
 *
 * @param rocketmqOnly whether only RocketMQ's SDKs need credentials
 * @param protectsMetrics whether there are users, and the metrics need one
 * @param auditFile empty: the program's default
 */
public record SecurityOptions(
    TlsOptions tls,
    Optional<Path> usersFile,
    Optional<Path> keyFile,
    boolean rocketmqOnly,
    boolean protectsMetrics,
    Optional<Path> auditFile,
    long auditFileBytes,
    Namespaces namespaces) {

  private static final List<Settings.Key> OWN_KEYS =
      List.of(
          Settings.key(
              "users.file",
              "",
              "File with lines of the form accessKey=secret. Without it, no caller needs"
                  + " credentials."),
          Settings.key(
              "users.key.file", "", "File with the key that encrypts the users' stored secrets."),
          Settings.key(
              "users.protect",
              "all",
              "With all, every call needs a user. With rocketmq, only RocketMQ's clients do,"
                  + " which is for turning users on in a running cluster."),
          Settings.key(
              "users.metrics",
              "login",
              "With login, /metrics needs a user if users.file is set. With open, anyone can read it."),
          Settings.key(
              "audit.file",
              "",
              "File of the audit log. A broker's default is audit/audit.log in data.dir."),
          Settings.key(
              "audit.file.bytes",
              "16MiB",
              "Size at which the audit log is rotated. Four older files are kept."));

  /** A program needs {@link Namespaces#KEY} too. */
  public static final List<Settings.Key> KEYS =
      Stream.concat(TlsOptions.KEYS.stream(), OWN_KEYS.stream()).toList();

  /**
   * @param settings each as {@code key=value}
   */
  public static SecurityOptions parse(String... settings) {
    return of(
        Settings.parse(Stream.concat(KEYS.stream(), Stream.of(Namespaces.KEY)).toList(), settings));
  }

  /** Throws ConfigurationException. */
  public static SecurityOptions of(Settings settings) {
    var options =
        new SecurityOptions(
            TlsOptions.of(settings),
            settings.path("users.file"),
            settings.path("users.key.file"),
            settings.oneOf("users.protect", "all", "rocketmq").equals("rocketmq"),
            settings.oneOf("users.metrics", "open", "login").equals("login")
                && settings.isSet("users.file"),
            settings.path("audit.file"),
            settings.bytes("audit.file.bytes", 4 << 10, 1L << 40),
            Namespaces.of(settings));
    if (options.usersFile.isEmpty() && options.keyFile.isPresent()) {
      throw settings.bad("users.file", "a file, which users.key.file needs");
    }
    if (options.keyFile.isPresent() && options.rocketmqOnly) {
      throw settings.bad(
          "users.protect", "all with users.key.file: otherwise any client could create users");
    }
    if (options.tls.requiredOfClients()
        && options.usersFile.isEmpty()
        && options.tls.members() != TlsOptions.Members.REQUIRE) {
      throw settings.bad(
          "tls.clients",
          "accept: require needs users.file or tls.members=require, to distinguish clients from brokers");
    }
    return options;
  }

  /** Reads the file. Throws ConfigurationException. */
  Users users() {
    return usersFile.map(Users::read).orElseGet(Users::none);
  }

  /** Reads the file. Throws ConfigurationException. */
  public ClusterSecret clusterSecret() {
    return new ClusterSecret(users().peerKeys(), !rocketmqOnly);
  }

  /** For callers without an open port. Throws ConfigurationException. */
  public MemberCalls memberCalls(Certificates certificates) {
    return new MemberCalls(certificates.toMembers(), users().memberCalls());
  }
}
