package io.keelmq.bench.compare;

import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The result of one load.
 *
 * @param figures by name, in the order in which they are printed
 * @param messages all that were acknowledged or read, also outside the measured time
 * @param error empty if it succeeded
 */
public record Measurement(Map<String, Double> figures, long messages, String error) {

  public static final String RATE = "messages_per_second";
  public static final String MEDIAN = "median_ms";
  public static final String P99 = "p99_ms";
  public static final String PAUSE = "pause_ms";
  static final String DELIVERY_PAUSE = "delivery_pause_ms";
  public static final String SERVER_CPU = "server_cpu_us";
  static final String SWITCHES = "switches_per_message";
  static final String PER_ENTRY = "messages_per_entry";
  static final String STEAL = "steal_percent";

  private static final double MAX_STEAL_PERCENT = 5;

  static Measurement failure(String error) {
    return new Measurement(Map.of(), 0, error);
  }

  /** A figure as it is printed. */
  static BigDecimal rounded(double value) {
    return BigDecimal.valueOf(value)
        .setScale(value < 10 ? 2 : value < 100 ? 1 : 0, RoundingMode.HALF_UP);
  }

  Measurement with(String figure, double value) {
    var all = new LinkedHashMap<>(figures);
    all.put(figure, value);
    return new Measurement(all, messages, error);
  }

  boolean hasFailed() {
    return !error.isEmpty();
  }

  boolean isDisturbed() {
    return figures.getOrDefault(STEAL, 0.0) > MAX_STEAL_PERCENT;
  }

  String text() {
    return hasFailed()
        ? "FAILED: " + error
        : figures.entrySet().stream()
            .map(each -> each.getKey() + "=" + rounded(each.getValue()))
            .collect(Collectors.joining(" "));
  }
}
