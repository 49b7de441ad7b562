package io.keelmq.chaos.drills;

import io.keelmq.chaos.disks.DiskFigures;
import io.keelmq.chaos.disks.FailingDisks;
import io.keelmq.chaos.disks.FullDisks;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.run.Fault;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.function.IntPredicate;

/**
 * Repeatedly fills disks, or makes forces fail and stall, while messages are sent. Measures how
 * long the group takes to continue.
 */
final class DiskRounds {

  private static final int ROUNDS = 10;

  private final DiskFigures figures = new DiskFigures();
  private int rounds;
  private final Fault drill;
  private final ChaosOptions shared;
  private final Progress progress;

  DiskRounds(Fault drill, ChaosOptions shared, Progress progress) {
    this.drill = drill;
    this.shared = shared;
    this.progress = progress;
  }

  Part run() throws IOException {
    Seed seed = shared.seed();
    Path dir = Files.createTempDirectory("keelmq-").resolve("disk-rounds");
    var options = ClusterOptions.onFreePorts(dir, seed);
    ChaosResult result = drill == Fault.FULL_DISK ? full(options, seed) : failing(options, seed);
    progress.line(result.text() + "\n" + figures.text());
    var problems = new ArrayList<>(result.problems());
    long failed = result.counts().failed() + result.counts().unknown();
    if (failed > 0) {
      problems.add(failed + " sends failed");
    }
    return new Part(
        drill.label(),
        problems,
        result
            .json(rounds)
            .putTexts("schedule", result.schedule())
            .putObjects("figures", figures.json()));
  }

  private ChaosResult full(ClusterOptions options, Seed seed) throws IOException {
    try (FullDisks disks = FullDisks.mount(options.dir(), figures)) {
      if (!disks.problem().isEmpty()) {
        throw new ClusterFailure(
            ClusterFailure.Kind.PRECONDITION,
            "no file system could be mounted: " + disks.problem() + "; this requires root");
      }
      return new ChaosRun(FullDisks.settings(options), FullDisks.plan(seed)).run(again(disks::run));
    }
  }

  private ChaosResult failing(ClusterOptions options, Seed seed) {
    var disks = new FailingDisks(options.dir(), figures);
    return new ChaosRun(
            disks.settings(options),
            FailingDisks.plan(seed, shared.time().isPresent() ? 1 : shared.rounds(ROUNDS)))
        .run(again(disks::run));
  }

  private ChaosPlan.Scenario again(ChaosPlan.Scenario round) {
    return faults -> {
      for (IntPredicate continues = shared.continues(ROUNDS); continues.test(rounds); rounds++) {
        round.inject(faults);
      }
    };
  }
}
