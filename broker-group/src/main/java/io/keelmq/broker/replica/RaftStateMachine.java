package io.keelmq.broker.replica;

import com.alipay.sofa.jraft.Closure;
import com.alipay.sofa.jraft.Iterator;
import com.alipay.sofa.jraft.StateMachine;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.conf.Configuration;
import com.alipay.sofa.jraft.entity.LeaderChangeContext;
import com.alipay.sofa.jraft.error.RaftException;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotWriter;
import io.keelmq.broker.replica.jraft.WaitingReaders;
import io.keelmq.broker.replica.membership.LeadershipView;
import io.keelmq.broker.replica.replication.ApplyLoop;
import io.keelmq.broker.replica.replication.Proposer;
import io.keelmq.broker.replica.replication.ReadPoints;
import io.keelmq.broker.replica.snapshot.Snapshots;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The callbacks of JRaft's apply thread: entries go to the {@link ApplyLoop}, leadership changes to
 * the {@link LeadershipView} and the {@link Proposer}, errors to the handler that ends the process.
 */
final class RaftStateMachine implements StateMachine {

  private static final Logger LOG = LoggerFactory.getLogger(RaftStateMachine.class);

  /**
   * A follower without readers applies the entries of this time together, which costs little more
   * than one.
   */
  private static final long FOLLOWER_PAUSE_MILLIS = 10;

  private final WaitingReaders readers;
  private final Runnable onCommit;
  private final String name;
  private final ApplyLoop applyLoop;
  private final Snapshots snapshots;
  private final LeadershipView leadership;
  private final Proposer proposer;
  private final Runnable onLead;
  private final ReadPoints reads;
  private final Consumer<Throwable> onFatal;

  /** Whether the apply thread has its name. Owned by that thread. */
  private boolean named;

  /**
   * @param name of the replica, for JRaft's thread
   * @param onCommit runs before committed entries are applied; must not block
   */
  RaftStateMachine(
      String name,
      ApplyLoop applyLoop,
      Snapshots snapshots,
      LeadershipView leadership,
      Proposer proposer,
      Runnable onLead,
      ReadPoints reads,
      WaitingReaders readers,
      Runnable onCommit,
      Consumer<Throwable> onFatal) {
    this.name = name;
    this.applyLoop = applyLoop;
    this.snapshots = snapshots;
    this.leadership = leadership;
    this.proposer = proposer;
    this.onLead = onLead;
    this.reads = reads;
    this.readers = readers;
    this.onCommit = onCommit;
    this.onFatal = onFatal;
  }

  /** JRaft gives the apply threads of all groups the same name. */
  private void nameThread() {
    if (!named) {
      Thread.currentThread().setName("raft-apply-" + name);
      named = true;
    }
  }

  @Override
  public void onApply(Iterator entries) {
    nameThread();
    try {
      onCommit.run();
      applyLoop.apply(entries);
    } catch (RuntimeException | Error e) {
      // JRaft would stop too, but would not report the cause.
      onFatal.accept(e);
      throw e;
    }
    if (!leadership.current().isLeader() && !readers.exist()) {
      reads.pauseUnlessAsked(FOLLOWER_PAUSE_MILLIS);
    }
  }

  /**
   * JRaft calls this when the configuration entry of this replica's own term is applied, so all
   * entries of earlier leaders are applied as well. After a failed leadership transfer JRaft calls
   * it again in the same term.
   */
  @Override
  public void onLeaderStart(long term) {
    nameThread();
    LOG.info("leading, term={}", term);
    onLead.run();
    proposer.lead(term);
    leadership.leads(term);
  }

  @Override
  public void onLeaderStop(Status status) {
    LOG.info("no longer leading, status={}", status);
    proposer.follow();
    leadership.noLongerItself();
  }

  @Override
  public void onStartFollowing(LeaderChangeContext context) {
    nameThread();
    LOG.info("following, leader={} term={}", context.getLeaderId(), context.getTerm());
    leadership.follows(context.getLeaderId(), context.getTerm());
  }

  @Override
  public void onStopFollowing(LeaderChangeContext context) {
    LOG.info(
        "no longer following, leader={} status={}", context.getLeaderId(), context.getStatus());
    leadership.noLonger(context.getLeaderId());
  }

  /** JRaft's node is in its error state. Only a restart of the process helps. */
  @Override
  public void onError(RaftException e) {
    proposer.follow();
    leadership.noLeader();
    onFatal.accept(e);
  }

  /** JRaft reports only changes of voters, when the first half of a change is committed. */
  @Override
  public void onConfigurationCommitted(Configuration members) {
    nameThread();
    LOG.info("members={}", members);
    leadership.configured(members.getPeers());
  }

  @Override
  public void onShutdown() {
    proposer.follow();
  }

  @Override
  public void onSnapshotSave(SnapshotWriter writer, Closure done) {
    snapshots.save(writer, done);
  }

  @Override
  public boolean onSnapshotLoad(SnapshotReader reader) {
    nameThread();
    boolean loaded = snapshots.load(reader);
    if (!loaded) {
      // JRaft's node cannot continue, and does not report the reason.
      snapshots.loadFailure().ifPresent(onFatal);
    }
    return loaded;
  }
}
