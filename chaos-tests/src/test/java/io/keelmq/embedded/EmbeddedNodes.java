package io.keelmq.embedded;

import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Node;
import io.keelmq.local.NodeLauncher;
import io.keelmq.local.NodeRunner;
import io.keelmq.local.NodeStatus;
import io.keelmq.local.NodeStatus.State;
import io.keelmq.local.Release;
import io.keelmq.server.Timing;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * Runs the nodes of a cluster in this JVM. Thread-safe: the monitor serializes starts and ends.
 *
 * <p>A node that is killed loses its connections at once, and hands nothing over. Its files are
 * then closed in order, so only real processes test the recovery of a torn log.
 */
final class EmbeddedNodes implements NodeRunner {

  private final Path dir;
  private final ClusterLog log;
  private final TestNetwork network;
  private final Map<String, String> brokerSettings;
  private final Timing timing;
  private final List<Node> nodes = new CopyOnWriteArrayList<>();
  private final Map<Node, EmbeddedNode> machines = new ConcurrentHashMap<>();
  private final Map<Node, Map<String, String>> ownSettings = new ConcurrentHashMap<>();

  private volatile boolean initialized;

  /** Guarded by this. */
  private boolean ended;

  EmbeddedNodes(
      Path dir,
      ClusterLog log,
      TestNetwork network,
      Map<String, String> brokerSettings,
      Timing timing) {
    this.dir = dir;
    this.log = log;
    this.network = network;
    this.timing = timing;
    this.brokerSettings = Map.copyOf(brokerSettings);
  }

  EmbeddedNode machine(Node node) {
    return machines.get(node);
  }

  /** Replaces the cluster's settings for the node's next starts. */
  void configure(Node node, Map<String, String> settings) {
    ownSettings.put(node, Map.copyOf(settings));
  }

  @Override
  public Path dir() {
    return dir;
  }

  @Override
  public List<Node> nodes() {
    return List.copyOf(nodes);
  }

  @Override
  public Map<String, String> brokerSettings() {
    return brokerSettings;
  }

  @Override
  public boolean isInitialized() {
    return initialized;
  }

  @Override
  public void markInitialized() {
    initialized = true;
  }

  @Override
  public void add(Node node) {
    network.add(node);
    machines.put(node, new EmbeddedNode(node, network, timing));
    nodes.add(node);
  }

  @Override
  public void remove(Node node) {
    nodes.remove(node);
  }

  @Override
  public void install(Node node, Release release) {
    throw needsProcesses("another release");
  }

  @Override
  public synchronized List<Node> launch(Collection<Node> wanted, List<String> jvmOptions) {
    if (!jvmOptions.isEmpty()) {
      throw needsProcesses("JVM options");
    }
    if (ended) {
      throw new ClusterFailure(ClusterFailure.Kind.PRECONDITION, "this cluster is closed");
    }
    List<Node> down = wanted.stream().filter(node -> !isRunning(node)).toList();
    down.forEach(node -> machine(node).start(settings(node)));
    return down;
  }

  private Map<String, String> settings(Node node) {
    Map<String, String> settings =
        NodeLauncher.settings(dir, node, nodes, ownSettings.getOrDefault(node, brokerSettings));
    String listen = Node.HOST + ":" + network.listenPort(node);
    if (node.isBroker()) {
      settings.put("client.listen", listen);
      settings.put("client.advertised", node.client().toString());
      SingleNode.SMALL_DISK.forEach(settings::putIfAbsent);
    } else {
      // The values that are there already have the name of the node filled in.
      ownSettings.getOrDefault(node, Map.of()).forEach(settings::putIfAbsent);
      settings.put("listen", listen);
      if (!initialized) {
        // No broker has reported to an earlier name server, so there is nothing to wait for.
        settings.put("warm.up", "0s");
      }
    }
    return settings;
  }

  @Override
  public boolean isRunning(Node node) {
    return machine(node).isRunning();
  }

  @Override
  public long pid(Node node) {
    return isRunning(node) ? ProcessHandle.current().pid() : 0;
  }

  @Override
  public Optional<NodeStatus> inactive(Node node) {
    State state = machine(node).hasGivenUp() ? State.DEAD : State.STOPPED;
    return isRunning(node)
        ? Optional.empty()
        : Optional.of(new NodeStatus(node, "-", state, 0, ""));
  }

  @Override
  public void pause(Node node) {
    throw needsProcesses("a pause");
  }

  @Override
  public void resume(Node node) {
    throw needsProcesses("a pause");
  }

  /** Each step of a shutdown has its own deadline, so this needs none. */
  @Override
  public synchronized void stop(Collection<Node> ending, Duration graceful) {
    if (graceful.isZero()) {
      kill(ending);
    } else {
      inParallel(ending, EmbeddedNode::stop);
    }
  }

  @Override
  public synchronized void kill(Collection<Node> ending) {
    for (Node node : ending) {
      machine(node).disconnect();
      // The threads of a killed process would not run on, and find their files closed.
      log.expect("/" + node.id() + "/\\S+ is closed");
    }
    inParallel(ending, EmbeddedNode::abort);
  }

  private void inParallel(Collection<Node> each, Consumer<EmbeddedNode> step) {
    each.stream()
        .map(node ->
            CompletableFuture.runAsync(
                () -> step.accept(machine(node)),
                task -> new Thread(task, "end-" + node.id()).start()))
        .toList()
        .forEach(CompletableFuture::join);
  }

  @Override
  public synchronized void end() {
    ended = true;
    kill(nodes);
  }

  @Override
  public Path logFile(Node node) {
    return log.file();
  }

  @Override
  public ClusterFailure diedAtStart(Node node) {
    return new ClusterFailure(node.id() + " ended while it was starting; see " + log.file());
  }

  private static ClusterFailure needsProcesses(String what) {
    return new ClusterFailure(
        ClusterFailure.Kind.USAGE, "only a cluster of real processes supports " + what);
  }
}
