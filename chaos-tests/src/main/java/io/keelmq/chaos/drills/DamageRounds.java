package io.keelmq.chaos.drills;

import io.keelmq.chaos.drills.DamageRound.Outcome;
import io.keelmq.chaos.faults.DamageKind;
import io.keelmq.chaos.faults.DamageKind.How;
import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.run.Fault;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Node;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntPredicate;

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

  private final List<Outcome> outcomes = new ArrayList<>();
  private final ChaosOptions shared;
  private final Drills own;
  private final Progress progress;

  DamageRounds(ChaosOptions shared, Drills own, Progress progress) {
    this.shared = shared;
    this.own = own;
    this.progress = progress;
  }

  /** A cluster with the settings for such runs. */
  static ClusterOptions cluster(Path dir, Seed seed) {
    return ClusterOptions.onFreePorts(dir, seed).withBrokerSettings(SETTINGS);
  }

  /** Large bodies, which fill several segments quickly. */
  static WorkloadOptions workload() {
    return new WorkloadOptions(1, 4, 4, 2_048, 8_192, 40, 128, Duration.ofSeconds(60));
  }

  Part run() throws IOException {
    Seed used = shared.seed();
    Path dir = Files.createTempDirectory("keelmq-").resolve("damage-rounds");
    var plan = new ChaosPlan("damage-rounds", used, workload(), 500, 0, Duration.ofMinutes(5));
    ChaosResult result =
        new ChaosRun(cluster(dir, used), plan)
            .run(
                faults -> {
                  faults.awaitMoreOks(1_500, PROGRESS);
                  damage(faults, used.random());
                });
    progress.line(result.text());
    long wrong = outcomes.stream().mapToLong(Outcome::wrong).sum();
    var problems = new ArrayList<>(result.problems());
    if (wrong > 0) {
      problems.add(wrong + " wrong messages were served");
    }
    if (outcomes.isEmpty()) {
      problems.add("VOID: no file was damaged");
    }
    return new Part(Fault.DAMAGE.label(), problems, json(result, wrong));
  }

  private void damage(Faults faults, Random random) {
    List<Way> inTurn = waysInTurn(random);
    IntPredicate continues = shared.continues(ROUNDS);
    for (int round = 0; continues.test(round); round++) {
      Way way = inTurn.get(round % inTurn.size());
      List<Node> brokers = faults.cluster().brokers();
      Node node = brokers.get(random.nextInt(brokers.size()));
      faults.awaitMoreOks(20, PROGRESS);
      Outcome outcome =
          DamageRound.run(faults, "chaos", node, List.of(way.kind()), way.how(), random);
      outcomes.add(outcome);
      progress.line("round %d on %s: %s".formatted(round + 1, node.id(), outcome));
    }
  }

  private List<Way> waysInTurn(Random random) {
    var all = new ArrayList<Way>();
    for (DamageKind kind : own.files) {
      for (How how : own.ways) {
        all.add(new Way(kind, how));
      }
    }
    Collections.shuffle(all, random);
    return all;
  }

  private Json json(ChaosResult result, long wrong) {
    return result
        .json(outcomes.size())
        .put("wrong_messages_served", wrong)
        .put("repaired", outcomes.stream().filter(Outcome::newIncarnation).count())
        .putNumbers("back_ms", outcomes.stream().map(Outcome::millis).sorted().toList())
        .putObjects("outcomes", outcomes.stream().map(DamageRounds::json).toList());
  }

  private static Json json(Outcome outcome) {
    return new Json()
        .putTexts("damage", outcome.damages().stream().map(Object::toString).toList())
        .put("new_incarnation", outcome.newIncarnation())
        .put("found", outcome.found())
        .put("repairs", outcome.repairs())
        .put("rebuilt_sidecars", outcome.rebuiltSidecars())
        .put("refused_reads", outcome.refusedReads())
        .put("wrong", outcome.wrong())
        .put("back_ms", outcome.millis());
  }
}
