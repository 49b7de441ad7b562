package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.replica.jraft.SlowApply;
import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.PortPlan;
import io.keelmq.local.ProcessStatus;
import io.keelmq.local.Seed;
import io.keelmq.local.Waiting;
import io.keelmq.testing.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: if the load exceeds what the group can handle, callers wait, and no process runs out of
 * memory. Method: the brokers have the heap and direct memory of the distribution and exit on an
 * OutOfMemoryError. Producers always have more messages in flight than a broker may keep in memory.
 * Entries are applied slowly. One test uses large messages. The other one uses small messages, and
 * suspends a follower most of the time. No broker may die, and no acknowledged message may be lost.
 * The brokers must have reached their limits, otherwise the run proves nothing.
 */
@Tag("chaos")
@Tag("system")
class MemoryBudgetTest {

  private static final String PEAK = "keelmq_memory_peak_bytes";

  private static final Duration PROGRESS = Duration.ofSeconds(60);
  private static final int ROUNDS = 4;

  /**
   * If this much of the proposer's 34 MiB is in use, the load exceeds what the group can handle.
   */
  private static final long FULL_LOAD_BYTES = 16L << 20;

  private static final int APPLY_PAUSE_MICROS = 2_000;

  /** Without a pause, brokers on a fast disk confirm large messages as fast as producers send. */
  private static final int LARGE_APPLY_PAUSE_MICROS = 150_000;

  private static final int LARGE_BYTES = 3 << 20;
  private static final int LARGE_MESSAGES = 150;

  @Test
  void callersWaitWhenMessagesAreLarge() {
    var options = applyingSlowly("large-messages", LARGE_APPLY_PAUSE_MICROS);
    var workload =
        new WorkloadOptions(2, 4, 4, LARGE_BYTES / 2, LARGE_BYTES, 0, 16, Duration.ofMinutes(2));
    var plan = new ChaosPlan("large-messages", new Seed(Seeds.one(1)), workload, LARGE_MESSAGES, 0);
    var peaks = new TreeMap<String, Double>();

    ChaosResult result =
        new ChaosRun(options, plan)
            .run(faults -> {
              LocalCluster cluster = faults.cluster();
              var pids = new TreeMap<String, Long>();
              cluster.brokers().forEach(node -> pids.put(node.id(), cluster.pid(node)));
              faults.awaitMoreOks(LARGE_MESSAGES, Duration.ofMinutes(5));
              for (Node node : cluster.brokers()) {
                assertEquals(
                    pids.get(node.id()),
                    cluster.pid(node),
                    () -> node.id() + " died: " + String.join("\n", cluster.tail(node, 20)));
                peaks.put(node.id(), OpsProbe.metric(node, PEAK, "share=\"batches\""));
                assertEquals(0, OpsProbe.metric(node, "keelmq_last_exit_out_of_memory"));
              }
            });

    System.out.printf(
        Locale.ROOT, "%s%nlarge messages: most without a receipt %s%n", result.text(), peaks);
    assertTrue(result.holds(), result::text);
    assertTrue(
        peaks.values().stream().anyMatch(bytes -> bytes >= FULL_LOAD_BYTES),
        () -> "VOID: never more than " + peaks + " bytes had no receipt");
    ClusterFolder.delete(options.dir());
  }

  @Test
  void callersWaitWhenAFollowerAndApplyingAreSlow() {
    var options = applyingSlowly("memory-budget", APPLY_PAUSE_MICROS);
    var workload = new WorkloadOptions(16, 4, 4, 8 << 10, 16 << 10, 0, 450, Duration.ofMinutes(2));
    var plan = new ChaosPlan("memory-budget", new Seed(Seeds.one(1)), workload, 2_000, 0);
    var pids = new TreeMap<String, Long>();
    var peaks = new TreeMap<String, Long>();
    var inFlight = new TreeMap<String, Double>();

    ChaosResult result =
        new ChaosRun(options, plan)
            .run(faults -> {
              LocalCluster cluster = faults.cluster();
              cluster.brokers().forEach(node -> pids.put(node.id(), cluster.pid(node)));
              slowFollower(faults, inFlight);
              for (Node node : cluster.brokers()) {
                assertEquals(
                    pids.get(node.id()),
                    cluster.pid(node),
                    () -> node.id() + " died: " + String.join("\n", cluster.tail(node, 20)));
                peaks.put(
                    node.id(), ProcessStatus.peakResidentBytes(cluster.pid(node)).orElse(0) >> 20);
              }
            });

    System.out.printf(
        Locale.ROOT,
        "%s%nmemory-budget: peak resident MiB %s, most bytes being stored %s%n",
        result.text(),
        peaks,
        inFlight);
    assertTrue(result.holds(), result::text);
    assertTrue(
        inFlight.values().stream().anyMatch(bytes -> bytes >= FULL_LOAD_BYTES),
        () -> "VOID: never more than " + inFlight + " bytes were being stored");
    ClusterFolder.delete(options.dir());
  }

  private static ClusterOptions applyingSlowly(String name, int pauseMicros) {
    return new ClusterOptions(
            Path.of(
                System.getProperty("chaos.dir", "target/chaos"),
                name + "-" + Long.toString(System.currentTimeMillis(), 36)),
            Distribution.find(),
            new PortPlan.Free(Seeds.random(1)))
        .withBrokerJvm(List.of("-D" + SlowApply.PAUSE_MICROS + "=" + pauseMicros))
        .withBrokerMain(SlowApply.class);
  }

  /**
   * Suspends a follower for four fifths of the time, until {@link #ROUNDS} seconds had acknowledged
   * sends.
   */
  private static void slowFollower(Faults faults, Map<String, Double> inFlight) {
    LocalCluster cluster = faults.cluster();
    Node leader = cluster.leader();
    Node slow =
        cluster.brokers().stream().filter(node -> !node.equals(leader)).findFirst().orElseThrow();
    faults.note("from now on " + slow.id() + " is stopped most of the time");
    for (int round = 0; round < ROUNDS; round++) {
      cluster.pause(slow);
      try {
        faults.awaitMoreOks(faults.draw(150, 300), PROGRESS);
      } finally {
        cluster.resume(slow);
      }
      faults.awaitMoreOks(50, PROGRESS);
      isFull(cluster, inFlight);
    }
    // Several checks, because one may happen at a quiet moment.
    Waiting.until(PROGRESS, () -> isFull(cluster, inFlight));
    assertTrue(
        Waiting.until(PROGRESS, () -> cluster.isRunning(slow)), () -> slow.id() + " has ended");
  }

  /** Reads how many bytes are being stored, and returns whether the full load was ever reached. */
  private static boolean isFull(LocalCluster cluster, Map<String, Double> inFlight) {
    for (Node node : cluster.brokers()) {
      OpsProbe.ifAnswered(node, "keelmq_proposal_in_flight_bytes")
          .ifPresent(bytes -> inFlight.merge(node.id(), bytes, Math::max));
    }
    return inFlight.values().stream().anyMatch(bytes -> bytes >= FULL_LOAD_BYTES);
  }
}
