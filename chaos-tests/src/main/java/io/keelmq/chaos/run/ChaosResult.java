package io.keelmq.chaos.run;

import io.keelmq.bench.load.Pauses;
import io.keelmq.bench.load.Pauses.Pause;
import io.keelmq.common.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The results of a run. Immutable.
 *
 * @param problems empty if every promise held and the run counts
 * @param broken the names of the checks with findings
 * @param goneMessages missing acknowledged messages, summed over the replicas
 * @param leases the verdict of a run with lease consumers
 */
public record ChaosResult(
    ChaosPlan plan,
    Counts counts,
    List<String> schedule,
    List<Pause> pauses,
    List<String> problems,
    List<String> broken,
    long goneMessages,
    Optional<Json> leases) {

  /** The numbers of operations. */
  public record Counts(
      long invoked,
      long acked,
      long failed,
      long unknown,
      long delivered,
      long storedOnReplicas,
      int replicas,
      int faults,
      long republishedBatches,
      long wallMillis) {}

  /** The result of a run whose replicas could not be read. */
  public static ChaosResult none(ChaosPlan plan, String why) {
    var nothing = new Counts(0, 0, 0, 0, 0, 0, 0, 0, 0, 0);
    return new ChaosResult(
        plan, nothing, List.of(), List.of(), List.of(why), List.of(), 0, Optional.empty());
  }

  public boolean holds() {
    return problems.isEmpty();
  }

  /** The first fields of every tool's verdict; tools may add more. */
  public Json json(int rounds) {
    var json =
        new Json()
            .put("tool", plan.name())
            .put("seed", plan.seed().value())
            .put("rounds", rounds)
            .put("holds", holds())
            .put("sent", counts.invoked())
            .put("acked", counts.acked())
            .put("failed", counts.failed())
            .put("unknown", counts.unknown())
            .put("gone_messages", goneMessages)
            .put("read_back", counts.storedOnReplicas())
            .put("seconds", counts.wallMillis() / 1e3)
            .put("replicas", counts.replicas())
            .putTexts("schedule", schedule)
            .putTexts("broken", broken)
            .putTexts("problems", problems);
    leases.ifPresent(figures -> json.put("leases", figures));
    return json;
  }

  public String text() {
    var lines = new ArrayList<String>();
    lines.add(
        "chaos run %s, seed %d (again: -Dseed=%<d)".formatted(plan.name(), plan.seed().value()));
    lines.add("  schedule: " + String.join("; ", schedule));
    lines.add(
        String.format(
            Locale.ROOT,
            "  sent %d, acked %d, failed %d, unknown %d, republished batches %d, delivered %d,"
                + " read back %d from %d replicas, %d faults, %.1f s",
            counts.invoked(),
            counts.acked(),
            counts.failed(),
            counts.unknown(),
            counts.republishedBatches(),
            counts.delivered(),
            counts.storedOnReplicas(),
            counts.replicas(),
            counts.faults(),
            counts.wallMillis() / 1e3));
    var gaps = pauses.stream().map(Pause::longestGapNanos).toList();
    var firsts = pauses.stream().map(Pause::firstOkNanos).filter(nanos -> nanos >= 0).toList();
    lines.add(
        "  longest pause around a fault: %s; fault to first ack of a later send: %s"
            .formatted(millis(gaps), millis(firsts)));
    leases.ifPresent(figures -> lines.add("  " + figures));
    lines.add(holds() ? "  every promise held" : "  FAILED");
    problems.forEach(problem -> lines.add("  " + problem));
    return String.join("\n", lines);
  }

  private static String millis(List<Long> nanos) {
    return "median %d ms, max %d ms"
        .formatted(Pauses.quantile(nanos, 0.5) / 1_000_000, Pauses.quantile(nanos, 1) / 1_000_000);
  }
}
