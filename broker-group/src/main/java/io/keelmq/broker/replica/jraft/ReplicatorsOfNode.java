package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.core.BallotBox;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.core.Replicator;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.rpc.RpcResponseClosureAdapter;
import com.alipay.sofa.jraft.storage.LogManager;
import com.alipay.sofa.jraft.util.ThreadId;
import com.alipay.sofa.jraft.util.ThreadPoolsFactory;
import java.util.concurrent.locks.Lock;

/** What {@link FollowerSends} needs of JRaft. No call takes the node's lock. Thread-safe. */
final class ReplicatorsOfNode implements FollowerSends.Raft {

  private final String groupId;
  private final LogManager log;
  private final ReplicatorGroup group;
  private final BallotBox ballots;

  ReplicatorsOfNode(NodeImpl node, LogManager log, ReplicatorGroup group) {
    this.groupId = node.getGroupId();
    this.log = log;
    this.group = group;
    this.ballots = JRaftInternals.ballots(node);
  }

  @Override
  public long lastIndex() {
    return log.getLastLogIndex();
  }

  @Override
  public long committedIndex() {
    return ballots.getLastCommittedIndex();
  }

  @Override
  @SuppressWarnings("ReferenceEquality")
  public boolean isReplicatorOf(PeerId follower, Object replicator) {
    return group.getReplicator(follower) == replicator;
  }

  @Override
  public long confirmedIndex(PeerId follower) {
    ThreadId replicator = group.getReplicator(follower);
    return replicator == null ? -1 : Replicator.getNextIndexUnsafe(replicator) - 1;
  }

  @Override
  public boolean runsOnThisThread(Object replicator) {
    return JRaftInternals.lock((ThreadId) replicator).isHeldByCurrentThread();
  }

  /** The owner of the replicator's lock may wait for the disk, or for the apply thread. */
  @Override
  public void sendHeartbeat(PeerId follower) {
    ThreadId replicator = group.getReplicator(follower);
    if (replicator == null) {
      return;
    }
    Lock lock = JRaftInternals.lock(replicator);
    if (lock.tryLock()) {
      try {
        beat(replicator);
      } finally {
        lock.unlock();
      }
    } else {
      execute(() -> beat(replicator));
    }
  }

  private static void beat(ThreadId replicator) {
    Replicator.sendHeartbeat(
        replicator,
        new RpcResponseClosureAdapter<>() {
          @Override
          public void run(Status status) {
            // JRaft's own heartbeats find failures and higher terms.
          }
        });
  }

  @Override
  public void execute(Runnable task) {
    var _ = ThreadPoolsFactory.runInThread(groupId, task);
  }

  @Override
  public void schedule(Runnable task, long nanos) {
    var _ = RaftTimers.after(nanos, task);
  }
}
