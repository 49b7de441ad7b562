package io.keelmq.broker.replica.membership;

import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.JoinReplicaRequest;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards reports and requests about members to the timer thread, which owns the classes that
 * handle them. Thread-safe.
 */
public final class MembershipInbox {

  private static final Logger LOG = LoggerFactory.getLogger(MembershipInbox.class);

  private final MembershipDriver membership;
  private final LevelDriver levels;
  private final Executor timer;

  public MembershipInbox(MembershipDriver membership, LevelDriver levels, Executor timer) {
    this.membership = membership;
    this.levels = levels;
    // A new group would otherwise need a second for each level.
    levels.onRaised(this::poll);
    this.timer = timer;
  }

  public CompletableFuture<ProposalOutcome> arrive(JoinReplicaRequest arrival) {
    return onTimer(done -> membership.arrive(arrival, done));
  }

  public CompletableFuture<ProposalOutcome> change(
      CommandOrigin origin, LogCommand change, boolean force) {
    return onTimer(done -> membership.change(origin, change, force, done));
  }

  public CompletableFuture<List<GroupReplica>> standings() {
    return onTimer(membership::standings);
  }

  /** See {@link io.keelmq.broker.ReplicaControl#heardLevels}. */
  public void heardLevels(String peer, LevelRange supported) {
    PeerId parsed = PeerId.parsePeer(peer);
    if (parsed != null) {
      later(() -> {
        levels.heard(parsed, supported);
        // Calls may be waiting for the level.
        levels.poll(membership.isChanging());
      });
    }
  }

  /** Called every second by the timer. */
  public void poll() {
    membership.poll();
    levels.poll(membership.isChanging());
  }

  public void membersChanged() {
    later(membership::step);
  }

  private <T> CompletableFuture<T> onTimer(Consumer<CompletableFuture<T>> task) {
    var done = new CompletableFuture<T>();
    try {
      timer.execute(() -> {
        try {
          task.accept(done);
        } catch (RuntimeException e) {
          LOG.error("a call about members failed", e);
          done.completeExceptionally(e);
        }
      });
    } catch (RejectedExecutionException e) {
      done.completeExceptionally(
          new Refused(Refused.Reason.NOT_LEADER, "this replica is shutting down"));
    }
    return done;
  }

  private void later(Runnable task) {
    try {
      timer.execute(task);
    } catch (RejectedExecutionException e) {
      LOG.debug("shutting down", e);
    }
  }
}
