package io.keelmq.broker.operate.peers;

import io.keelmq.common.HostPort;
import io.keelmq.edge.guard.MemberCalls;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Timing;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.DoubleSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports this replica to every name server: every second, and at once after a change. Each name
 * server has its own connection, so a name server that hangs or fails does not delay the reports to
 * the others. Nothing survives a crash, and nothing has to.
 *
 * <p>Thread-safe. The links are owned by the registry thread.
 */
public final class RegistryAgent implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(RegistryAgent.class);

  private static final long CLOSE_MILLIS = 1_000;

  private final Scheduler scheduler;
  private final Timing timing;
  private final ScheduledExecutorService registryThread;
  private final List<NameServerLink> links;
  private final AtomicBoolean changeNoted = new AtomicBoolean();
  private final AtomicBoolean closed = new AtomicBoolean();

  /**
   * @param nameServers may be empty: then nothing is reported
   * @param jitter returns 0 (inclusive) to 1 (exclusive); spreads the reconnects of many replicas
   * @param memberCalls authenticates reports to name servers as those of a member
   */
  public RegistryAgent(
      List<HostPort> nameServers,
      ReplicaFacts facts,
      DoubleSupplier jitter,
      MemberCalls memberCalls,
      Scheduler scheduler,
      Timing timing) {
    this.scheduler = scheduler;
    this.timing = timing;
    registryThread = scheduler.timer("registry");
    links =
        nameServers.stream()
            .map(address ->
                new NameServerLink(
                    address, facts, registryThread, jitter, memberCalls, scheduler, timing))
            .toList();
  }

  /**
   * Starts to connect and to report. Returns at once, whether or not a name server can be reached.
   */
  public void start() {
    registryThread.execute(() -> links.forEach(link -> guarded(link::open)));
    scheduler.repeat(
        registryThread, timing.round(), () -> links.forEach(link -> guarded(link::tick)));
  }

  /**
   * Reports a change of the facts at once. Any thread; never blocks. Calls that arrive before the
   * report is sent share it.
   */
  public void changed() {
    if (closed.get() || !changeNoted.compareAndSet(false, true)) {
      return;
    }
    try {
      registryThread.execute(() -> {
        // Before the facts are read: a later change triggers another report.
        changeNoted.set(false);
        links.forEach(link -> guarded(link::report));
      });
    } catch (RejectedExecutionException e) {
      log.debug("change not reported while closing", e);
    }
  }

  /** How many name servers replied to the last report; for metrics. */
  public int reachedNameServers() {
    return (int) links.stream().filter(NameServerLink::isReached).count();
  }

  /**
   * Ends the streams, so that the name servers remove this replica at once, and waits about a
   * second at most. Works without a start, and can be repeated.
   */
  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    registryThread.execute(() -> links.forEach(link -> guarded(link::close)));
    long deadlineNanos = scheduler.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CLOSE_MILLIS);
    try {
      for (NameServerLink link : links) {
        link.awaitClosed(deadlineNanos - scheduler.nanoTime());
      }
      registryThread.shutdown();
      registryThread.awaitTermination(CLOSE_MILLIS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      registryThread.shutdownNow();
      Thread.currentThread().interrupt();
    }
  }

  private static void guarded(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException e) {
      // A thread's root: the failure of one link must stop neither the ticks nor the other links.
      log.error("reporting to a name server failed, trying again with the next report", e);
    }
  }
}
