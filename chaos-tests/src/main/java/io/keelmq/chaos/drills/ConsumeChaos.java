package io.keelmq.chaos.drills;

import io.keelmq.chaos.faults.Nemesis;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.run.Fault;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/**
 * The long run with lease consumers: producers of all kinds, consumers that acknowledge late or
 * never, and random kills of leaders, followers and consumers, for the given time.
 */
final class ConsumeChaos {

  private ConsumeChaos() {}

  static Part run(ChaosOptions shared, Drills own, Progress progress) throws IOException {
    double minutes = shared.time().orElse(Duration.ofMinutes(10)).toSeconds() / 60.0;
    int rate = own.rate.orElse(200);
    Path folder = Files.createTempDirectory("keelmq-consume-chaos-");
    Seed chosen = shared.seed();
    long minutesOfLoad = Math.max(1, (long) minutes);
    // The run proves enough with a tenth of the load and three faults a minute.
    var plan =
        new ChaosPlan(
            "consume-chaos",
            chosen,
            rate,
            minutesOfLoad * 60 * rate * 3 / 10,
            (int) (3 * minutes),
            LocalCluster.START_DEADLINE,
            new ChaosPlan.Leases(
                own.consumers.orElse(2),
                minutesOfLoad * 60 * rate * 3 / 10,
                Duration.ofMillis(own.toleranceMillis.orElse(0L))));
    var options = ClusterOptions.onFreePorts(folder, chosen);
    ChaosResult result =
        new ChaosRun(options, plan)
            .runWithConsumers(
                (faults, consumers) -> {
                  var nemesis = new Nemesis(faults, consumers);
                  // Starts here, because the start of the processes does not count as time with
                  // faults.
                  long endNanos =
                      System.nanoTime() + Duration.ofSeconds((long) (minutes * 60)).toNanos();
                  while (System.nanoTime() - endNanos < 0) {
                    nemesis.strike();
                  }
                });
    progress.line(result.text());
    if (!result.holds()) {
      progress.line("histories, logs and data are in " + folder);
    }
    return new Part(Fault.CONSUMERS.label(), result.problems(), result.leases().orElseThrow());
  }
}
