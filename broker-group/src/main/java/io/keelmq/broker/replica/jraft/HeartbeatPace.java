package io.keelmq.broker.replica.jraft;

import io.keelmq.server.Ticks;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * When a leader sends its heartbeats. JRaft sends ten in an election timeout, and followers learn
 * from them what is committed. A group without new entries needs them only to keep its leader: it
 * sends four, at the same moments as the other idle groups of the process. Failover is not slower,
 * because the election timeout counts from the last heartbeat.
 *
 * <p>JRaft's interval is fixed. It schedules each heartbeat while it handles the answer to the one
 * before (Replicator.onHeartbeatReturned, seen in 1.4.1). So {@link RaftTransport} marks the thread
 * for that time, and {@link RaftTimers} lets this class schedule the tasks of a marked thread.
 *
 * <p>Thread-safe. The lock guards the time of the last entries and the postponed heartbeats.
 */
final class HeartbeatPace {

  /** Runs a task later, on another thread. */
  interface Timer {
    ScheduledFuture<?> after(long nanos, Runnable task);
  }

  static final long IDLE_AFTER_NANOS = TimeUnit.SECONDS.toNanos(5);

  private static final int IDLE_BEATS_PER_TIMEOUT = 4;

  private static final ThreadLocal<HeartbeatPace> ANSWERED = new ThreadLocal<>();

  private final long idlePeriodNanos;
  private final Timer timer;
  private final LongSupplier nanos;

  /** At most one for each follower. */
  private final Set<Postponed> postponed = new HashSet<>();

  private long busyAtNanos;

  HeartbeatPace(long electionTimeoutMillis, Timer timer, LongSupplier nanos) {
    this.idlePeriodNanos =
        TimeUnit.MILLISECONDS.toNanos(electionTimeoutMillis) / IDLE_BEATS_PER_TIMEOUT;
    this.timer = timer;
    this.nanos = nanos;
    this.busyAtNanos = nanos.getAsLong();
  }

  /** Runs JRaft's handler for a heartbeat that a follower has accepted. */
  void answered(Runnable handler) {
    ANSWERED.set(this);
    try {
      handler.run();
    } finally {
      ANSWERED.remove();
    }
  }

  /** Present while this thread runs {@link #answered}. */
  static Optional<HeartbeatPace> ofThisThread() {
    return Optional.ofNullable(ANSWERED.get());
  }

  /**
   * Schedules the next heartbeat to a follower.
   *
   * @param usualNanos the delay that JRaft asks for
   */
  ScheduledFuture<?> schedule(Runnable heartbeat, long usualNanos) {
    long now = nanos.getAsLong();
    var later = new Postponed(heartbeat, usualNanos);
    return addIfIdle(later, now)
        ? timer.after(Ticks.nanosToNext(now, idlePeriodNanos), later)
        : timer.after(usualNanos, heartbeat);
  }

  /** The leader sends entries or a probe. Heartbeats follow within JRaft's own interval again. */
  void busy() {
    for (Postponed heartbeat : endIdleness(nanos.getAsLong())) {
      timer.after(heartbeat.usualNanos, heartbeat);
    }
  }

  private synchronized boolean addIfIdle(Postponed heartbeat, long now) {
    return isIdle(now) && postponed.add(heartbeat);
  }

  private synchronized List<Postponed> endIdleness(long now) {
    boolean wasIdle = isIdle(now);
    busyAtNanos = now;
    return wasIdle ? List.copyOf(postponed) : List.of();
  }

  private boolean isIdle(long now) {
    return now - busyAtNanos >= IDLE_AFTER_NANOS;
  }

  private synchronized boolean remove(Postponed heartbeat) {
    return postponed.remove(heartbeat);
  }

  /**
   * Runs once even if it is scheduled twice, because each heartbeat causes the next one. JRaft
   * ignores a heartbeat of a leadership that has ended.
   */
  private final class Postponed implements Runnable {
    private final Runnable heartbeat;
    private final long usualNanos;

    Postponed(Runnable heartbeat, long usualNanos) {
      this.heartbeat = heartbeat;
      this.usualNanos = usualNanos;
    }

    @Override
    public void run() {
      if (remove(this)) {
        heartbeat.run();
      }
    }
  }
}
