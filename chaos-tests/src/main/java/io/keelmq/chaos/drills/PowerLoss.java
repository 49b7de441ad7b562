package io.keelmq.chaos.drills;

import io.keelmq.chaos.power.PowerDisks;
import io.keelmq.chaos.power.PowerPlan;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.Fault;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.function.IntPredicate;

/**
 * Repeatedly simulates power losses of replicas under load. Each replica's data is on its own ext4
 * file system, which loses everything that was not synced. Then the history is judged. Needs root,
 * loop devices, mkfs.ext4 and python3.
 */
final class PowerLoss {

  private static final int ROUNDS = 10;

  /** After these, the history of a cluster is checked, and a new cluster follows. */
  private static final int ROUNDS_PER_CLUSTER = 10;

  private final ChaosOptions shared;
  private final Drills own;
  private final Progress progress;

  PowerLoss(ChaosOptions shared, Drills own, Progress progress) {
    this.shared = shared;
    this.own = own;
    this.progress = progress;
  }

  Part run() throws IOException {
    Path base = own.disks.toAbsolutePath();
    Files.createDirectories(base);
    try (var channel =
            FileChannel.open(
                base.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock lock = channel.tryLock()) {
      if (lock == null) {
        throw new ClusterFailure(
            ClusterFailure.Kind.PRECONDITION,
            "another run uses " + base + "; choose another folder with --disks");
      }
      PowerDisks.freeLeftovers(base);
      return run(base);
    }
  }

  private Part run(Path base) {
    boolean canary = own.canary;
    int rounds = shared.rounds(ROUNDS);
    IntPredicate continues = shared.continues(ROUNDS);
    Seed chosen = shared.seed();
    var tally = new PowerTally(chosen);
    // A canary cluster can lose its messages only once.
    int perCluster = canary ? 1 : ROUNDS_PER_CLUSTER;
    for (int done = 0; continues.test(done) && (canary || !tally.isBroken()); done += perCluster) {
      var plan =
          new PowerPlan(
              Math.min(perCluster, rounds - done), own.replicas, moments(), own.torn, canary);
      Path folder = base.resolve("run-" + chosen.value() + "-" + (done / perCluster + 1));
      if (Files.exists(folder)) {
        throw new ClusterFailure(
            ClusterFailure.Kind.PRECONDITION,
            folder + " remains from an earlier failed run: examine it, then delete it");
      }
      int before = done;
      var batchSeed = new Seed(chosen.value() + done / perCluster);
      PowerLossRun.Outcome outcome =
          new PowerLossRun(folder, batchSeed, plan)
              .run(round -> progress.line(round.json(before + round.number()).toString()));
      tally.add(outcome);
      progress.line(outcome.result().text());
      if (canary) {
        ClusterFolder.deleteTree(folder);
      } else if (!outcome.result().holds()) {
        progress.line("history, logs and disks are in " + folder);
      }
    }
    List<String> undetected =
        tally.sawLoss()
            ? List.of()
            : List.of("the canary lost no message, or its loss was not detected");
    return new Part(
        Fault.POWER_LOSS.label(),
        canary ? undetected : tally.problems(),
        tally.json(own.replicas, moments(), canary));
  }

  /** A canary neither rolls its log nor takes snapshots. */
  private List<PowerPlan.Moment> moments() {
    return own.canary ? List.of(PowerPlan.Moment.ANY) : own.moments;
  }
}
