package io.keelmq.testing;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Waits in a test with real threads. A wait fails when the state stops changing, and shows that
 * state. So a slow machine only takes longer, up to the limit of the whole test. Stateless.
 */
public final class Progress {

  private static final Duration STANDSTILL = Duration.ofMinutes(2);
  private static final Duration POLL = Duration.ofMillis(50);

  private Progress() {}

  /**
   * Returns the first state that is done.
   *
   * @param poll reads the state, which is compared by its text. An exception counts as no change
   */
  public static <T> T until(Callable<T> poll, Predicate<? super T> isDone) {
    return until(poll, isDone, System::nanoTime);
  }

  static <T> T until(Callable<T> poll, Predicate<? super T> isDone, LongSupplier nanos) {
    String last = "no state";
    long changedNanos = nanos.getAsLong();
    while (true) {
      Exception failure = null;
      try {
        T state = poll.call();
        if (isDone.test(state)) {
          return state;
        }
        String text = String.valueOf(state);
        if (!text.equals(last)) {
          last = text;
          changedNanos = nanos.getAsLong();
        }
      } catch (Exception e) {
        failure = e;
      }
      if (failure instanceof InterruptedException || Thread.currentThread().isInterrupted()) {
        throw new AssertionError("interrupted at: " + last, failure);
      }
      if (nanos.getAsLong() - changedNanos > STANDSTILL.toNanos()) {
        throw new AssertionError(
            "no progress for " + STANDSTILL.toSeconds() + " s at: " + last, failure);
      }
      LockSupport.parkNanos(POLL.toNanos());
    }
  }
}
