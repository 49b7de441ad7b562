package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.core.Scheduler;
import com.alipay.sofa.jraft.util.SPI;
import com.alipay.sofa.jraft.util.timer.RaftTimerFactory;
import com.alipay.sofa.jraft.util.timer.Timeout;
import com.alipay.sofa.jraft.util.timer.Timer;
import com.alipay.sofa.jraft.util.timer.TimerTask;
import io.keelmq.common.Daemons;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * JRaft's timers, for all groups of the process and for as long as it runs. JRaft finds this class
 * through its service file, so it is public.
 *
 * <p>Some tasks of a group block: they connect to a peer, write a vote, or wait for a lock that
 * such a task holds. JRaft's own timers have a fixed number of threads, so a few groups could delay
 * the elections and heartbeats of all others. Here another thread is added when all are busy.
 * JRaft's timers also end with the last node, even if the next one has just begun to use them, and
 * the one for read indexes wakes up every millisecond (DefaultRaftTimerFactory, seen in 1.4.1).
 */
@SPI(priority = 1)
public final class RaftTimers implements RaftTimerFactory {

  private static final Logger LOG = LoggerFactory.getLogger(RaftTimers.class);

  private static final int LEAST_THREADS = 4;

  /** A group has two tasks at most that block at the same time. */
  private static final int MOST_THREADS = 1_024;

  private static final Threads THREADS = new Threads();
  private static final Timer TIMER = new OfProcess();

  @Override
  public Timer getElectionTimer(boolean shared, String name) {
    return TIMER;
  }

  @Override
  public Timer getVoteTimer(boolean shared, String name) {
    return TIMER;
  }

  @Override
  public Timer getStepDownTimer(boolean shared, String name) {
    return TIMER;
  }

  @Override
  public Timer getSnapshotTimer(boolean shared, String name) {
    return TIMER;
  }

  @Override
  public Scheduler getRaftScheduler(boolean shared, int threads, String name) {
    return THREADS;
  }

  @Override
  public Timer createTimer(String name) {
    return TIMER;
  }

  @Override
  public Scheduler createScheduler(int threads, String name) {
    return THREADS;
  }

  /** Runs a task after exactly this time, whichever thread asks. */
  static ScheduledFuture<?> after(long nanos, Runnable task) {
    return THREADS.after(nanos, task);
  }

  /** Always has a free thread, up to {@link #MOST_THREADS}. */
  private static final class Threads extends ScheduledThreadPoolExecutor implements Scheduler {
    private static final AtomicInteger STARTED = new AtomicInteger();

    private final AtomicInteger busy = new AtomicInteger();

    Threads() {
      super(
          LEAST_THREADS,
          task -> Daemons.thread(task, "raft-timeouts-" + STARTED.incrementAndGet()));
      setRemoveOnCancelPolicy(true);
    }

    @Override
    public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
      Optional<HeartbeatPace> pace = HeartbeatPace.ofThisThread();
      long nanos = unit.toNanos(delay);
      return pace.isPresent() ? pace.get().schedule(task, nanos) : after(nanos, task);
    }

    ScheduledFuture<?> after(long nanos, Runnable task) {
      return super.schedule(task, nanos, TimeUnit.NANOSECONDS);
    }

    @Override
    protected void beforeExecute(Thread thread, Runnable task) {
      if (busy.incrementAndGet() >= getCorePoolSize()) {
        grow();
      }
    }

    private synchronized void grow() {
      int threads = getCorePoolSize();
      if (busy.get() >= threads && threads < MOST_THREADS) {
        setCorePoolSize(threads + 1);
        prestartCoreThread();
      }
    }

    @Override
    protected void afterExecute(Runnable task, Throwable failure) {
      busy.decrementAndGet();
    }

    /** A node ends; others use the threads. Its own tasks do nothing after its end. */
    @Override
    public void shutdown() {
      // The threads are daemons.
    }
  }

  private static final class OfProcess implements Timer {
    @Override
    public Timeout newTimeout(TimerTask task, long delay, TimeUnit unit) {
      var pending = new Pending(task);
      pending.future = after(unit.toNanos(delay), pending);
      return pending;
    }

    /** See {@link Threads#shutdown}. JRaft has cancelled the node's own tasks. */
    @Override
    public Set<Timeout> stop() {
      return Set.of();
    }
  }

  private static final class Pending implements Timeout, Runnable {
    private final TimerTask task;
    private volatile ScheduledFuture<?> future;

    Pending(TimerTask task) {
      this.task = task;
    }

    @Override
    public void run() {
      try {
        task.run(this);
      } catch (Exception e) {
        // The root of a thread. JRaft's own tasks catch everything.
        LOG.error("a timer of JRaft failed", e);
      }
    }

    @Override
    public Timer timer() {
      return TIMER;
    }

    @Override
    public TimerTask task() {
      return task;
    }

    @Override
    public boolean isExpired() {
      return future != null && future.isDone() && !future.isCancelled();
    }

    @Override
    public boolean isCancelled() {
      return future != null && future.isCancelled();
    }

    @Override
    public boolean cancel() {
      return future != null && future.cancel(false);
    }
  }
}
