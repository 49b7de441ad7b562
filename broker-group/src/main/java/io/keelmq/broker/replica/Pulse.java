package io.keelmq.broker.replica;

import io.keelmq.server.Scheduler;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks often, on one thread for all replicas of a broker, whether one of them has work to do. An
 * idle replica therefore wakes up none of its own threads. Thread-safe.
 *
 * <p>A check must not block, because the other replicas wait for it. It passes the work to a thread
 * of its replica.
 */
public final class Pulse {

  static final long MILLIS = 50;

  private static final Logger LOG = LoggerFactory.getLogger(Pulse.class);

  private final Scheduler scheduler;

  /** Guarded by this, also while the checks run. */
  private final List<Runnable> checks = new ArrayList<>();

  /** Null while there are no checks. Guarded by this. */
  private ScheduledExecutorService thread;

  public Pulse(Scheduler scheduler) {
    this.scheduler = scheduler;
  }

  synchronized void add(Runnable check) {
    checks.add(check);
    if (thread == null) {
      thread = scheduler.timer("raft-pulse");
      thread.scheduleWithFixedDelay(this::beat, MILLIS, MILLIS, TimeUnit.MILLISECONDS);
    }
  }

  /** On return the check does not run, and will not be called again. */
  synchronized void remove(Runnable check) {
    checks.remove(check);
    if (checks.isEmpty() && thread != null) {
      thread.shutdown();
      thread = null;
    }
  }

  private synchronized void beat() {
    for (Runnable check : checks) {
      try {
        check.run();
      } catch (RuntimeException e) {
        // The next beat may succeed, and the checks of other replicas must go on.
        LOG.error("a check of a replica failed", e);
      }
    }
  }
}
