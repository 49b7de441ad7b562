package io.keelmq.chaos.drills;

import io.keelmq.chaos.faults.PowerDisks;
import io.keelmq.chaos.power.PowerPlan;
import io.keelmq.chaos.report.Part;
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

  private PowerLoss() {}

  static Part run(Drill drill) throws IOException {
    Path base = drill.own.disks.toAbsolutePath();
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
      return run(drill, base);
    }
  }

  private static Part run(Drill drill, Path base) {
    boolean canary = drill.own.canary;
    // A canary neither rolls its log nor takes snapshots.
    List<PowerPlan.Moment> moments =
        List.of(canary ? PowerPlan.Moment.ANY : PowerPlan.Moment.MIXED);
    int rounds = drill.options.rounds(ROUNDS);
    IntPredicate continues = drill.options.continues(ROUNDS);
    Seed chosen = drill.options.seed();
    var tally = new PowerTally(chosen);
    // A canary cluster can lose its messages only once.
    int perCluster = canary ? 1 : ROUNDS_PER_CLUSTER;
    for (int done = 0; continues.test(done) && (canary || !tally.isBroken()); done += perCluster) {
      var plan =
          new PowerPlan(
              Math.min(perCluster, rounds - done),
              drill.own.replicas,
              moments,
              /* torn= */ false,
              canary);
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
              .run(round -> drill.print(round.json(before + round.number()).toString()));
      tally.add(outcome);
      if (canary) {
        drill.print(outcome.result().text());
        ClusterFolder.deleteTree(folder);
      } else {
        drill.print(outcome.result(), folder);
      }
    }
    List<String> undetected =
        tally.sawLoss()
            ? List.of()
            : List.of("the canary lost no message, or its loss was not detected");
    return drill.part(
        canary ? undetected : tally.problems(), tally.json(drill.own.replicas, moments, canary));
  }
}
