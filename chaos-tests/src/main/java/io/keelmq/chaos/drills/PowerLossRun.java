package io.keelmq.chaos.drills;

import io.keelmq.chaos.faults.PowerDisks;
import io.keelmq.chaos.power.PowerPlan;
import io.keelmq.chaos.power.PowerRound;
import io.keelmq.chaos.power.PowerRounds;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.Seed;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * One cluster on its own disks, its rounds of power losses, and the verdict on all of them. Owned
 * by one thread.
 */
final class PowerLossRun {

  private static final long DISK_BYTES = 1L << 30;
  private static final List<String> BROKERS = List.of("n1", "n2", "n3");

  /** The smallest sizes: about once a second a segment is created and a snapshot is taken. */
  private static final Map<String, String> BUSY_DISK =
      Map.of("log.segment.bytes", "1MiB", "snapshot.bytes", "1MiB");

  private static final Map<String, String> UNSYNCED = Map.of("log.sync", "os");

  private final Path folder;
  private final Seed seed;
  private final PowerPlan plan;

  /**
   * @param folder of the new cluster; kept if a promise is broken
   */
  PowerLossRun(Path folder, Seed seed, PowerPlan plan) {
    this.folder = folder.toAbsolutePath();
    this.seed = seed;
    this.plan = plan;
  }

  /** The results of a run. Immutable. */
  record Outcome(ChaosResult result, List<PowerRound> rounds) {

    /** Acknowledged messages that were on no disk after the worst power loss. */
    long onNoDisk() {
      return rounds.stream().mapToLong(round -> round.onDisk().nowhere()).max().orElse(0);
    }
  }

  /**
   * @throws IllegalStateException if root, loop devices, mkfs.ext4 or python3 are missing; the
   *     message says which
   */
  Outcome run(Consumer<PowerRound> reported) {
    Outcome outcome;
    try (var disks = PowerDisks.create(folder, BROKERS, DISK_BYTES)) {
      var rounds = new PowerRounds(plan, disks, reported);
      outcome = new Outcome(judged(rounds), rounds.rounds());
    }
    if (outcome.result().holds()) {
      ClusterFolder.deleteTree(folder);
    }
    return outcome;
  }

  private ChaosResult judged(PowerRounds rounds) {
    try {
      return new ChaosRun(options(), chaosPlan())
          .runWithClients((faults, clients) -> rounds.inject(faults, clients.history()));
    } catch (ClusterFailure e) {
      if (!plan.expectsLoss() || rounds.rounds().isEmpty()) {
        throw e;
      }
      // Replicas that lost acknowledged data need not form a group again.
      return ChaosResult.none(chaosPlan(), "the group did not recover: " + e.getMessage());
    }
  }

  private ClusterOptions options() {
    // The canary neither rolls its log nor takes snapshots, because both sync the log.
    Map<String, String> settings = plan.expectsLoss() ? UNSYNCED : BUSY_DISK;
    return ClusterOptions.onFreePorts(folder, seed)
        .withBrokerSettings(settings)
        .withBrokerJvm(Distribution.QUICK_START);
  }

  private ChaosPlan chaosPlan() {
    // A lost message leaves a gap in its producer's sequence, after which its sends may all fail.
    var patience = Duration.ofSeconds(plan.expectsLoss() ? 10 : 600);
    var drain = Duration.ofSeconds(plan.expectsLoss() ? 5 : 120);
    var workload = new WorkloadOptions(3, 8, 4, 64, 3_072, 200, 512, patience);
    return new ChaosPlan("power-loss", seed, workload, 300L * plan.rounds(), plan.rounds())
        .withDeadlines(drain, PowerRounds.START_DEADLINE);
  }
}
