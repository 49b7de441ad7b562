package io.keelmq.remoting;

import io.keelmq.common.Quantities;
import io.keelmq.server.Settings;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * The delays that Remoting clients choose by number, for sends and for retries. Immutable.
 *
 * @param text as in RocketMQ's setting {@code messageDelayLevel}
 */
public record DelayLevels(String text, List<Duration> delays) {

  static final Settings.Key KEY =
      Settings.key(
          "remoting.delay.levels",
          "1s 5s 10s 30s 1m 2m 3m 4m 5m 6m 7m 8m 9m 10m 20m 30m 1h 2h",
          "Delays of RocketMQ's delay levels, starting with level 1. Retries use them too.");

  /** The longest delay that a broker group stores. */
  private static final Duration LONGEST = Duration.ofDays(40);

  static DelayLevels of(Settings settings) {
    String text = settings.string(KEY.name()).strip().replaceAll("\\s+", " ");
    try {
      return new DelayLevels(
          text,
          Stream.of(text.split(" ", -1))
              .map(word -> Quantities.duration(word, Duration.ofSeconds(1), LONGEST))
              .toList());
    } catch (Quantities.Refused e) {
      throw settings.bad(KEY.name(), "durations of 1s to 40d, separated by spaces");
    }
  }

  /**
   * @param level from 1; one above the last counts as the last, as in RocketMQ
   */
  public long millisOf(long level) {
    return delays.get((int) Math.min(level, delays.size()) - 1).toMillis();
  }
}
