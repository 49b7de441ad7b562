package io.keelmq.bench.access;

import io.keelmq.access.Need;
import io.keelmq.bench.load.Testbed;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutcomeUnknown;
import io.keelmq.client.Unavailable;
import io.keelmq.common.Credentials;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.Waiting;
import io.keelmq.server.tls.Identity;
import io.keelmq.server.tls.NewCertificate;
import io.keelmq.tls.ClientTls;
import io.keelmq.v1.AccessRule;
import io.keelmq.v1.AccessRule.Action;
import io.keelmq.v1.ChangeAccessRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.commons.io.file.PathUtils;

/** The files and settings of a local cluster with users, rights and TLS everywhere. Immutable. */
public record SecureSetup(Path folder, NewCertificate authority) implements AutoCloseable {

  public static final String CLUSTER = "local";

  /** The super user from the first line of the users file. */
  public static final String ROOT = "cluster";

  private static final List<String> HOSTS = List.of(Node.HOST);

  /** In a new temporary folder, which {@link #close} deletes. */
  static SecureSetup temporary() throws IOException {
    return in(Files.createTempDirectory("keelmq-secrets-"));
  }

  /** Writes the files for three brokers and two name servers. */
  public static SecureSetup in(Path folder) throws IOException {
    var setup =
        new SecureSetup(
            folder.toAbsolutePath(), NewCertificate.authority(InstantSource.system().instant()));
    String secret = Credentials.randomSecret();
    setup.writePrivate("secret", secret);
    setup.writePrivate("users", ROOT + "=" + secret);
    setup.writePrivate(
        "users.key", (Credentials.randomSecret() + Credentials.randomSecret()).substring(0, 64));
    Files.writeString(setup.folder.resolve("ca.crt"), setup.authority.certificatePem());
    for (String node : List.of("n1", "n2", "n3")) {
      setup.issue(Identity.Role.BROKER, node);
    }
    for (String node : List.of("ns1", "ns2")) {
      setup.issue(Identity.Role.NAMESERVER, node);
    }
    return setup;
  }

  private void writePrivate(String name, String line) throws IOException {
    Files.setPosixFilePermissions(
        Files.writeString(folder.resolve(name), line + "\n"),
        PosixFilePermissions.fromString("rw-------"));
  }

  /** Writes or replaces NAME.crt and NAME.key. */
  public void issue(Identity.Role role, String name) throws IOException {
    authority
        .issue(new Identity(CLUSTER, role, name), HOSTS, InstantSource.system().instant())
        .write(folder, name);
  }

  public String file(String name) {
    return folder.resolve(name).toString();
  }

  /** For all nodes. The map can be changed. */
  public Map<String, String> settings() {
    return new TreeMap<>(
        Map.of(
            "users.file",
            file("users"),
            "users.key.file",
            file("users.key"),
            "tls.ca",
            file("ca.crt"),
            "tls.certificate",
            file("{node}.crt"),
            "tls.key",
            file("{node}.key"),
            "tls.members",
            "require",
            "tls.clients",
            "require"));
  }

  public String rootSecret() {
    return Credentials.readSecret(ROOT, file("secret"));
  }

  /** The variables with which a program is {@link #ROOT}, without TLS. The map can be changed. */
  public Map<String, String> plainVariables() {
    return new TreeMap<>(
        Map.of(
            Credentials.ACCESS_KEY_VARIABLE,
            ROOT,
            Credentials.SECRET_FILE_VARIABLE,
            file("secret")));
  }

  /** The same with TLS. */
  public Map<String, String> variables() {
    Map<String, String> all = plainVariables();
    all.put(ClientTls.CA_VARIABLE, file("ca.crt"));
    return all;
  }

  /**
   * Returns when users can be created.
   *
   * @param variables apply to all new clients of this process meanwhile
   */
  public static void start(
      LocalCluster cluster, int groups, Duration deadline, Map<String, String> variables) {
    with(
        variables,
        () -> {
          try (var client = KeelClient.connect(cluster.endpoints())) {
            cluster.start(groups, deadline);
            Waiting.require(
                deadline,
                () ->
                    client
                        .admin()
                        .replicaStatus(cluster.leader().client().toString())
                        .filter(status -> status.getFeatureLevel() >= Feature.ACCESS.level())
                        .isPresent(),
                "the feature level did not rise");
          }
          return cluster;
        });
  }

  /** Starts a cluster whose client is {@link #ROOT}. */
  Testbed startTestbed(boolean tls) {
    Map<String, String> settings = settings();
    settings.keySet().removeIf(key -> !tls && key.startsWith("tls."));
    return with(
        tls ? variables() : plainVariables(),
        () -> Testbed.started(1, options -> options.withBrokerSettings(settings)));
  }

  /** Gives the variables to all clients that this process creates during the work. */
  public static <T> T with(Map<String, String> variables, Supplier<T> work) {
    variables.forEach(
        (variable, value) -> System.setProperty(Credentials.propertyFor(variable), value));
    try {
      return work.get();
    } finally {
      variables
          .keySet()
          .forEach(variable -> System.clearProperty(Credentials.propertyFor(variable)));
    }
  }

  public KeelClient root(LocalCluster cluster) {
    return client(cluster).user(ROOT, rootSecret()).build();
  }

  /** With TLS, and without a user. */
  public KeelClient.Builder client(LocalCluster cluster) {
    return KeelClient.builder()
        .endpoints(cluster.endpoints())
        .callTimeout(Duration.ofMinutes(1))
        .credentials(ClientTls.of(variables()::get).orElseThrow());
  }

  /**
   * Creates a user with all rights on the topics and groups that begin with its name and a dash.
   * Returns when all servers know it.
   */
  public static void createTeam(LocalCluster cluster, KeelClient root, String name, String secret) {
    root.admin()
        .changeAccess(
            ChangeAccessRequest.newBuilder()
                .setCreateUser(ChangeAccessRequest.AlterUser.newBuilder().setName(name))
                .setSecret(secret));
    root.admin()
        .changeAccess(
            rules(name, false, Action.ALL, Need.TOPIC + name + "-*", Need.GROUP + name + "-*"));
    awaitChanges(cluster, root);
  }

  public static ChangeAccessRequest.Builder rules(
      String user, boolean deny, Action action, String... resources) {
    ChangeAccessRequest.Rules.Builder rules = ChangeAccessRequest.Rules.newBuilder().setUser(user);
    Stream.of(resources)
        .forEach(resource ->
            rules.addRules(
                AccessRule.newBuilder().setResource(resource).addActions(action).setDeny(deny)));
    return ChangeAccessRequest.newBuilder().setPutRules(rules);
  }

  /** Returns when all running nodes apply the current users and quotas. */
  public static void awaitChanges(LocalCluster cluster, KeelClient root) {
    long version = root.admin().access().getVersion();
    for (Node node : cluster.nodes()) {
      if (cluster.isRunning(node)
          && !Waiting.until(Duration.ofMinutes(1), () -> versionAt(node, root) >= version)) {
        throw new ClusterFailure(
            node.id() + " has not received version " + version + " of the users");
      }
    }
  }

  private static long versionAt(Node node, KeelClient root) {
    try {
      return root.admin().describeServer(node.client().toString(), false).getAccessVersion();
    } catch (Unavailable | OutcomeUnknown e) {
      return -1;
    }
  }

  @Override
  public void close() throws IOException {
    PathUtils.delete(folder);
  }
}
