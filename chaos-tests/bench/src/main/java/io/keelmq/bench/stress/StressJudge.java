package io.keelmq.bench.stress;

import io.keelmq.bench.stress.BrokerMonitor.BrokerSample;
import io.keelmq.bench.stress.BrokerMonitor.Sample;
import io.keelmq.bench.stress.Tally.Failures;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Decides whether a cluster passed a case. Stateless. */
final class StressJudge {

  /**
   * How long a call may wait under full load before its broker is expected to report that it is not
   * ready.
   */
  static final long PATIENCE_MILLIS = 10_000;

  /** The MB/s that large messages must reach, as a share of those of small ones. */
  static final double LEAST_SHARE_OF_SMALL = 0.5;

  /** Shorter cases are dominated by the start of the cluster, so their speeds are not compared. */
  private static final double LEAST_SECONDS = 20;

  /**
   * Codes of calls that may have been applied, which are safe to retry with the same ID. A short
   * run may have them: its cluster has just been started, next to other tests, and may hold
   * elections.
   */
  private static final Set<String> UNCLEAR = Set.of("OUTCOME_UNKNOWN", "PROXY_TIMEOUT");

  /**
   * A time in which {@code /ready} contradicted the results of the callers.
   *
   * @param broker empty for all brokers
   */
  record Disagreement(String broker, long fromMillis, long lastedMillis, String text) {}

  private StressJudge() {}

  /** The errors of a case, as sentences; empty if it passed. */
  static List<String> problems(CaseResult result) {
    var problems = new ArrayList<String>();
    if (result.messages() == 0) {
      problems.add("no message was acknowledged");
    }
    for (String broker : lost(result.samples())) {
      problems.add("broker " + broker + " was lost");
    }
    for (Failures failures : result.failures()) {
      if (!failures.retryable() && !(isShort(result) && UNCLEAR.contains(failures.code()))) {
        problems.add(
            "%d calls failed with %s, which must not be retried: %s"
                .formatted(failures.calls(), failures.code(), failures.example()));
      }
    }
    disagreements(result.samples()).forEach(each -> problems.add(each.text()));
    return problems;
  }

  private static boolean isShort(CaseResult result) {
    return result.seconds() < LEAST_SECONDS;
  }

  /** The errors of the cases compared with each other. */
  static List<String> problemsOfAll(List<CaseResult> results) {
    var speeds = new HashMap<String, Double>();
    results.stream()
        .filter(result -> !isShort(result))
        .forEach(result -> speeds.put(result.name(), result.megabytesPerSecond()));
    Double small = speeds.get(StressCase.SMALL.label());
    Double large = speeds.get(StressCase.LARGE.label());
    if (small == null || large == null || large >= LEAST_SHARE_OF_SMALL * small) {
      return List.of();
    }
    return List.of(
        String.format(
            Locale.ROOT,
            "3 MB messages reached %.1f MB/s, %.2f of what 1 KiB messages reached: expected at least %.1f",
            large,
            large / small,
            LEAST_SHARE_OF_SMALL));
  }

  /** Brokers whose process ended or was replaced between two polls. */
  static List<String> lost(List<Sample> samples) {
    var lost = new TreeSet<String>();
    Map<String, Long> pids = new HashMap<>();
    for (Sample sample : samples) {
      // A broker that was stopped on purpose returns as another process.
      pids.keySet().retainAll(sample.brokers().keySet());
      sample
          .brokers()
          .forEach(
              (broker, sampled) -> {
                long before = pids.computeIfAbsent(broker, name -> sampled.pid());
                if (sampled.pid() == 0 || sampled.pid() != before) {
                  lost.add(broker);
                }
              });
    }
    return List.copyOf(lost);
  }

  static List<Disagreement> disagreements(List<Sample> samples) {
    var found = new ArrayList<Disagreement>();
    var brokers = new TreeSet<String>();
    samples.forEach(sample -> brokers.addAll(sample.brokers().keySet()));
    for (String broker : brokers) {
      found.addAll(
          stretches(
              samples,
              sample -> {
                BrokerSample sampled = sample.brokers().get(broker);
                return sampled != null && sampled.ready();
              },
              sample -> sample.brokers().get(broker).answered(),
              broker,
              "/ready of "
                  + broker
                  + " returned 200 for %.1f s while no call through it succeeded"));
    }
    found.addAll(
        stretches(
            samples,
            sample ->
                sample.loaded() && sample.brokers().values().stream().allMatch(BrokerSample::ready),
            Sample::acknowledged,
            "",
            "every /ready returned 200 for %.1f s while no message of the load was acknowledged"));
    found.addAll(unready(samples));
    return found;
  }

  /** Reads a counter of the callers from a poll. */
  @FunctionalInterface
  private interface Answers {
    long at(Sample sample);
  }

  @FunctionalInterface
  private interface Condition {
    boolean ready(Sample sample);
  }

  /** Times in which the brokers were ready but the counter did not rise. */
  private static List<Disagreement> stretches(
      List<Sample> samples, Condition condition, Answers answers, String broker, String text) {
    var found = new ArrayList<Disagreement>();
    Sample first = null;
    Sample last = null;
    for (Sample sample : samples) {
      boolean ready = condition.ready(sample);
      if (first != null && ready && answers.at(sample) == answers.at(first)) {
        last = sample;
        continue;
      }
      add(found, first, last, broker, text);
      first = ready ? sample : null;
      last = first;
    }
    add(found, first, last, broker, text);
    return found;
  }

  /** Times in which no broker was ready but calls succeeded. */
  private static List<Disagreement> unready(List<Sample> samples) {
    var found = new ArrayList<Disagreement>();
    Sample first = null;
    Sample last = null;
    for (Sample sample : samples) {
      if (sample.brokers().values().stream().noneMatch(BrokerSample::ready)) {
        first = first == null ? sample : first;
        last = sample;
        continue;
      }
      addIfAnswered(found, first, last);
      first = null;
    }
    addIfAnswered(found, first, last);
    return found;
  }

  private static void addIfAnswered(List<Disagreement> found, Sample first, Sample last) {
    if (first != null && last.acknowledged() > first.acknowledged()) {
      add(
          found,
          first,
          last,
          "",
          "no /ready returned 200 for %.1f s while messages were acknowledged");
    }
  }

  private static void add(
      List<Disagreement> found, Sample first, Sample last, String broker, String text) {
    if (first == null) {
      return;
    }
    long lasted = last.atMillis() - first.atMillis();
    if (lasted > PATIENCE_MILLIS) {
      found.add(
          new Disagreement(
              broker,
              first.atMillis(),
              lasted,
              String.format(Locale.ROOT, text, lasted / 1e3)
                  + String.format(Locale.ROOT, ", from second %.1f on", first.atMillis() / 1e3)));
    }
  }
}
