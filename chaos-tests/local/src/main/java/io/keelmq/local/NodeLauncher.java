package io.keelmq.local;

import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Starts the process of one node. Its output goes to {@code logs/NODE.log}, its data to {@code
 * data/NODE}. The process outlives this JVM and the terminal. Immutable.
 *
 * @param jvmOptions for brokers, in addition to those of the distribution's conf
 * @param nodeJvmOptions added after {@code jvmOptions}, by node ID
 * @param brokerMain replaces the main class of the brokers
 */
public record NodeLauncher(
    Path dir,
    Distribution distribution,
    List<String> jvmOptions,
    Map<String, List<String>> nodeJvmOptions,
    Optional<Class<?>> brokerMain) {

  /** Starts the node in its own session, so that Ctrl-C in our terminal does not reach it. */
  private static final Path SETSID = Path.of("/usr/bin/setsid");

  /**
   * A system property with JVM options for all brokers, separated by spaces; for tests with
   * short-lived brokers.
   */
  private static final String ALL_BROKERS = "keelmq.brokers.jvm";

  /** In the value of a setting, it stands for the name of each node. */
  private static final String NODE = "{node}";

  /** In the value of a setting, it stands for the port of each broker's {@code client.listen}. */
  private static final String CLIENT_PORT = "{client.port}";

  /** As the value of a setting, it stands for each broker's {@link PortPlan#remotingPort}. */
  static final String PORT = "{port}";

  /** In the value of a setting, it stands for the {@link PortPlan#stablePort}. */
  private static final String STABLE_PORT = "{stable}";

  static final String STABLE_LISTEN = "client.stable.listen";

  private static final int MAX_TAIL_BYTES = 64 * 1024;

  /**
   * @param nodes all nodes of the cluster; brokers get the name servers' addresses from it
   * @param release the programs and settings to start from
   * @param more additional JVM options for this start of a broker
   */
  Process launch(Node node, List<Node> nodes, Release release, List<String> more) {
    Path log = logFile(dir, node.id());
    try {
      Files.createDirectories(log.getParent());
      var command = new ArrayList<String>();
      if (Files.isExecutable(SETSID)) {
        command.add(SETSID.toString());
      }
      if (node.hasNamespace()) {
        command.addAll(Node.enter(node.id()));
      }
      boolean broker = node.isBroker();
      command.addAll(
          release
              .distribution()
              .javaCommand(
                  node.role(),
                  broker ? jvmOptions(node, release, more) : List.of(),
                  broker ? brokerMain : Optional.empty()));
      settings(dir, node, nodes, release.brokerSettings())
          .forEach((key, value) -> command.add(key + "=" + value));
      var process = new ProcessBuilder(command);
      // As bin/broker does: glibc's arenas for each thread would triple the memory of RocksDB's
      // buffers.
      process.environment().putIfAbsent("MALLOC_ARENA_MAX", "2");
      return process
          // A crashing JVM writes its report to its working directory.
          .directory(log.getParent().toFile())
          .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")))
          .redirectErrorStream(true)
          .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
          .start();
    } catch (IOException e) {
      throw new ClusterFailure("cannot start " + node.id() + ": " + e.getMessage(), e);
    }
  }

  private List<String> jvmOptions(Node node, Release release, List<String> more)
      throws IOException {
    var options = new ArrayList<>(release.memoryOptions());
    Optional.ofNullable(System.getProperty(ALL_BROKERS))
        .ifPresent(all -> options.addAll(List.of(all.strip().split(" +", -1))));
    options.addAll(jvmOptions);
    options.addAll(nodeJvmOptions.getOrDefault(node.id(), List.of()));
    options.addAll(more);
    return options;
  }

  /** The settings with which a node of a local cluster starts. The map can be changed. */
  public static Map<String, String> settings(
      Path dir, Node node, List<Node> nodes, Map<String, String> brokerSettings) {
    var settings = new TreeMap<String, String>();
    settings.put("ops.listen", listen(node, node.opsPort()));
    if (!node.isBroker()) {
      settings.put("listen", listen(node, node.clientPort()));
      // All nodes have the same users, kind of TLS and routes for SDKs.
      brokerSettings.forEach((key, value) -> {
        if (key.startsWith("users.") || key.startsWith("tls.") || key.startsWith("sdk.")) {
          settings.put(key, value.replace(NODE, node.id()));
        }
      });
      return settings;
    }
    settings.put("node", node.id());
    settings.put("data.dir", dataDir(dir, node.id()).toString());
    settings.put("client.listen", listen(node, node.clientPort()));
    settings.put("raft.listen", listen(node, node.raftPort()));
    if (node.hasNamespace()) {
      settings.put("client.advertised", node.client().toString());
      settings.put("raft.advertised", node.raft().toString());
      settings.put("ops.advertised", node.ops().toString());
    }
    settings.put("name.servers", nameServers(nodes));
    brokerSettings.forEach((key, value) ->
        settings.put(
            key,
            value.equals(PORT)
                ? Integer.toString(PortPlan.remotingPort(node, nodes))
                : value
                    .replace(NODE, node.id())
                    .replace(CLIENT_PORT, Integer.toString(node.clientPort()))
                    .replace(STABLE_PORT, Integer.toString(PortPlan.stablePort(nodes)))));
    return settings;
  }

  /** Adds a stable address on this machine, unless the settings decide on one. */
  static Map<String, String> withStableAddress(Map<String, String> brokerSettings) {
    var all = new TreeMap<>(brokerSettings);
    if (!all.containsKey("client.stable.address")) {
      all.putIfAbsent(STABLE_LISTEN, Node.HOST + ":" + STABLE_PORT);
    }
    return all;
  }

  private static String listen(Node node, int port) {
    return (node.hasNamespace() ? "0.0.0.0" : Node.HOST) + ":" + port;
  }

  static String nameServers(List<Node> nodes) {
    return nodes.stream()
        .filter(node -> !node.isBroker())
        .map(node -> node.client().toString())
        .collect(Collectors.joining(","));
  }

  public static Path logFile(Path dir, String node) {
    return dir.resolve("logs").resolve(node + ".log");
  }

  static Path dataDir(Path dir, String node) {
    return dir.resolve("data").resolve(node);
  }

  /** The last lines of a node's output, at most {@code lines}. */
  static List<String> tail(Path log, int lines) {
    try (var file = new RandomAccessFile(log.toFile(), "r")) {
      long from = Math.max(0, file.length() - MAX_TAIL_BYTES);
      file.seek(from);
      byte[] bytes = new byte[(int) Math.min(MAX_TAIL_BYTES, file.length() - from)];
      file.readFully(bytes);
      List<String> all = new String(bytes, StandardCharsets.UTF_8).lines().toList();
      return all.subList(Math.max(0, all.size() - lines), all.size());
    } catch (IOException e) {
      return List.of("(no output: " + e.getMessage() + ")");
    }
  }
}
