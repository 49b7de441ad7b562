package io.keelmq.testing;

import io.keelmq.testing.TestRecord.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Prints what {@link TestRecorder} recorded: {@code TestReport slowest|skipped|failed FOLDER}. It
 * needs only the JDK.
 */
public final class TestReport {

  private static final int SLOWEST_SHOWN = 20;
  private static final int FAILURES_SHOWN = 4;
  private static final int REASON_CHARS = 240;
  private static final Map<String, Function<List<TestRecord>, List<String>>> REPORTS =
      Map.of(
          "slowest",
          TestReport::slowest,
          "skipped",
          TestReport::skipped,
          "failed",
          TestReport::failed);

  private TestReport() {}

  public static void main(String[] args) throws IOException {
    if (args.length != 2 || !REPORTS.containsKey(args[0])) {
      throw new IllegalArgumentException("usage: TestReport slowest|skipped|failed FOLDER");
    }
    List<TestRecord> records = TestRecord.readAll(Path.of(args[1]));
    REPORTS.get(args[0]).apply(records).forEach(System.out::println);
  }

  /** A class that ran in several executions appears once, with the sum of its times. */
  static List<String> slowest(List<TestRecord> records) {
    Map<String, Long> millis = sums(records, Kind.DURATION);
    Map<String, Long> cpuMillis = sums(records, Kind.CPU);
    var lines = new ArrayList<>(List.of("The slowest of " + millis.size() + " test classes:"));
    millis.entrySet().stream()
        .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
        .limit(SLOWEST_SHOWN)
        .map(each ->
            String.format(
                Locale.ROOT,
                "%7.1f s %6.1f CPU s  %s",
                each.getValue() / 1e3,
                cpuMillis.getOrDefault(each.getKey(), 0L) / 1e3,
                each.getKey()))
        .forEach(lines::add);
    return lines;
  }

  private static Map<String, Long> sums(List<TestRecord> records, Kind kind) {
    var millis = new TreeMap<String, Long>();
    for (TestRecord record : records) {
      if (record.kind() == kind) {
        millis.merge(record.test(), Long.parseLong(record.value()), Long::sum);
      }
    }
    return millis;
  }

  /** Short enough for the last screen of a run. */
  static List<String> failed(List<TestRecord> records) {
    List<TestRecord> failures =
        records.stream().filter(record -> record.kind() == Kind.FAILURE).toList();
    var lines = new ArrayList<>(List.of("Failed tests: " + failures.size()));
    failures.stream()
        .limit(FAILURES_SHOWN)
        .map(each -> String.format("  %s: %." + REASON_CHARS + "s", each.test(), each.value()))
        .forEach(lines::add);
    return lines;
  }

  static List<String> skipped(List<TestRecord> records) {
    List<TestRecord> skips =
        records.stream().filter(record -> record.kind() == Kind.SKIP).distinct().toList();
    if (skips.isEmpty()) {
      return List.of(records.isEmpty() ? "No test was recorded." : "No test was skipped.");
    }
    var lines = new ArrayList<String>();
    for (boolean forTool : List.of(true, false)) {
      List<String> section =
          skips.stream()
              .filter(skip -> skip.value().startsWith(Tools.MISSING) == forTool)
              .map(skip -> "  " + skip.test() + ": " + skip.value())
              .sorted()
              .toList();
      if (!section.isEmpty()) {
        lines.add(forTool ? "Skipped for a missing tool:" : "Skipped for other reasons:");
        lines.addAll(section);
      }
    }
    return lines;
  }
}
