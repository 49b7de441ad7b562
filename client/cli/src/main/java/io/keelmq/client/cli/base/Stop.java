package io.keelmq.client.cli.base;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A request to stop early, as by Ctrl-C. Loops check {@link #requested}. A command that blocks in a
 * call that cannot be interrupted registers an action to run instead. Thread-safe.
 */
public final class Stop {
  private final CountDownLatch finished = new CountDownLatch(1);
  private final AtomicReference<Runnable> instead = new AtomicReference<>();
  private volatile boolean requested;

  public boolean requested() {
    return requested;
  }

  /**
   * Sets the action that the stopping thread runs for the command, which then counts as finished.
   */
  public void instead(Runnable action) {
    instead.set(action);
  }

  /** Marks the command as finished. */
  public void finished() {
    finished.countDown();
  }

  /** Asks the command to end, and waits for that for at most {@code patience}. */
  public void request(Duration patience) {
    requested = true;
    if (finished.getCount() == 0) {
      return;
    }
    Runnable action = instead.getAndSet(null);
    if (action != null) {
      action.run();
      return;
    }
    try {
      var _ = finished.await(patience.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
