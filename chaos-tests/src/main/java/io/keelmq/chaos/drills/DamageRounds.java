package io.keelmq.chaos.drills;

import io.keelmq.chaos.drills.DamageRound.Outcome;
import io.keelmq.chaos.faults.DamageKind;
import io.keelmq.chaos.faults.DamageKind.How;
import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.common.Json;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Damages one file of one replica at a time, each kind in each way, while messages are sent and
 * read. The replica must recover without help. In the end every replica must contain all
 * acknowledged messages unchanged.
 */
final class DamageRounds {

  /** For the brokers: small segments, frequent snapshots and a quick scrub. */
  static final Map<String, String> SETTINGS =
      Map.of(
          "log.segment.bytes",
          "1MiB",
          "snapshot.bytes",
          "2MiB",
          "scrub.bytes.per.second",
          DamageRound.SCRUB_RATE,
          "scrub.pause",
          DamageRound.SCRUB_PAUSE);

  private static final Duration PROGRESS = Duration.ofMinutes(2);

  private static final int ROUNDS = 50;

  private record Way(DamageKind kind, How how) {}

  private DamageRounds() {}

  /** Large bodies, which fill several segments quickly. */
  static WorkloadOptions workload() {
    return new WorkloadOptions(1, 4, 4, 2_048, 8_192, 40, 128, Duration.ofSeconds(60));
  }

  static Part run(Drill drill) throws IOException {
    Random random = drill.seed().random();
    List<Way> ways = waysInTurn(random);
    var plan =
        drill
            .plan(workload(), 500, 0)
            .withDeadlines(Duration.ofMinutes(5), LocalCluster.START_DEADLINE);
    return drill.part(
        drill.run(
            drill.cluster().withBrokerSettings(SETTINGS),
            plan,
            faults -> {
              faults.awaitMoreOks(1_500, PROGRESS);
              drill.repeat(
                  ROUNDS,
                  done -> drill.report(round(faults, ways.get(done % ways.size()), random)));
            }));
  }

  private static Json round(Faults faults, Way way, Random random) {
    Node node = faults.drawOne(faults.cluster().brokers());
    faults.awaitMoreOks(20, PROGRESS);
    Outcome outcome =
        DamageRound.run(faults, ChaosRun.TOPIC, node, List.of(way.kind()), way.how(), random);
    if (outcome.wrong() > 0) {
      faults.problem(node.id() + " served " + outcome.wrong() + " wrong messages");
    }
    return outcome.json().put("node", node.id());
  }

  private static List<Way> waysInTurn(Random random) {
    var all = new ArrayList<Way>();
    for (DamageKind kind : DamageKind.values()) {
      for (How how : How.values()) {
        all.add(new Way(kind, how));
      }
    }
    Collections.shuffle(all, random);
    return all;
  }
}
