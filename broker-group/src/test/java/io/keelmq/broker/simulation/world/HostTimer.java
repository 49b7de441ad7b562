package io.keelmq.broker.simulation.world;

import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.Callable;
import java.util.concurrent.Delayed;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;

/** The timer of a host, in virtual time. It has only what the serving code of a broker uses. */
final class HostTimer extends AbstractExecutorService implements ScheduledExecutorService {

  private final Host host;
  private final Executor soon;

  HostTimer(Host host, Executor soon) {
    this.soon = soon;
    this.host = host;
  }

  @Override
  public void execute(Runnable task) {
    soon.execute(task);
  }

  @Override
  public ScheduledFuture<?> schedule(Runnable task, long delay, TimeUnit unit) {
    return schedule(Executors.callable(task), delay, unit);
  }

  @Override
  public <V> ScheduledFuture<V> schedule(Callable<V> task, long delay, TimeUnit unit) {
    var scheduled = new Scheduled<>(task, host.world().nowNanos() + unit.toNanos(delay));
    host.after(unit.toNanos(delay), scheduled);
    return scheduled;
  }

  @Override
  public ScheduledFuture<?> scheduleAtFixedRate(
      Runnable task, long first, long period, TimeUnit unit) {
    throw new UnsupportedOperationException("periodic tasks");
  }

  @Override
  public ScheduledFuture<?> scheduleWithFixedDelay(
      Runnable task, long first, long delay, TimeUnit unit) {
    throw new UnsupportedOperationException("periodic tasks");
  }

  @Override
  public void shutdown() {
    // The timer ends with its host.
  }

  @Override
  public List<Runnable> shutdownNow() {
    return List.of();
  }

  @Override
  public boolean isShutdown() {
    return !host.isAlive();
  }

  @Override
  public boolean isTerminated() {
    return !host.isAlive();
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    throw new UnsupportedOperationException("the only thread cannot wait");
  }

  private final class Scheduled<V> extends FutureTask<V> implements ScheduledFuture<V> {

    private final long dueNanos;

    Scheduled(Callable<V> task, long dueNanos) {
      super(task);
      this.dueNanos = dueNanos;
      host.countTimers(1);
    }

    @Override
    protected void done() {
      host.countTimers(-1);
    }

    /** Ends the run. A real timer would hide the failure in its future. */
    @Override
    protected void setException(Throwable failure) {
      throw new IllegalStateException("a task of the timer failed", failure);
    }

    @Override
    public long getDelay(TimeUnit unit) {
      return unit.convert(dueNanos - host.world().nowNanos(), TimeUnit.NANOSECONDS);
    }

    @Override
    public int compareTo(Delayed other) {
      return Long.compare(getDelay(TimeUnit.NANOSECONDS), other.getDelay(TimeUnit.NANOSECONDS));
    }
  }
}
