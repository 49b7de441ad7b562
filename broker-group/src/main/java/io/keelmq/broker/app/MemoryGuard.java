package io.keelmq.broker.app;

import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.memory.MemoryWatch;
import io.keelmq.server.Scheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the memory of this process while a replica is open, and ends the process when memory has
 * run out. The process cannot keep any guarantee then, and the group continues without it.
 */
final class MemoryGuard implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(MemoryGuard.class);

  /** The same as that of -XX:+ExitOnOutOfMemoryError. */
  static final int EXIT_CODE = 3;

  private static final JvmMemory JVM = new JvmMemory();

  /** The file of the open replica, for errors on any thread; null while no replica is open. */
  private static volatile LastExit open;

  private final LastExit lastExit;
  private final MemoryWatch watch;
  private final Scheduler scheduler;
  private final ScheduledExecutorService thread;

  /** The current content of {@link #lastExit}. Owned by the thread. */
  private String written = "";

  /**
   * @param dataFolder of an open replica
   */
  MemoryGuard(MemoryBudget budget, Path dataFolder, Scheduler scheduler) {
    this.lastExit = new LastExit(dataFolder);
    this.scheduler = scheduler;
    this.thread = scheduler.timer("memory-watch");
    this.watch = new MemoryWatch(budget, JVM, MemoryGuard::end);
    if (!lastExit.before().isEmpty()) {
      LOG.warn("{}", lastExit());
      lastExit.write("");
    }
  }

  /** Ends the process after an OutOfMemoryError that no code caught, on any thread. */
  static void endOnUncaughtError() {
    Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
      for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
        if (cause instanceof OutOfMemoryError) {
          end("thread %s: %s".formatted(thread.getName(), cause));
        }
      }
      LOG.error("thread {} ended", thread.getName(), failure);
    });
  }

  void start() {
    open = lastExit;
    thread.scheduleAtFixedRate(this::poll, 0, MemoryWatch.INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
  }

  private void poll() {
    try {
      watch.poll(TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime()));
    } catch (OutOfMemoryError e) {
      // The executor would swallow the error and stop the checks.
      end(e.toString());
    }
    String reason = watch.sign().orElse("");
    if (reason.isEmpty() != written.isEmpty()) {
      lastExit.write(reason);
      written = reason;
    }
  }

  private static void end(String reason) {
    try {
      // The file comes first, because logging needs memory.
      LastExit file = open;
      if (file != null) {
        file.write(reason);
      }
      LOG.error("out of memory, this process ends: {}", reason);
    } finally {
      // No orderly shutdown: its steps need memory, and may wait for the part that failed.
      Runtime.getRuntime().halt(EXIT_CODE);
    }
  }

  /** Why memory is short; empty while it is not. */
  String shortage() {
    return watch.shortage().orElse("");
  }

  /** For operators: why memory was short when the previous process ended; empty if it was not. */
  String lastExit() {
    return lastExit.before().isEmpty()
        ? ""
        : "memory was short when the last process ended: " + lastExit.before();
  }

  @Override
  public void close() throws IOException {
    thread.shutdownNow();
    open = null;
    lastExit.close();
  }
}
