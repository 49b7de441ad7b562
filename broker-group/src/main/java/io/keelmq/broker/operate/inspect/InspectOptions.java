package io.keelmq.broker.operate.inspect;

import io.keelmq.server.Settings;
import java.time.Duration;
import java.util.List;

/** The operator's settings for metrics, search and history. Immutable. */
public record InspectOptions(
    int maxSeries, int indexPercent, long historyBytes, Duration problemAge) {
  private static final String SERIES = "metrics.max.series";
  private static final String INDEX = "index.cpu.percent";
  private static final String HISTORY = "history.bytes";
  private static final String AGE = "problem.age";

  public static final List<Settings.Key> KEYS =
      List.of(
          Settings.key(
              SERIES, "10000", "Maximum number of metric series for topics and consumer groups."),
          Settings.key(
              INDEX,
              "1",
              "Percent of one core for building the search index in the background. 0 turns"
                  + " the index off."),
          Settings.key(
              HISTORY,
              "32MiB",
              "Disk space in each broker group for the deliveries that keelmq message"
                  + " explain shows. 0 turns this off."),
          Settings.key(
              AGE, "1m", "A message that waits longer than this is reported as a problem."));

  /**
   * @throws io.keelmq.common.ConfigurationException naming the key, what was expected and found
   */
  public static InspectOptions of(Settings settings) {

    return new InspectOptions(
        settings.integer(SERIES, 400, 200_000),
        settings.integer(INDEX, 0, 50),
        settings.bytes(HISTORY, 0, 256L << 20),
        settings.duration(AGE, Duration.ofMillis(100), Duration.ofDays(30)));
  }
}
