package io.keelmq.client.route;

import io.keelmq.common.Daemons;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The client's only thread. It owns routes, sessions and streams, and completes the futures of
 * applications. All its tasks are short. Thread-safe.
 */
public final class ClientLoop {

  private static final Logger LOG = LoggerFactory.getLogger(ClientLoop.class);

  private final ScheduledThreadPoolExecutor executor;
  private final LongSupplier nanos;
  private volatile Thread thread;

  ClientLoop(String name, LongSupplier nanos) {
    this.nanos = nanos;
    executor =
        new ScheduledThreadPoolExecutor(
            1,
            work -> {
              var made = Daemons.thread(work, name);
              thread = made;
              return made;
            },
            // Events of streams that end after close can be ignored.
            new ThreadPoolExecutor.DiscardPolicy());
    executor.setRemoveOnCancelPolicy(true);
    executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  public long nanoTime() {
    return nanos.getAsLong();
  }

  /** True on the loop's own thread, which must not block. */
  public boolean isCurrent() {
    return Thread.currentThread() == thread;
  }

  public void execute(Runnable work) {
    executor.execute(guarded(work));
  }

  public Future<?> schedule(Runnable work, long delayMillis) {
    return executor.schedule(guarded(work), delayMillis, TimeUnit.MILLISECONDS);
  }

  /** Runs the tasks that are already queued, and none after them. */
  void close() {
    executor.shutdown();
  }

  private static Runnable guarded(Runnable work) {
    return () -> {
      try {
        work.run();
      } catch (RuntimeException e) {
        LOG.error("client loop: a task failed; the others continue", e);
      }
    };
  }
}
