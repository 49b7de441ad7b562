package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.replica.membership.LeadershipView;
import io.keelmq.server.Scheduler;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Regularly asks Raft which leader it follows. The apply thread learns this only after it has
 * applied the earlier entries, or installed a snapshot. If that takes long, calls would be
 * forwarded to a leader that has died meanwhile. So Raft is asked often while the apply thread has
 * work, and once a second otherwise. This class never reports that this replica itself leads: it
 * leads only when it has applied all earlier entries.
 *
 * <p>It has its own thread, because Raft answers under a lock that it may hold while a vote is
 * written.
 */
public final class LeaderPoller {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderPoller.class);

  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
  private static final long IDLE_POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How long the apply thread may take to report the leader itself; it also knows the term. */
  static final long PATIENCE_MILLIS = 500;

  private final LeadershipView view;
  private final Supplier<PeerId> leaderOfRaft;
  private final Scheduler scheduler;
  private final ExecutorService thread;

  private PeerId seen = PeerId.emptyPeer();
  private long seenAtNanos;

  private volatile boolean polling;
  private volatile long polledAtNanos;

  /** Whether Raft follows another leader than the apply thread has reported. */
  private volatile boolean differs;

  /**
   * @param leaderOfRaft returns null while no leader is known
   */
  public LeaderPoller(
      String node, LeadershipView view, Supplier<PeerId> leaderOfRaft, Scheduler scheduler) {
    this.view = view;
    this.leaderOfRaft = leaderOfRaft;
    this.scheduler = scheduler;
    this.polledAtNanos = scheduler.nanoTime();
    this.thread = scheduler.pool("leader-poll-" + node, 1, 1);
  }

  /**
   * Asks Raft, on another thread, if it is time to. Call this at least every 100 ms, from one
   * thread; it never blocks.
   *
   * @param busy whether the apply thread has work, so that it may report a new leader late
   */
  public void check(boolean busy) {
    long pause = busy || differs ? POLL_NANOS : IDLE_POLL_NANOS;
    if (!polling && scheduler.nanoTime() - polledAtNanos >= pause) {
      polling = true;
      thread.execute(this::guarded);
    }
  }

  private void guarded() {
    try {
      polledAtNanos = scheduler.nanoTime();
      poll();
    } catch (RuntimeException e) {
      // The root of a thread: the next poll may succeed, and the apply thread reports in any case.
      LOG.debug("cannot ask Raft which leader it follows", e);
    } finally {
      polling = false;
    }
  }

  void poll() {
    // Read before Raft is asked: a later report of the apply thread is newer than the answer.
    long version = view.version();
    PeerId found = leaderOfRaft.get();
    long now = scheduler.nanoTime();
    if (found == null || !found.equals(seen)) {
      seen = found == null ? PeerId.emptyPeer() : found.copy();
      seenAtNanos = now;
    } else if (!found.isEmpty()
        && now - seenAtNanos >= TimeUnit.MILLISECONDS.toNanos(PATIENCE_MILLIS)) {
      view.heardOf(found, version);
    }
    differs = !seen.isEmpty() && !view.isLeader(seen);
  }

  public void stop() {
    thread.shutdownNow();
  }
}
