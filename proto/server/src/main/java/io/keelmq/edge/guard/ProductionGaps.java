package io.keelmq.edge.guard;

import io.keelmq.common.HostPort;
import io.keelmq.server.tls.Certificates;
import io.keelmq.server.tls.TlsOptions;
import io.keelmq.v1.ServerDescription.Gap;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The items of docs/production.md that one server can check. Thread-safe.
 *
 * @param ofProgram gaps in other settings than those of security
 */
public record ProductionGaps(EdgeSecurity security, InstantSource wall, List<Gap> ofProgram) {

  private static final Duration RENEW_WITHIN = Duration.ofDays(14);
  private static final int MIN_SECRET_LENGTH = 16;

  public static Gap gap(String found, String action) {
    return Gap.newBuilder().setFound(found).setAction(action).build();
  }

  /**
   * One line for the start of a server that other machines can reach without users or TLS.
   *
   * @param ports by the names of their settings
   */
  public static Optional<String> warning(SecurityOptions options, Map<String, HostPort> ports) {
    var open = new ArrayList<String>();
    new TreeMap<>(ports)
        .forEach((setting, address) -> {
          String lacks = lacks(options, setting);
          InetAddress host = new InetSocketAddress(address.host(), 0).getAddress();
          if (!lacks.isEmpty() && (host == null || !host.isLoopbackAddress())) {
            open.add("%s=%s without %s".formatted(setting, address, lacks));
          }
        });
    return open.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "other machines can use "
                + String.join(", ", open)
                + ": `keelmq doctor --production` says what to do");
  }

  private static String lacks(SecurityOptions options, String setting) {
    boolean needsUser = options.usersFile().isPresent() && !options.rocketmqOnly();
    if (setting.equals("raft.listen")) {
      if (options.tls().members() == TlsOptions.Members.REQUIRE) {
        return "";
      }
      return needsUser ? "TLS" : "a secret or a certificate";
    }
    boolean tls =
        setting.equals("ops.listen")
            ? options.tls().onOpsPort()
            : options.tls().requiredOfClients();
    if (!needsUser) {
      return tls ? "a user" : "a user or TLS";
    }
    return tls ? "" : "TLS";
  }

  List<Gap> find() {
    SecurityOptions options = security.options();
    Accounts accounts = security.accounts();
    Certificates certificates = security.certificates();
    var gaps = new ArrayList<Gap>();
    check(
        gaps,
        accounts.file().isEmpty() || options.rocketmqOnly(),
        "accepts calls without a user",
        "set users.file, and users.protect=all");
    check(
        gaps,
        accounts
            .file()
            .ofCluster()
            .filter(user -> user.secret().length() < MIN_SECRET_LENGTH)
            .isPresent(),
        "has a short secret in the first line of users.file",
        "use at least " + MIN_SECRET_LENGTH + " random characters");
    check(
        gaps,
        !accounts.file().ofClients().isEmpty(),
        "has more users in users.file than the cluster's own",
        "run `keelmq user import`, then remove all lines but the first");
    check(
        gaps,
        accounts.keys().isEmpty(),
        "has no key for users with limited rights",
        "set users.key.file");
    check(
        gaps,
        accounts.list().getUsersList().stream()
            .anyMatch(user -> accounts.secrets(user).size() < user.getEncryptedSecretsCount()),
        "cannot decrypt the secrets of some users",
        "add the key that encrypted them to users.key.file");
    Stream.of(options.usersFile(), options.keyFile(), options.tls().key())
        .flatMap(Optional::stream)
        .forEach(file ->
            check(
                gaps,
                isPublic(file),
                "has secrets in a file that all accounts can read",
                "chmod o-r " + file));
    check(
        gaps,
        options.tls().members() != TlsOptions.Members.REQUIRE,
        "accepts brokers without a certificate",
        "set tls.ca, and raise tls.members step by step to require");
    check(
        gaps,
        !options.tls().requiredOfClients(),
        "accepts clients without TLS",
        "set tls.clients=require");
    check(gaps, !options.tls().onOpsPort(), "serves ops.listen without TLS", "set ops.tls=on");
    check(
        gaps,
        !options.protectsMetrics(),
        "shows its metrics without a login",
        "set users.file, and users.metrics=login");
    certificates
        .expiry()
        .ifPresent(time ->
            check(
                gaps,
                time.isBefore(wall.instant().plus(RENEW_WITHIN)),
                "has a certificate that expires at " + time,
                "replace tls.certificate and tls.key"));
    check(
        gaps,
        !certificates.failure().isEmpty(),
        "cannot load its new certificate",
        "correct " + certificates.failure());
    gaps.addAll(ofProgram);
    return gaps;
  }

  private static void check(List<Gap> gaps, boolean fails, String found, String action) {
    if (fails) {
      gaps.add(gap(found, action));
    }
  }

  private static boolean isPublic(Path file) {
    try {
      return Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ);
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }
}
