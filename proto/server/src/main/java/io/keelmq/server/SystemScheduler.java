package io.keelmq.server;

import io.grpc.Deadline;
import io.keelmq.common.Daemons;
import java.time.Duration;
import java.time.InstantSource;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Real threads. Their timers and the deadlines of calls run in real time, whatever the two clocks
 * show. Immutable.
 *
 * @param nanos the monotonic clock
 */
public record SystemScheduler(InstantSource wall, LongSupplier nanos) implements Scheduler {

  private static final long IDLE_SECONDS = 10;

  public SystemScheduler(InstantSource wall) {
    this(wall, System::nanoTime);
  }

  @Override
  public long nanoTime() {
    return nanos.getAsLong();
  }

  @Override
  public Deadline.Ticker ticker() {
    return Deadline.getSystemTicker();
  }

  @Override
  public ScheduledExecutorService timer(String name) {
    var timer = new ScheduledThreadPoolExecutor(1, Daemons.named(name));
    timer.setRemoveOnCancelPolicy(true);
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    return timer;
  }

  @Override
  public ExecutorService pool(String name, int threads, int queued) {
    var started = new AtomicInteger();
    var pool =
        new ThreadPoolExecutor(
            // A new core thread would run its first task before the queued ones.
            threads == 1 ? 0 : threads,
            threads,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingQueue<>(queued),
            task -> thread(threads == 1 ? name : name + "-" + started.incrementAndGet(), task));
    pool.allowCoreThreadTimeOut(true);
    return pool;
  }

  @Override
  public Thread thread(String name, Runnable task) {
    return Daemons.thread(task, name);
  }

  @Override
  public void sleep(Duration time) {
    long endNanos = System.nanoTime() + time.toNanos();
    while (endNanos - System.nanoTime() > 0 && !Thread.currentThread().isInterrupted()) {
      LockSupport.parkNanos(endNanos - System.nanoTime());
    }
  }

  @Override
  public void repeat(ScheduledExecutorService timer, Duration period, Runnable task) {
    Ticks.repeat(timer, period.toMillis(), task);
  }
}
