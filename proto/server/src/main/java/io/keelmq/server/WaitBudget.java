package io.keelmq.server;

import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * The time for which one call is repeated while no leader takes it. All steps of the call share it.
 * It begins with the first failure, because a dead leader can keep an attempt open until the
 * election starts. It ends early enough for the error to reach the caller before its deadline.
 *
 * <p>Thread-safe.
 */
public final class WaitBudget {

  /** Part of the caller's deadline that is reserved for the response. */
  public static final Duration DEADLINE_MARGIN = Duration.ofMillis(200);

  private final Context call;
  private final LongSupplier nanos;
  private final Duration length;
  private boolean begun;
  private long endNanos;

  public WaitBudget(Context call, LongSupplier nanos, Timing timing) {
    this.call = call;
    this.nanos = nanos;
    this.length = timing.leaderWait();
  }

  /** Called after each failure. Returns whether there is time for another attempt. */
  public synchronized boolean allowsRetry() {
    long now = nanos.getAsLong();
    if (!begun) {
      begun = true;
      endNanos = now + withinDeadline(call, length).toNanos();
    }
    return now - endNanos < 0;
  }

  /** Gives a stream the whole time again, from its next failure on. */
  public synchronized void renew() {
    begun = false;
  }

  /** As much of a time as the deadline of a call leaves; not negative. */
  public static Duration withinDeadline(Context call, Duration wanted) {
    Deadline deadline = call.getDeadline();
    if (deadline == null) {
      return wanted;
    }
    long left = deadline.timeRemaining(TimeUnit.NANOSECONDS) - DEADLINE_MARGIN.toNanos();
    return Duration.ofNanos(Math.max(0, Math.min(wanted.toNanos(), left)));
  }
}
