package io.keelmq.chaos.drills;

import io.keelmq.bench.load.Pauses;
import io.keelmq.chaos.power.PowerPlan;
import io.keelmq.chaos.power.PowerRound;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.common.Json;
import io.keelmq.local.Seed;
import java.lang.management.ManagementFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/** The results of all clusters in a power loss run. Owned by one thread. */
final class PowerTally {

  private final Seed seed;
  private final long startNanos = System.nanoTime();
  private final double loadAtStart = load();
  private final List<PowerLossRun.Outcome> clusters = new ArrayList<>();

  PowerTally(Seed seed) {
    this.seed = seed;
  }

  void add(PowerLossRun.Outcome outcome) {
    clusters.add(outcome);
  }

  List<String> problems() {
    return results().flatMap(result -> result.problems().stream()).toList();
  }

  boolean isBroken() {
    return !problems().isEmpty();
  }

  /**
   * For a canary: whether each of its clusters lost acknowledged messages and the run detected it.
   */
  boolean sawLoss() {
    return !clusters.isEmpty() && clusters.stream().allMatch(cluster -> cluster.onNoDisk() > 0);
  }

  Json json(PowerPlan.Kind kind, List<PowerPlan.Moment> asked, boolean canary) {
    var cuts = new TreeMap<String, Integer>(Map.of("one", 0, "two", 0, "all", 0));
    var moments = new TreeMap<String, Integer>();
    var missed = new TreeMap<String, Integer>();
    var failpoints = new TreeMap<String, Integer>();
    List<PowerRound> rounds = clusters.stream().flatMap(it -> it.rounds().stream()).toList();
    for (PowerRound round : rounds) {
      int count = round.victims().size();
      cuts.merge(count == 1 ? "one" : count == 2 ? "two" : "all", 1, Integer::sum);
      if (round.moment() == PowerPlan.Moment.ANY || round.seen()) {
        moments.merge(round.moment().name(), 1, Integer::sum);
        round.failpoint().ifPresent(each -> failpoints.merge(each.name(), 1, Integer::sum));
      } else {
        // The power was lost, but not at the intended moment, so that moment is not covered.
        missed.merge(round.moment().name(), 1, Integer::sum);
      }
    }
    var pauses =
        results()
            .flatMap(result -> result.pauses().stream())
            .map(Pauses.Pause::longestGapNanos)
            .toList();
    return new Json()
        .put("ok", canary ? sawLoss() : !isBroken())
        .put("canary", canary)
        .put("seed", seed.value())
        .put("kind", kind.name())
        .putTexts("moment", asked.stream().map(PowerPlan.Moment::name).toList())
        .put("rounds", rounds.size())
        .put("clusters", clusters.size())
        .put("cuts", counts(cuts))
        .put("moments_seen", counts(moments))
        .put("moments_missed", counts(missed))
        .put("died_at", counts(failpoints))
        .put("torn_disks", rounds.stream().mapToLong(round -> round.torn().size()).sum())
        .put("invoked", sum(ChaosResult.Counts::invoked))
        .put("acked", sum(ChaosResult.Counts::acked))
        .put("failed", sum(ChaosResult.Counts::failed))
        .put("unknown", sum(ChaosResult.Counts::unknown))
        .put("delivered", sum(ChaosResult.Counts::delivered))
        .put("stored_on_replicas", sum(ChaosResult.Counts::storedOnReplicas))
        .put(
            "acked_on_too_few_disks",
            rounds.stream().mapToLong(round -> round.onDisk().tooFew()).max().orElse(0))
        .put("acked_on_no_disk", clusters.stream().mapToLong(PowerLossRun.Outcome::onNoDisk).sum())
        .put("acked_missing_on_replicas", results().mapToLong(ChaosResult::goneMessages).sum())
        .put("pauses_ms", Pauses.summary(pauses))
        .put("load_at_start", loadAtStart)
        .put("load_at_end", load())
        .put("seconds", (System.nanoTime() - startNanos) / 1e9)
        .putTexts("broken", results().flatMap(result -> result.broken().stream()).toList())
        .putTexts("problems", problems());
  }

  private static Json counts(Map<String, Integer> counts) {
    var json = new Json();
    counts.forEach((name, count) -> json.put(name, count));
    return json;
  }

  private long sum(ToLongFunction<ChaosResult.Counts> field) {
    return results().map(ChaosResult::counts).mapToLong(field).sum();
  }

  private Stream<ChaosResult> results() {
    return clusters.stream().map(PowerLossRun.Outcome::result);
  }

  private static double load() {
    return ManagementFactory.getOperatingSystemMXBean().getSystemLoadAverage();
  }
}
