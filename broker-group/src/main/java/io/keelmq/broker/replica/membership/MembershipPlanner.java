package io.keelmq.broker.replica.membership;

import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.util.Endpoint;
import io.keelmq.broker.state.machine.Members.MemberRecord;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.common.HostPort;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.ReplicaLeft;
import io.keelmq.v1.log.ReplicaVotes;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides the next step from the wanted members, which are in the state's rows, and Raft's
 * configuration. It keeps no state: every leader decides the same, so a new leader completes a
 * change that the previous one began. Stateless.
 *
 * <p>A joining replica is first a learner, until it has stored what was committed a while ago. Then
 * it is removed as a learner, because Raft cannot turn a learner into a voter in one change. Then
 * it becomes a voter and replaces its former incarnation, in one change. Last, the rows are
 * updated.
 *
 * <p>A demoted voter takes the steps of one that is removed, and then joins again as a learner.
 */
final class MembershipPlanner {

  /**
   * Raft's configuration at the leader.
   *
   * @param answering the peers that have answered for a while. This differs from the peers that
   *     JRaft considers alive: JRaft briefly includes a peer whenever it contacts it again, for
   *     example when a new incarnation has opened the port of the previous one
   */
  record RaftGroup(
      PeerId leader, List<PeerId> peers, List<PeerId> learners, List<PeerId> answering) {
    RaftGroup {
      peers = List.copyOf(peers);
      learners = List.copyOf(learners);
      answering = List.copyOf(answering);
    }
  }

  /** The recent report of a replica, with its incarnation. */
  record Heard(int incarnation, boolean caughtUp) {}

  /** The next action. */
  sealed interface Step {
    record AddLearner(PeerId learner) implements Step {}

    record RemoveLearner(PeerId learner) implements Step {}

    record ChangePeers(List<PeerId> peers) implements Step {
      public ChangePeers {
        peers = List.copyOf(peers);
      }
    }

    /** Updates the rows to match Raft's configuration. */
    record Propose(LogCommand command) implements Step {
      /** One line, for the log. */
      @Override
      public String toString() {
        return "Propose[" + Commands.describe(command) + "]";
      }
    }

    /** The leader itself must leave, so it transfers leadership first. */
    record TransferLeadership() implements Step {}
  }

  private MembershipPlanner() {}

  /** The next step; empty if nothing is to be done, or a replica has to make progress first. */
  static Optional<Step> next(
      List<MemberRecord> memberRecords, RaftGroup raft, Map<String, Heard> heard) {
    for (MemberRecord memberRecord : memberRecords) {
      Optional<Step> step =
          memberRecord.leaving() || memberRecord.demoted()
              ? leave(memberRecord, raft)
              : memberRecord.joining() == 0
                  ? strayLearner(memberRecord, raft)
                  : join(memberRecord, raft, Optional.ofNullable(heard.get(memberRecord.node())));
      if (step.isPresent()) {
        return step;
      }
    }
    return Optional.empty();
  }

  private static Optional<Step> leave(MemberRecord memberRecord, RaftGroup raft) {
    Endpoint address = endpoint(memberRecord);
    for (PeerId learner : raft.learners()) {
      if (learner.getEndpoint().equals(address)) {
        return Optional.of(new Step.RemoveLearner(learner));
      }
    }
    if (raft.peers().stream().noneMatch(peer -> peer.getEndpoint().equals(address))) {
      return Optional.of(
          new Step.Propose(Commands.of(ReplicaLeft.newBuilder().setNode(memberRecord.node()))));
    }
    List<PeerId> left =
        raft.peers().stream().filter(peer -> !peer.getEndpoint().equals(address)).toList();
    if (left.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        raft.leader().getEndpoint().equals(address)
            ? new Step.TransferLeadership()
            : new Step.ChangePeers(left));
  }

  private static Optional<Step> join(
      MemberRecord memberRecord, RaftGroup raft, Optional<Heard> heard) {
    PeerId joining = peer(memberRecord, memberRecord.joining());
    if (raft.peers().contains(joining)) {
      return Optional.of(
          new Step.Propose(
              Commands.of(
                  ReplicaVotes.newBuilder()
                      .setNode(memberRecord.node())
                      .setIncarnation(memberRecord.joining()))));
    }
    Optional<Step> stray = strayLearner(memberRecord, raft);
    if (stray.isPresent()) {
      return stray;
    }
    boolean isLearner = raft.learners().contains(joining);
    if (heard.filter(announced -> announced.incarnation() == memberRecord.joining()).isEmpty()) {
      return cancelled(memberRecord, raft, joining, isLearner);
    }
    if (!heard.get().caughtUp() || memberRecord.staysLearner()) {
      return isLearner ? Optional.empty() : Optional.of(new Step.AddLearner(joining));
    }
    if (isLearner) {
      return Optional.of(new Step.RemoveLearner(joining));
    }
    var peers = new ArrayList<PeerId>();
    Endpoint address = endpoint(memberRecord);
    raft.peers().stream().filter(peer -> !peer.getEndpoint().equals(address)).forEach(peers::add);
    peers.add(joining);
    return Optional.of(new Step.ChangePeers(peers));
  }

  /**
   * The node's former incarnation, which is a voter, answers again, so its replacement is
   * cancelled.
   */
  private static Optional<Step> cancelled(
      MemberRecord memberRecord, RaftGroup raft, PeerId joining, boolean isLearner) {
    if (memberRecord.voting() == 0
        || !raft.answering().contains(peer(memberRecord, memberRecord.voting()))) {
      return Optional.empty();
    }
    return Optional.of(
        isLearner
            ? new Step.RemoveLearner(joining)
            : new Step.Propose(
                Commands.of(
                    ReplicaLeft.newBuilder()
                        .setNode(memberRecord.node())
                        .setIncarnation(memberRecord.joining()))));
  }

  /** An incarnation that joined as a learner and was replaced before it became a voter. */
  private static Optional<Step> strayLearner(MemberRecord memberRecord, RaftGroup raft) {
    Endpoint address = endpoint(memberRecord);
    return raft.learners().stream()
        .filter(learner -> learner.getEndpoint().equals(address))
        .filter(learner -> learner.getIdx() != memberRecord.joining())
        .findFirst()
        .map(Step.RemoveLearner::new);
  }

  static PeerId peer(MemberRecord memberRecord, int incarnation) {
    var address = HostPort.parse(memberRecord.raftAddress());
    return new PeerId(address.host(), address.port(), incarnation);
  }

  private static Endpoint endpoint(MemberRecord memberRecord) {
    return peer(memberRecord, 0).getEndpoint();
  }
}
