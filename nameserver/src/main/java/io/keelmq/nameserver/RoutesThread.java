package io.keelmq.nameserver;

import io.keelmq.server.Scheduler;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The {@code routes} thread, which owns watchers and waiting queries. It runs one task at a time,
 * in order. Thread-safe.
 */
final class RoutesThread implements Executor, AutoCloseable {

  private final ScheduledExecutorService thread;

  RoutesThread(Scheduler scheduler) {
    this.thread = scheduler.timer("routes");
  }

  /** Skips the task after {@link #close}. */
  @Override
  public void execute(Runnable task) {
    executeAfter(0, task);
  }

  /** Returns false after {@link #close}: the task will not run. */
  boolean executeAfter(long delayMillis, Runnable task) {
    try {
      thread.schedule(task, delayMillis, TimeUnit.MILLISECONDS);
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  /** Waits until the tasks that are due have run, for this long at most. */
  void awaitTasks(long millis) throws InterruptedException {
    var ran = new CountDownLatch(1);
    if (executeAfter(0, ran::countDown)) {
      ran.await(millis, TimeUnit.MILLISECONDS);
    }
  }

  /** Runs a task for ever. It must not throw, because that would end it. */
  void executeEvery(Duration interval, Runnable task) {
    thread.scheduleWithFixedDelay(
        task, interval.toNanos(), interval.toNanos(), TimeUnit.NANOSECONDS);
  }

  @Override
  public void close() {
    thread.shutdownNow();
  }
}
