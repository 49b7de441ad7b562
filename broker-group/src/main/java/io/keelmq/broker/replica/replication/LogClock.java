package io.keelmq.broker.replica.replication;

import java.time.InstantSource;
import java.util.function.LongSupplier;

/**
 * Log time: the clock for a group's leases and timers, common to all its leaders.
 *
 * <p>It continues from the timestamp of the last entry with this machine's monotonic clock, so it
 * does not depend on the leader's time of day. It never goes back. A follower learns it from the
 * timestamps of arriving entries. A timestamp behind the follower's own estimate may only have
 * arrived late, like those that a new leader applies after an election, so it slows log time down
 * by no more than a tenth. The {@link TimeKeeper} keeps it close to the majority's clocks.
 *
 * <p>Thread-safe; the methods are short and use only this object's lock.
 */
public final class LogClock {

  private static final long THOUSAND = 1_000;
  private static final long SLEW_DIVISOR = 10;

  private final InstantSource wall;
  private final LongSupplier nanos;

  /**
   * Log time, in microseconds since 1970, at {@link #baseNanos} of the monotonic clock. It is 0
   * while a new group has none.
   */
  private long base;

  private long baseNanos;

  /** The microseconds that log time has yet to gain, from {@link #baseNanos} on. */
  private long correction;

  /** False until an entry newer than this process was observed, or a timestamp was issued. */
  private boolean anchored;

  private boolean leading;

  /** Timestamps issued in this leadership are observed again when their entries are applied. */
  private long lastGivenMillis;

  /**
   * @param lastMillis timestamp of the last applied entry, 0 if there is none
   * @param wall starts the log time of a new group whose other clocks cannot be read
   */
  public LogClock(long lastMillis, InstantSource wall, LongSupplier nanos) {
    this.wall = wall;
    this.nanos = nanos;
    this.base = lastMillis * THOUSAND;
    this.baseNanos = nanos.getAsLong();
    this.lastGivenMillis = lastMillis;
  }

  /**
   * Call this when this replica becomes leader, after it has applied all entries of earlier
   * leaders.
   */
  public synchronized void lead() {
    leading = true;
    lastGivenMillis = base / THOUSAND;
  }

  public synchronized void follow() {
    leading = false;
    slew(0);
  }

  /**
   * Observes the timestamp of an entry that has just arrived, or that was in the log at the start
   * and has been applied.
   *
   * @param fresh false for entries that were in the log when this process started
   */
  public synchronized void observe(long stampMillis, boolean fresh) {
    if (leading && stampMillis <= lastGivenMillis) {
      return;
    }
    long now = nanos.getAsLong();
    long elapsed = elapsedMicros(now);
    // Entries that were in the log when this process started do not show how much time has passed.
    long reckoned = anchored ? base + elapsed - elapsed / SLEW_DIVISOR : base;
    base = Math.max(stampMillis * THOUSAND, reckoned);
    baseNanos = now;
    anchored |= fresh;
  }

  /** Whether this process has seen log time run, so that the group has not just been down. */
  synchronized boolean isAnchored() {
    return anchored;
  }

  /** Jumps forward to this log time, unless it has passed. */
  public synchronized void reach(long millis) {
    long now = nanos.getAsLong();
    if (base == 0 || millis * THOUSAND > at(now)) {
      base = millis * THOUSAND;
      baseNanos = now;
      correction = 0;
    }
  }

  /** Gains this much time, or loses it if it is negative, by running a tenth faster or slower. */
  synchronized void slew(long millis) {
    if (base != 0) {
      long now = nanos.getAsLong();
      base = at(now);
      baseNanos = now;
      correction = millis * THOUSAND;
    }
  }

  /** The timestamp for the next entry. */
  public synchronized long stamp() {
    if (base == 0) {
      reach(wall.millis());
    }
    anchored = true;
    lastGivenMillis = now();
    return lastGivenMillis;
  }

  /** The current log time, in milliseconds since 1970. */
  public synchronized long now() {
    return base == 0 ? wall.millis() : Math.max(lastGivenMillis, at(nanos.getAsLong()) / THOUSAND);
  }

  /** Whether the group has no log time yet. */
  synchronized boolean isUnset() {
    return base == 0;
  }

  private long at(long now) {
    long elapsed = elapsedMicros(now);
    long most = elapsed / SLEW_DIVISOR;
    return base + elapsed + Math.max(-most, Math.min(most, correction));
  }

  private long elapsedMicros(long now) {
    return Math.max(0, now - baseNanos) / THOUSAND;
  }
}
