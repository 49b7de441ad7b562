package io.keelmq.broker.replica;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.Status;
import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.replica.jraft.Followers;
import io.keelmq.broker.replica.jraft.LeaderPoller;
import io.keelmq.broker.replica.membership.LeadershipView;
import io.keelmq.broker.replica.membership.LevelDriver;
import io.keelmq.broker.replica.membership.MembershipDriver;
import io.keelmq.broker.replica.membership.MembershipInbox;
import io.keelmq.broker.replica.membership.Roster;
import io.keelmq.broker.replica.membership.TransferTargets;
import io.keelmq.broker.replica.membership.Transfers;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * What a running replica knows about its group: the members, the leader, and which replica can lead
 * next. Also connects the parts that change the members or the leader.
 */
final class BrokerGroupView {

  private final RaftReplicaOptions options;
  private final ReplicaIdentity identity;
  private final ReplicaParts parts;
  private final Supplier<Node> node;
  final Roster roster;
  final LeadershipView leadership;
  final LeaderPoller poller;
  final TransferTargets successors;

  /** Whether JRaft starts this replica as a learner, without an election timer. */
  final boolean startsAsLearner;

  /**
   * @param node throws {@link IllegalStateException} while there is no node
   * @param onLeader called after each change of the leadership
   */
  BrokerGroupView(
      RaftReplicaOptions options,
      ReplicaFolder folder,
      ReplicaParts parts,
      Supplier<Node> node,
      Runnable onLeader) {
    this.options = options;
    this.identity = folder.identity().orElseThrow();
    this.parts = parts;
    this.node = node;
    this.roster = new Roster(identity, parts.view());
    boolean votes =
        folder
            .members()
            .last()
            .map(last -> last.voters().contains(identity.peerId()))
            .orElse(!identity.wasGiven());
    // JRaft does not treat a node with an empty configuration as a learner.
    this.startsAsLearner = !votes && folder.members().last().isPresent();
    this.leadership = new LeadershipView(identity.peerId(), roster, votes, onLeader);
    this.poller =
        new LeaderPoller(
            options.name(), leadership, () -> node.get().getLeaderId(), options.scheduler());
    this.successors =
        new TransferTargets(() -> Followers.candidates(node.get()), node, roster, options.nanos());
  }

  /** Transfers of the leadership that an operator or a shutdown requests. */
  Transfers transfers(NodeView view) {
    var raft =
        new Transfers.Raft() {
          @Override
          public long committedIndex() {
            return view.committedIndex();
          }

          @Override
          public boolean hasApplied(PeerId follower, long index) {
            return successors.hasApplied(follower, index);
          }

          @Override
          public Status attempt(Optional<PeerId> target) {
            return successors.transferLeadership(target);
          }
        };
    return new Transfers(
        raft,
        leadership::current,
        identity.node(),
        options.nanos(),
        options.timing().electionTimeout());
  }

  /**
   * Changes of the members and of the feature level.
   *
   * @param later runs a task on the replica's timer, unless the replica is closing
   */
  MembershipInbox changes(
      Consumer<Proposal> proposer,
      LongSupplier committedIndex,
      Supplier<CompletableFuture<?>> freshSnapshot,
      Executor later) {
    var levels =
        new LevelDriver(
            options.version(),
            identity.peerId(),
            node,
            parts.view(),
            leadership::current,
            proposer,
            later,
            options.nanos());
    var membership =
        new MembershipDriver(
            identity,
            node,
            parts.view(),
            roster,
            successors,
            leadership::current,
            proposer,
            committedIndex,
            freshSnapshot,
            levels,
            later,
            options.timing(),
            options.nanos());
    return new MembershipInbox(membership, levels, parts.timer());
  }
}
