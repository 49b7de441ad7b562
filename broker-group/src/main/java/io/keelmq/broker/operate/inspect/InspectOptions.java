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
          Settings.key(SERIES, "10000", "series by topic and consumer group"),
          Settings.key(INDEX, "1", "of a core, to index keys and message ids ahead; 0: no index"),
          Settings.key(HISTORY, "32MiB", "delivery history of each broker group; 0: none"),
          Settings.key(AGE, "1m", "a message that waits longer is reported as a problem"));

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
