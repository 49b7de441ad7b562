package io.keelmq.chaos.faults;

import io.keelmq.client.KeelClient;
import io.keelmq.client.KeelException;
import io.keelmq.common.Durations;
import io.keelmq.local.CatchUp;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.NodeStatus;
import io.keelmq.local.RollingRestart;
import io.keelmq.local.Seed;
import io.keelmq.local.Waiting;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Injects the faults of a run and records them with their times. Owned by the thread that drives
 * the run. The moments are conditions such as a number of further acks, drawn from the run's seed.
 */
public final class Faults {

  private final LocalCluster cluster;
  private final LongSupplier oks;
  private final Random random;
  private final long startNanos = System.nanoTime();
  private final List<Long> moments = new ArrayList<>();
  private final List<String> schedule = new ArrayList<>();
  private final List<String> problems = new ArrayList<>();
  private final Map<String, Integer> kinds = new TreeMap<>();

  /**
   * @param oks the number of sends acknowledged so far
   */
  public Faults(LocalCluster cluster, LongSupplier oks, Seed seed) {
    this.cluster = cluster;
    this.oks = oks;
    this.random = seed.random();
  }

  public LocalCluster cluster() {
    return cluster;
  }

  /** The number of acknowledged sends of the run's own workload. */
  public long oks() {
    return oks.getAsLong();
  }

  /** The time of each fault in nanoseconds, ascending. */
  public List<Long> moments() {
    return List.copyOf(moments);
  }

  public List<String> schedule() {
    return List.copyOf(schedule);
  }

  /** Sends SIGKILL; the recorded moment is before the signal. */
  public void kill(Node... nodes) {
    kill(List.of(nodes));
  }

  public void kill(Collection<Node> nodes) {
    moments.add(System.nanoTime());
    note("kill -9 " + ids(nodes));
    cluster.killAll(nodes);
  }

  /** Sends SIGTERM, and SIGKILL after {@code graceful}. */
  public void stop(Node node, Duration graceful) {
    disturb();
    note("stop " + node.id());
    cluster.stopNode(node, graceful);
  }

  public void freeze(Node node) {
    disturb();
    note("freeze " + node.id());
    cluster.pause(node);
  }

  public void resume(Node node) {
    disturb();
    note("resume " + node.id());
    cluster.resume(node);
  }

  public void transferLeadership(Node to) {
    count("leadership transferred");
    note("transfer to " + to.id());
    disturb();
    try (var client = KeelClient.connect(cluster.endpoints())) {
      client.admin().transferLeadership("g0", to.id());
    } catch (KeelException e) {
      // Another election came first, which is an equal disturbance.
      note("the transfer was refused: " + e.getMessage());
    }
    // Nothing was proposed during the attempt.
    disturb();
  }

  /**
   * Restarts all nodes one after the other, as an upgrade does.
   *
   * @param between the pause before each stop
   */
  public void restartInTurn(KeelClient operator, Duration between) {
    new RollingRestart(cluster, new CatchUp(operator)::await, RollingRestart.Limits.DEFAULT)
        .run(
            node -> {
              Waiting.pause(between);
              disturb();
              note("restart " + node.id());
            },
            step -> note(step.node().id() + " is ready"));
  }

  /** Moves the queues of a topic to these broker groups. */
  public void moveQueues(KeelClient operator, String topic, List<String> groups) {
    note("move " + topic + " to " + String.join(",", groups));
    operator
        .admin()
        .alterTopic(topic, OptionalInt.empty(), Optional.empty(), OptionalLong.empty(), groups);
  }

  /** Kills a broker, deletes its data and starts it again, without waiting for it. */
  public void wipe(Node node) {
    moments.add(System.nanoTime());
    count("wipe");
    note("wipe " + node.id());
    cluster.wipe(node, Duration.ZERO);
  }

  public void awaitVoter(Node node) {
    cluster.awaitVoter(node, LocalCluster.START_DEADLINE);
    note(node.id() + " is a voter");
  }

  /** Counts a fault of this kind, which follows. */
  public void count(String kind) {
    kinds.merge(kind, 1, Integer::sum);
  }

  /** Records that sends may pause from this moment on, for a fault that is not a kill. */
  public void disturb() {
    moments.add(System.nanoTime());
  }

  /** Records a finding of the scenario or of a check; the run then fails. */
  public void problem(String what) {
    problems.add(what);
  }

  /** A run that has done too little proves nothing, and fails. */
  public void requireAtLeast(long expected, long found, String what) {
    if (found < expected) {
      problem("VOID: " + found + " " + what + ", expected " + expected);
    }
  }

  public List<String> problems() {
    return List.copyOf(problems);
  }

  /** The number of faults of each kind. */
  public Map<String, Integer> kinds() {
    return Map.copyOf(kinds);
  }

  /** Starts a node, without waiting for it. */
  public void start(Node node) {
    note("start " + node.id());
    cluster.startNode(node);
  }

  public void startAndAwait(Node node) {
    start(node);
    cluster.awaitReady(List.of(node), LocalCluster.START_DEADLINE);
    note(node.id() + " is ready");
  }

  /** Starts all nodes at once, then waits for all of them. */
  public void startAll(Collection<Node> nodes) {
    startAll(nodes, LocalCluster.START_DEADLINE);
  }

  public void startAll(Collection<Node> nodes, Duration deadline) {
    note("start " + ids(nodes));
    nodes.forEach(cluster::startNode);
    cluster.awaitReady(nodes, deadline);
    note(ids(nodes) + " ready");
  }

  /** Resumes or starts every node, and waits until all are ready. */
  public void endAll(Duration deadline) {
    repair();
    cluster.awaitReady(cluster.nodes(), deadline);
  }

  /** Resumes or starts every node, without waiting for it. */
  public void repair() {
    for (Node node : cluster.nodes()) {
      if (!cluster.isRunning(node)) {
        cluster.startNode(node);
      } else if (cluster.status(node).state() == NodeStatus.State.PAUSED) {
        cluster.resume(node);
      }
    }
  }

  /**
   * Waits until that many more sends are acknowledged.
   *
   * @throws IllegalStateException if that takes longer than the deadline: the cluster makes no
   *     progress
   */
  public void awaitMoreOks(long count, Duration deadline) {
    long target = oks.getAsLong() + count;
    boolean reached = Waiting.until(deadline, () -> oks.getAsLong() >= target);
    if (!reached) {
      throw new IllegalStateException(
          "only "
              + (oks.getAsLong() - target + count)
              + " sends were acknowledged within "
              + Durations.text(deadline)
              + ", expected "
              + count
              + "; so far: "
              + schedule);
    }
  }

  /**
   * Waits until a condition holds.
   *
   * @param what describes the condition in the error
   * @throws IllegalStateException if that takes longer than the deadline
   */
  public void await(String what, Duration deadline, BooleanSupplier condition) {
    if (!Waiting.until(deadline, condition)) {
      throw new IllegalStateException(
          "within "
              + Durations.text(deadline)
              + " did not happen: "
              + what
              + "; so far: "
              + schedule);
    }
  }

  /**
   * A random number from {@code from} (inclusive) to {@code to} (exclusive), from the run's seed.
   */
  public int draw(int from, int to) {
    return from + random.nextInt(to - from);
  }

  public void note(String what) {
    double seconds = (System.nanoTime() - startNanos) / 1e9;
    schedule.add(String.format(Locale.ROOT, "%.2fs %s", seconds, what));
  }

  private static String ids(Collection<Node> nodes) {
    return String.join(",", nodes.stream().map(Node::id).toList());
  }
}
