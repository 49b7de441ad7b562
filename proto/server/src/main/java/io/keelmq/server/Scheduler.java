package io.keelmq.server;

import io.grpc.Deadline;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The clocks and the threads of a server. Its parts get both from here only, so a test can run them
 * in virtual time. Thread-safe.
 *
 * <p>No two executors share a thread, so a task that blocks delays only its own executor. The part
 * that asks for an executor shuts it down. No thread keeps the process alive.
 */
public interface Scheduler {

  /** The clocks and threads of this machine. */
  Scheduler SYSTEM = new SystemScheduler(InstantSource.system());

  /** The monotonic clock. Only differences have a meaning. */
  long nanoTime();

  /** The time of day, which can jump. */
  InstantSource wall();

  /** The clock by which the transport measures the deadlines of calls. */
  Deadline.Ticker ticker();

  /** Creates an executor that runs one task at a time, in the order in which they are due. */
  ScheduledExecutorService timer(String name);

  /**
   * Creates a pool, which has no threads while it is idle. A pool of one thread runs its tasks in
   * order.
   *
   * @param queued how many tasks may wait; further ones are rejected
   */
  ExecutorService pool(String name, int threads, int queued);

  /** Creates a thread for one long task that blocks. The caller starts it. */
  Thread thread(String name, Runnable task);

  /** Blocks the calling thread. An interrupt ends the sleep, and stays set. */
  void sleep(Duration time);

  /**
   * Runs a task after one period, and then once in each period, until it throws or the timer is
   * shut down. Periods that pass while the task runs are skipped.
   */
  void repeat(ScheduledExecutorService timer, Duration period, Runnable task);
}
