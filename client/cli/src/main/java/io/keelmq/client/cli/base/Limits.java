package io.keelmq.client.cli.base;

import io.keelmq.common.Durations;
import io.keelmq.common.Quantities;
import java.time.Duration;

/** Checks that the values of options are within their limits. */
public final class Limits {
  private static final Duration LONGEST = Duration.ofDays(1);

  private Limits() {}

  public static void check(String option, long value, long least, long most) {
    try {
      Quantities.count(Long.toString(value), least, most);
    } catch (Quantities.Refused e) {
      throw CliError.usage("%s %d: expected %s".formatted(option, value, e.expected()));
    }
  }

  /**
   * @param time null if the option is not given
   */
  public static void checkTime(String option, Duration time) {
    if (time != null && time.compareTo(LONGEST) > 0) {
      throw CliError.usage(
          "%s %s: give at most %s"
              .formatted(option, Durations.exact(time), Durations.text(LONGEST)));
    }
  }
}
