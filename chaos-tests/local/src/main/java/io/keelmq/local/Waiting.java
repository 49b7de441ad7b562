package io.keelmq.local;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/** Waits for a condition of another process by polling. Stateless. */
public final class Waiting {

  private static final Duration POLL = Duration.ofMillis(10);
  private static final Duration LONGEST_POLL = Duration.ofMillis(100);

  private Waiting() {}

  /** False if the deadline passed first. Checks the condition at least once. */
  public static boolean until(Duration deadline, BooleanSupplier condition) {
    long beganNanos = System.nanoTime();
    long endNanos = beganNanos + deadline.toNanos();
    while (!condition.getAsBoolean()) {
      if (System.nanoTime() - endNanos > 0) {
        return false;
      }
      pauseBetweenPolls(beganNanos);
    }
    return true;
  }

  /** As {@link #until}, but throws a {@link ClusterFailure} with this text after the deadline. */
  public static void require(Duration deadline, BooleanSupplier condition, String otherwise) {
    if (!until(deadline, condition)) {
      throw new ClusterFailure(otherwise + " within " + deadline.toSeconds() + " s");
    }
  }

  /**
   * Pauses for a fiftieth of the wait so far, within limits. Each poll takes CPU time from the
   * process that is awaited.
   */
  static void pauseBetweenPolls(long beganNanos) {
    long nanos = Math.min((System.nanoTime() - beganNanos) / 50, LONGEST_POLL.toNanos());
    pause(Duration.ofNanos(Math.max(nanos, POLL.toNanos())));
  }

  /**
   * Lets time pass, without waiting for a condition.
   *
   * @throws ClusterFailure if this thread is interrupted
   */
  public static void pause(Duration time) {
    try {
      TimeUnit.NANOSECONDS.sleep(time.toNanos());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ClusterFailure("interrupted while waiting", e);
    }
  }
}
