package io.keelmq.server;

import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The moments at which periodic tasks of this process run. Tasks with the same period run together,
 * each on its own thread. For a short task, waking a core and filling its caches costs more than
 * the work, and tasks that run together share that cost. Stateless.
 */
public final class Ticks {

  /** Differs between processes, so that they do not all call a server at the same moment. */
  private static final long ORIGIN_NANOS = System.nanoTime();

  private Ticks() {}

  /**
   * Runs a task after one period, and then at every tick, until it throws or the executor is shut
   * down. Ticks that pass while the task runs are skipped.
   */
  public static void repeat(ScheduledExecutorService executor, long periodMillis, Runnable task) {
    long periodNanos = TimeUnit.MILLISECONDS.toNanos(periodMillis);
    executor.schedule(new Repeated(executor, periodNanos, task), periodNanos, TimeUnit.NANOSECONDS);
  }

  /**
   * The time until the next tick: more than 0, and one period at most.
   *
   * @param nowNanos of {@link System#nanoTime}
   */
  public static long nanosToNext(long nowNanos, long periodNanos) {
    return periodNanos - Math.floorMod(nowNanos - ORIGIN_NANOS, periodNanos);
  }

  private record Repeated(ScheduledExecutorService executor, long periodNanos, Runnable task)
      implements Runnable {
    @Override
    public void run() {
      task.run();
      try {
        executor.schedule(this, nanosToNext(System.nanoTime(), periodNanos), TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException e) {
        // The executor was shut down, which ends the repetition.
      }
    }
  }
}
