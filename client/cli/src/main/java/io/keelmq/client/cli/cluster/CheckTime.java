package io.keelmq.client.cli.cluster;

import java.time.Duration;
import java.time.InstantSource;

/**
 * The time for the doctor's checks, from now on. With default options the command ends within 10 s,
 * its start included. A longer timeout or pause adds time. For one thread.
 */
final class CheckTime {
  private static final long DEFAULT_MILLIS = 6_500;
  private static final long DEFAULT_TIMEOUT_MILLIS = 10_000;
  private static final long DEFAULT_PAUSE_MILLIS = 2_000;

  private final InstantSource clock;
  private final long pauseMillis;
  private long endMillis;
  private long checkStartMillis;

  CheckTime(InstantSource clock, Duration timeout, Duration pause) {
    this.clock = clock;
    pauseMillis = pause.toMillis();
    checkStartMillis = clock.millis();
    endMillis =
        checkStartMillis
            + DEFAULT_MILLIS
            + Math.max(0, timeout.toMillis() - DEFAULT_TIMEOUT_MILLIS);
  }

  /** Called after each check: whether a pause and another check of the same length fit. */
  boolean allowsAnother() {
    long now = clock.millis();
    long checkMillis = now - checkStartMillis;
    checkStartMillis = now + pauseMillis;
    endMillis += Math.max(0, pauseMillis - DEFAULT_PAUSE_MILLIS);
    return checkStartMillis + checkMillis <= endMillis;
  }
}
