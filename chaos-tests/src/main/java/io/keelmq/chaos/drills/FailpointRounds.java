package io.keelmq.chaos.drills;

import io.keelmq.chaos.kills.CrashScenario;
import io.keelmq.chaos.kills.LogCrashes;
import io.keelmq.chaos.kills.Outcome;
import io.keelmq.chaos.kills.ReplicaCrashes;
import io.keelmq.chaos.kills.Rounds;
import io.keelmq.chaos.kills.Rounds.Kill;
import io.keelmq.chaos.kills.StoreCrashes;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.common.Json;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.local.Node;
import java.io.IOException;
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

  private FailpointRounds() {}

  /** All rigs that reach failpoints in a child of this JVM. */
  static List<CrashScenario> rigs() {
    return List.of(new LogCrashes(), new StoreCrashes(), new ReplicaCrashes());
  }

  static Part run(Drill drill) throws IOException {
    Path folder = drill.folder();
    var outcomes =
        new ArrayList<>(
            new Rounds(folder, AT_A_TIME).run(kills(drill), each -> drill.report(json(each))));
    Optional<ChaosResult> history = killBrokers(drill, folder.resolve("brokers"), outcomes);

    var neverHit = EnumSet.copyOf(drill.own.failpoints);
    outcomes.stream().filter(Outcome::died).map(Outcome::failpoint).forEach(neverHit::remove);
    var problems = new ArrayList<>(history.map(ChaosResult::problems).orElse(List.of()));
    neverHit.forEach(failpoint -> problems.add("VOID: no process reached " + failpoint));
    outcomes.stream()
        .filter(each -> !each.problems().isEmpty())
        .forEach(each -> problems.add(each.toString()));
    var figures =
        new Json()
            .put("seed", drill.seed().value())
            .put("failpoints", Failpoint.values().length)
            .put("kills", outcomes.stream().filter(Outcome::died).count())
            .putTexts("never_hit", neverHit.stream().map(Failpoint::name).toList());
    history.ifPresent(result -> figures.put("history", result.json(1)));
    return drill.part(problems, drill.figures(figures));
  }

  private static List<Kill> kills(Drill drill) {
    var kills = new ArrayList<Kill>();
    for (CrashScenario scenario : rigs()) {
      for (Failpoint failpoint : wanted(drill, scenario.failpoints())) {
        for (long hit = 1; hit <= drill.options.fixedRounds(1); hit++) {
          kills.add(new Kill(scenario, failpoint, hit));
        }
      }
    }
    return kills;
  }

  /** Adds to the outcomes. Returns the result of the cluster; empty if no failpoint needs one. */
  private static Optional<ChaosResult> killBrokers(
      Drill drill, Path folder, List<Outcome> outcomes) {
    List<Failpoint> wanted = wanted(drill, BrokerDeaths.failpoints());
    if (wanted.isEmpty()) {
      return Optional.empty();
    }
    var plan = drill.plan(DamageRounds.workload(), 500, 0).withDeadlines(PATIENCE, PATIENCE);
    return Optional.of(
        drill.run(
            BrokerDeaths.cluster(folder, drill.seed()),
            plan,
            faults -> {
              BrokerDeaths.awaitSnapshots(faults);
              List<Node> nodes = faults.cluster().brokers();
              for (int i = 0; i < wanted.size(); i++) {
                Outcome outcome =
                    BrokerDeaths.run(faults, nodes.get(i % nodes.size()), wanted.get(i));
                drill.report(json(outcome));
                outcomes.add(outcome);
              }
            }));
  }

  private static List<Failpoint> wanted(Drill drill, Set<Failpoint> reached) {
    return reached.stream().filter(drill.own.failpoints::contains).toList();
  }

  private static Json json(Outcome outcome) {
    return new Json()
        .put("failpoint", outcome.failpoint().toString())
        .put("hit", outcome.hit())
        .put("rig", outcome.scenario())
        .put("died", outcome.died())
        .putTexts("problems", outcome.problems())
        .put("ms", outcome.millis());
  }
}
