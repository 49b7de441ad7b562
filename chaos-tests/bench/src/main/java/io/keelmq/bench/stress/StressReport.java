package io.keelmq.bench.stress;

import io.keelmq.bench.stress.Tally.Failures;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;

/** The results of a run as text and as JSON. Immutable. */
record StressReport(List<CaseResult> results) {

  private static final double MEBI = 1 << 20;

  boolean held() {
    return problems().isEmpty();
  }

  /** Each with the name of its case. */
  List<String> problems() {
    var problems = new ArrayList<String>();
    for (CaseResult result : results) {
      StressJudge.problems(result).forEach(problem -> problems.add(result.name() + ": " + problem));
    }
    problems.addAll(StressJudge.problemsOfAll(results));
    return problems;
  }

  /** Two tables, the other counters, and the verdict. */
  String text() {
    var cases = new ArrayList<List<String>>();
    cases.add(
        List.of("CASE", "ACKNOWLEDGED", "MB/s", "BROKERS LOST", "/ready WRONG", "FAILED CALLS"));
    for (CaseResult result : results) {
      cases.add(
          List.of(
              result.name(),
              String.format(Locale.ROOT, "%,d", result.messages()),
              String.format(Locale.ROOT, "%.1f", result.megabytesPerSecond()),
              orNone(String.join(" ", StressJudge.lost(result.samples()))),
              Integer.toString(StressJudge.disagreements(result.samples()).size()),
              orNone(String.join(", ", result.failures().stream().map(this::text).toList()))));
    }
    var text = new StringBuilder(table(cases));
    text.append("\nPeak memory use of any broker, MiB:\n").append(table(peaks()));
    for (CaseResult result : results) {
      result
          .counts()
          .forEach(
              (what, count) ->
                  text.append(
                      String.format(Locale.ROOT, "%s: %,d %s%n", result.name(), count, what)));
    }
    if (held()) {
      return text.append("\nEvery case passed.").toString();
    }
    text.append("\nFAILED:");
    problems().forEach(problem -> text.append("\n  ").append(problem));
    return text.toString();
  }

  /** A single object. */
  String json() {
    var cases = new ArrayList<Json>();
    for (CaseResult result : results) {
      var peaks = new Json();
      result.peaks().forEach(peaks::put);
      var counts = new Json();
      result.counts().forEach((what, count) -> counts.put(what.replace(' ', '_'), count));
      cases.add(
          new Json()
              .put("case", result.name())
              .put("seconds", result.seconds())
              .put("acknowledged", result.messages())
              .put("bytes", result.bytes())
              .put("mb_per_second", result.megabytesPerSecond())
              .putTexts("brokers_lost", StressJudge.lost(result.samples()))
              .putObjects(
                  "ready_wrong",
                  StressJudge.disagreements(result.samples()).stream()
                      .map(
                          each ->
                              new Json()
                                  .put("broker", each.broker())
                                  .put("from_ms", each.fromMillis())
                                  .put("lasted_ms", each.lastedMillis())
                                  .put("what", each.text()))
                      .toList())
              .putObjects(
                  "failures",
                  result.failures().stream()
                      .map(
                          each ->
                              new Json()
                                  .put("code", each.code())
                                  .put("retryable", each.retryable())
                                  .put("calls", each.calls())
                                  .put("example", each.example()))
                      .toList())
              .put("peak_bytes", peaks)
              .put("counts", counts));
    }
    return new Json()
        .put("held", held())
        .putTexts("problems", problems())
        .putObjects("cases", cases)
        .toString();
  }

  private List<List<String>> peaks() {
    var shares = new TreeSet<String>();
    results.forEach(result -> shares.addAll(result.peaks().keySet()));
    var rows = new ArrayList<List<String>>();
    var header = new ArrayList<>(List.of("CASE"));
    header.addAll(shares);
    rows.add(header);
    for (CaseResult result : results) {
      var row = new ArrayList<>(List.of(result.name()));
      for (String share : shares) {
        Long bytes = result.peaks().get(share);
        row.add(bytes == null ? "-" : String.format(Locale.ROOT, "%.1f", bytes / MEBI));
      }
      rows.add(row);
    }
    return rows;
  }

  private String text(Failures failures) {
    return String.format(
        Locale.ROOT,
        "%,d %s%s",
        failures.calls(),
        failures.code(),
        failures.retryable() ? " (retryable)" : "");
  }

  private static String orNone(String text) {
    return text.isEmpty() ? "-" : text;
  }

  private static String table(List<List<String>> rows) {
    var table = new Table(rows.get(0).toArray(String[]::new));
    rows.stream().skip(1).forEach(row -> table.row(row.toArray()));
    return table.toString();
  }
}
