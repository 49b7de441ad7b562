package io.keelmq.chaos.drills;

import io.keelmq.chaos.faults.Nemesis;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.local.LocalCluster;
import java.io.IOException;
import java.time.Duration;

/**
 * The long run with lease consumers: producers of all kinds, consumers that acknowledge late or
 * never, and random kills of leaders, followers and consumers, for the given time.
 */
final class ConsumeChaos {

  private ConsumeChaos() {}

  static Part run(Drill drill) throws IOException {
    double minutes = drill.options.time().orElse(Duration.ofMinutes(10)).toSeconds() / 60.0;
    int rate = drill.own.rate.orElse(200);

    long minutesOfLoad = Math.max(1, (long) minutes);
    // The run proves enough with a tenth of the load and three faults a minute.
    var plan =
        new ChaosPlan(
            "consume-chaos",
            drill.seed(),
            rate,
            minutesOfLoad * 60 * rate * 3 / 10,
            (int) (3 * minutes),
            LocalCluster.START_DEADLINE,
            new ChaosPlan.Leases(
                drill.own.consumers.orElse(2),
                minutesOfLoad * 60 * rate * 3 / 10,
                Duration.ofMillis(drill.own.toleranceMillis.orElse(0L))));
    var options = drill.cluster();
    ChaosResult result =
        new ChaosRun(options, plan)
            .runWithClients((faults, clients) -> {
              var nemesis = new Nemesis(faults, clients.consumers());
              // Starts here, because the start of the processes does not count as time with
              // faults.
              long endNanos =
                  System.nanoTime() + Duration.ofSeconds((long) (minutes * 60)).toNanos();
              while (System.nanoTime() - endNanos < 0) {
                nemesis.strike();
              }
            });
    drill.print(result, options.dir());
    return drill.part(result);
  }
}
