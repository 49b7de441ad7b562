package io.keelmq.broker.serve.remoting.consume;

import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The ends of one connection's waits. They share one timer of the loop, which a wait that ends
 * early leaves as it is.
 *
 * <p>An alarm rings late, within its slack, if it then rings together with others. So the pulls of
 * an idle consumer fall into step, and their responses share a packet. Owned by the connection's
 * loop.
 */
final class Alarms {

  /** Runs its task at most once. */
  final class Alarm implements Comparable<Alarm> {
    private final long number = ++lastNumber;
    private final long dueNanos;
    private final long slackNanos;

    /** Null after the alarm has rung or was cancelled. */
    private Runnable task;

    private Alarm(long dueNanos, long slackNanos, Runnable task) {
      this.dueNanos = dueNanos;
      this.slackNanos = slackNanos;
      this.task = task;
    }

    boolean isSet() {
      return task != null;
    }

    void ring() {
      if (isSet()) {
        Runnable due = task;
        cancel();
        due.run();
      }
    }

    void cancel() {
      if (isSet()) {
        task = null;
        set.remove(this);
      }
    }

    @Override
    public int compareTo(Alarm other) {
      return Long.signum(
          dueNanos == other.dueNanos ? number - other.number : dueNanos - other.dueNanos);
    }
  }

  private final ScheduledExecutorService loop;
  private final LongSupplier nanos;
  private final Runnable ringDue = this::ringDue;

  /** At most one for each open pull, and one for each {@link QueueSession}. */
  private final TreeSet<Alarm> set = new TreeSet<>();

  /** Null unless it is scheduled. */
  private Future<?> timer;

  private long timerNanos;
  private long lastNumber;
  private boolean closed;

  Alarms(ScheduledExecutorService loop, LongSupplier nanos) {
    this.loop = loop;
    this.nanos = nanos;
  }

  /**
   * Not to be called after {@link #close}.
   *
   * @param task must not throw
   */
  Alarm set(long millis, long slackMillis, Runnable task) {
    var alarm =
        new Alarm(
            nanos.getAsLong() + TimeUnit.MILLISECONDS.toNanos(millis),
            TimeUnit.MILLISECONDS.toNanos(slackMillis),
            task);
    set.add(alarm);
    wakeBy(alarm.dueNanos);
    return alarm;
  }

  boolean isClosed() {
    return closed;
  }

  /** Rings all alarms. */
  void close() {
    closed = true;
    if (timer != null) {
      timer.cancel(false);
    }
    while (!set.isEmpty()) {
      set.first().ring();
    }
  }

  private void wakeBy(long dueNanos) {
    if (timer != null) {
      if (timerNanos - dueNanos <= 0) {
        return;
      }
      timer.cancel(false);
    }
    timerNanos = dueNanos;
    timer = loop.schedule(ringDue, dueNanos - nanos.getAsLong(), TimeUnit.NANOSECONDS);
  }

  private void ringDue() {
    timer = null;
    long now = nanos.getAsLong();
    if (!set.isEmpty() && nextRingNanos() - now <= 0) {
      while (!set.isEmpty() && set.first().dueNanos - now <= 0) {
        set.first().ring();
      }
    }
    if (!set.isEmpty()) {
      wakeBy(nextRingNanos());
    }
  }

  /** The time of the last alarm for which all earlier ones can wait. */
  private long nextRingNanos() {
    long firstNanos = set.first().dueNanos;
    long delay = 0;
    long maxDelay = Long.MAX_VALUE;
    for (Alarm alarm : set) {
      if (alarm.dueNanos - firstNanos > maxDelay) {
        break;
      }
      delay = alarm.dueNanos - firstNanos;
      maxDelay = Math.min(maxDelay, delay + alarm.slackNanos);
    }
    return firstNanos + delay;
  }
}
