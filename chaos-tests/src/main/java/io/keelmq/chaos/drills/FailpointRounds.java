package io.keelmq.chaos.drills;

import io.keelmq.chaos.kills.CrashScenario;
import io.keelmq.chaos.kills.LogCrashes;
import io.keelmq.chaos.kills.Outcome;
import io.keelmq.chaos.kills.ReplicaCrashes;
import io.keelmq.chaos.kills.Rounds;
import io.keelmq.chaos.kills.Rounds.Kill;
import io.keelmq.chaos.kills.StoreCrashes;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.run.Fault;
import io.keelmq.common.Json;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.local.Node;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Ends a process at every failpoint, and opens the files that it leaves. */
final class FailpointRounds {

  private static final Duration PATIENCE = Duration.ofMinutes(5);

  private static final int AT_A_TIME = 2;

  private Optional<ChaosResult> history = Optional.empty();
  private final ChaosOptions shared;
  private final Drills own;
  private final Progress progress;

  FailpointRounds(ChaosOptions shared, Drills own, Progress progress) {
    this.shared = shared;
    this.own = own;
    this.progress = progress;
  }

  /** All rigs that reach failpoints in a child of this JVM. */
  static List<CrashScenario> rigs() {
    return List.of(new LogCrashes(), new StoreCrashes(), new ReplicaCrashes());
  }

  Part run() throws IOException {
    Path folder = Files.createTempDirectory("keelmq-failpoints-");
    var outcomes = new ArrayList<Outcome>(new Rounds(folder, AT_A_TIME).run(kills(), this::report));
    Seed used = shared.seed();
    outcomes.addAll(brokers(folder, used));
    Set<Failpoint> neverHit = neverHit(outcomes);
    long broken = outcomes.stream().filter(each -> !each.problems().isEmpty()).count();
    boolean historyHolds = history.map(ChaosResult::holds).orElse(true);
    var problems = new ArrayList<>(history.map(ChaosResult::problems).orElse(List.of()));
    neverHit.forEach(failpoint -> problems.add("VOID: no process reached " + failpoint));
    outcomes.stream()
        .filter(each -> !each.problems().isEmpty())
        .forEach(each -> problems.add(each.toString()));
    Json figures =
        summary(used, outcomes, neverHit, broken, historyHolds)
            .putObjects("outcomes", outcomes.stream().map(FailpointRounds::json).toList());
    return new Part(Fault.FAILPOINTS.label(), problems, figures);
  }

  private boolean isWanted(Failpoint failpoint) {
    return own.failpoints.contains(failpoint);
  }

  private List<Kill> kills() {
    var kills = new ArrayList<Kill>();
    for (CrashScenario scenario : rigs()) {
      for (Failpoint failpoint : scenario.failpoints()) {
        for (long hit = 1; hit <= shared.fixedRounds(1) && isWanted(failpoint); hit++) {
          kills.add(new Kill(scenario, failpoint, hit));
        }
      }
    }
    return kills;
  }

  private List<Outcome> brokers(Path folder, Seed used) {
    List<Failpoint> wanted = BrokerDeaths.failpoints().stream().filter(this::isWanted).toList();
    var outcomes = new ArrayList<Outcome>();
    if (wanted.isEmpty()) {
      return outcomes;
    }
    var plan =
        new ChaosPlan(
            "failpoint-rounds", used, DamageRounds.workload(), 500, 0, PATIENCE, PATIENCE);
    ChaosResult result =
        new ChaosRun(BrokerDeaths.cluster(folder.resolve("brokers"), used), plan)
            .run(
                faults -> {
                  BrokerDeaths.awaitSnapshots(faults);
                  List<Node> nodes = faults.cluster().brokers();
                  for (Failpoint failpoint : wanted) {
                    Node node = nodes.get(outcomes.size() % nodes.size());
                    Outcome outcome = BrokerDeaths.run(faults, node, failpoint);
                    report(outcome);
                    outcomes.add(outcome);
                  }
                });
    progress.line(result.text());
    history = Optional.of(result);
    return outcomes;
  }

  /** Printed immediately, so that the results remain if the run is ended early. */
  private void report(Outcome outcome) {
    progress.line(outcome.toString());
  }

  /** The requested failpoints that no process reached. */
  private Set<Failpoint> neverHit(List<Outcome> outcomes) {
    var neverHit = EnumSet.allOf(Failpoint.class);
    neverHit.removeIf(failpoint -> !isWanted(failpoint));
    outcomes.stream().filter(Outcome::died).map(Outcome::failpoint).forEach(neverHit::remove);
    return neverHit;
  }

  private Json summary(
      Seed used,
      List<Outcome> outcomes,
      Set<Failpoint> neverHit,
      long broken,
      boolean historyHolds) {
    var summary =
        new Json()
            .put("tool", "failpoint-rounds")
            .put("seed", used.value())
            .put("failpoints", Failpoint.values().length)
            .put("kills", outcomes.stream().filter(Outcome::died).count())
            .putTexts("never_hit", neverHit.stream().map(Failpoint::name).toList())
            .put("broken", broken)
            .put("history_holds", historyHolds);
    history.ifPresent(
        result ->
            summary
                .put("acked", result.counts().acked())
                .put("failed", result.counts().failed())
                .put("unknown", result.counts().unknown())
                .putTexts("problems", result.problems()));
    return summary;
  }

  private static Json json(Outcome outcome) {
    return new Json()
        .put("failpoint", outcome.failpoint().toString())
        .put("hit", outcome.hit())
        .put("rig", outcome.scenario())
        .put("died", outcome.died())
        .put("reopened_ok", outcome.problems().isEmpty())
        .putTexts("problems", outcome.problems())
        .put("ms", outcome.millis());
  }
}
