package io.keelmq.broker.replica.replication;

import java.time.InstantSource;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Log time: the clock for a group's leases and timers, common to all its leaders.
 *
 * <p>It continues from the timestamp of the last entry with this machine's monotonic clock, and
 * approaches the wall clock by at most a tenth of the elapsed time. So it does not jump when the
 * leaders' wall clocks are minutes apart. It never goes back. A follower learns the leader's clock
 * from the timestamps of arriving entries. A timestamp behind the follower's own estimate may only
 * have arrived late, like those that a new leader applies after an election, so it slows log time
 * down by no more than that tenth. Only a replica that has received no new entry since its process
 * started (after a restart of the whole group) has to trust its wall clock, because no replica
 * knows how long the group was down. It does so once, and only forwards.
 *
 * <p>Thread-safe; the methods are short and use only this object's lock.
 */
public final class LogClock {

  private static final Logger LOG = LoggerFactory.getLogger(LogClock.class);

  private static final long NANOS_PER_MILLI = 1_000_000;
  private static final long SLEW_DIVISOR = 10;
  private static final long NOTABLE_JUMP_MILLIS = 5_000;

  /** Above this error, delays and retention are noticeably wrong for users. */
  static final long NOTABLE_ERROR_MILLIS = 60_000;

  private static final long WARN_EVERY_NANOS = 600_000_000_000L;

  private final InstantSource wall;
  private final LongSupplier nanos;

  /** Log time, in nanoseconds since 1970, at {@link #baseNanos} of the monotonic clock. */
  private long base;

  private long baseNanos;

  /** False until an entry newer than this process was observed, or a timestamp was issued. */
  private boolean anchored;

  private boolean leading;

  /** When the last warning of a wrong clock was logged; meaningless unless {@link #warned}. */
  private long warnedNanos;

  private boolean warned;

  /** Timestamps issued in this leadership are observed again when their entries are applied. */
  private long lastGivenMillis;

  /**
   * @param lastMillis timestamp of the last applied entry, 0 if there is none
   */
  public LogClock(long lastMillis, InstantSource wall, LongSupplier nanos) {
    this.wall = wall;
    this.nanos = nanos;
    this.base = lastMillis * NANOS_PER_MILLI;
    this.baseNanos = nanos.getAsLong();
    this.lastGivenMillis = lastMillis;
  }

  /**
   * Call this when this replica becomes leader, after it has applied all entries of earlier
   * leaders.
   */
  synchronized void lead() {
    leading = true;
    lastGivenMillis = base / NANOS_PER_MILLI;
  }

  synchronized void follow() {
    leading = false;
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
    long elapsed = Math.max(0, now - baseNanos);
    // Entries that were in the log when this process started do not show how much time has passed.
    long reckoned = anchored ? base + elapsed - elapsed / SLEW_DIVISOR : base;
    base = Math.max(stampMillis * NANOS_PER_MILLI, reckoned);
    baseNanos = now;
    anchored |= fresh;
  }

  /** The timestamp for the next entry. */
  synchronized long stamp() {
    long now = nanos.getAsLong();
    long reached = at(now);
    long wallNanos = wall.millis() * NANOS_PER_MILLI;
    if (!anchored && wallNanos > reached) {
      long jumpMillis = (wallNanos - reached) / NANOS_PER_MILLI;
      if (base > 0 && jumpMillis > NOTABLE_JUMP_MILLIS) {
        LOG.warn(
            "log time jumps to this machine's clock after a restart, jump_millis={}", jumpMillis);
      }
      reached = wallNanos;
    }
    anchored = true;
    base = reached;
    baseNanos = now;
    lastGivenMillis = Math.max(lastGivenMillis, base / NANOS_PER_MILLI);
    warnOfError(wallNanos, now);
    return lastGivenMillis;
  }

  private void warnOfError(long wallNanos, long now) {
    long aheadMillis = (base - wallNanos) / NANOS_PER_MILLI;
    if (Math.abs(aheadMillis) > NOTABLE_ERROR_MILLIS
        && (!warned || now - warnedNanos >= WARN_EVERY_NANOS)) {
      warned = true;
      warnedNanos = now;
      LOG.warn(
          "log time is {} s {} this machine's clock and approaches it by 6 minutes an hour;"
              + " until then messages delayed to a time of day come {} by as much",
          Math.abs(aheadMillis) / 1_000,
          aheadMillis > 0 ? "ahead of" : "behind",
          aheadMillis > 0 ? "early" : "late");
    }
  }

  /** The current log time, in milliseconds since 1970. */
  synchronized long now() {
    return Math.max(lastGivenMillis, at(nanos.getAsLong()) / NANOS_PER_MILLI);
  }

  /** The timestamp that an entry would get now, also if it is the first after a restart. */
  public synchronized long peek() {
    return anchored ? now() : Math.max(now(), wall.millis());
  }

  private long at(long now) {
    long elapsed = Math.max(0, now - baseNanos);
    long reached = base + elapsed;
    long slew = elapsed / SLEW_DIVISOR;
    long error = wall.millis() * NANOS_PER_MILLI - reached;
    return reached + Math.max(-slew, Math.min(slew, error));
  }
}
