package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.util.Utils;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.replica.membership.Roster;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts an election as soon as the leader's connection closes, which it does when the leader's
 * process dies. A leader that hangs, or whose machine dies, is found shortly after the election
 * timeout: JRaft's own timer looks only once in each timeout, and can take two.
 *
 * <p>This only ends the follower's timeout early. A false alarm does no harm: JRaft asks for
 * pre-votes first, and replicas that still hear the leader refuse them. Reads do not rely on a
 * leader's lease. The followers stand one after the other, so that they do not split the vote. They
 * also stand instead of a candidate over which they have {@link Seniority}.
 *
 * <p>JRaft has no call for this, so two private members of its node are used (NodeImpl, seen in
 * 1.4.1). Thread-safe.
 */
public final class EarlyElection {

  private static final Logger LOG = LoggerFactory.getLogger(EarlyElection.class);

  /** The other followers must have noticed the loss too, or they refuse the pre-vote. */
  private static final long FIRST_SLOT_MILLIS = 10;

  /** Usually enough for a pre-vote. */
  private static final long SLOT_MILLIS = 80;

  /** Turns of each follower. After them, JRaft's own timer continues. */
  private static final int ROUNDS = 3;

  private final Supplier<Optional<Node>> node;
  private final Roster roster;
  private final Seniority seniority;
  private final BooleanSupplier isFit;

  /** Owned by the caller of {@link #silent}. */
  private boolean stoodInThisSilence;

  /**
   * @param node empty until it runs
   * @param isFit whether this replica may stand, and could serve at once
   */
  public EarlyElection(
      Supplier<Optional<Node>> node, Roster roster, Seniority seniority, BooleanSupplier isFit) {
    this.node = node;
    this.roster = roster;
    this.seniority = seniority;
    this.isFit = isFit;
  }

  /**
   * Call this after the last request of a closed connection was handled.
   *
   * @param peer the sender of its entries and heartbeats
   */
  public void disconnected(String peer) {
    node.get()
        .filter(follower -> peer.equals(String.valueOf(follower.getLeaderId())))
        .ifPresent(follower -> begin(follower, peer));
  }

  /**
   * Call this often, from one thread. It does not block.
   *
   * @param millis since a leader was last heard
   */
  public void silent(long millis) {
    Optional<Node> running = node.get();
    // The margin lets the timeouts of the other followers end too.
    boolean isOver =
        running.isPresent()
            && millis > running.get().getOptions().getElectionTimeoutMs() * 13L / 10;
    if (isOver && !stoodInThisSilence) {
      var _ = RaftTimers.after(0, () -> stand(running.get()));
    }
    stoodInThisSilence = isOver;
  }

  /**
   * Stands for election if this replica has precedence over a candidate.
   *
   * @param preVote JRaft has granted it, so this replica has no leader either
   * @return whether the candidate must not get the pre-vote
   */
  public boolean standsInsteadOf(RequestVoteRequest preVote) {
    Optional<Node> senior = node.get().filter(running -> precedes(running, preVote));
    senior.ifPresent(running -> standInTurns(running, preVote.getServerId()));
    return senior.isPresent();
  }

  private boolean precedes(Node running, RequestVoteRequest preVote) {
    // A candidate cannot stand again before its vote has timed out.
    return running.getNodeState() == State.STATE_FOLLOWER
        && isFit.getAsBoolean()
        && seniority.claimsPrecedence(
            preVote,
            JRaftInternals.log(running).getLastLogId(false),
            running.getOptions().getElectionTimeoutMs());
  }

  private void begin(Node follower, String leader) {
    if (voters().contains(idOf(follower))) {
      LOG.info("the connection of the leader closed, peer={}", leader);
      JRaftInternals.setLeaderHeardAt(
          follower, Utils.monotonicMs() - follower.getOptions().getElectionTimeoutMs());
      standInTurns(follower, leader);
    }
  }

  /**
   * @param skipped the voter that gets no turn
   */
  private void standInTurns(Node follower, String skipped) {
    List<String> candidates = voters().stream().filter(voter -> !voter.equals(skipped)).toList();
    int position = candidates.indexOf(idOf(follower));
    if (position < 0) {
      return;
    }
    // The groups of a dead broker should not all choose the same successor.
    int firstSlot = Math.floorMod(position + follower.getGroupId().hashCode(), candidates.size());
    for (int round = 0; round < ROUNDS; round++) {
      long millis =
          FIRST_SLOT_MILLIS + SLOT_MILLIS * (firstSlot + (long) round * candidates.size());
      var _ = RaftTimers.after(TimeUnit.MILLISECONDS.toNanos(millis), () -> stand(follower));
    }
  }

  /** In the same order on all replicas. */
  private List<String> voters() {
    return roster.voters().stream()
        .map(voter -> ReplicaIdentity.peerId(voter).toString())
        .sorted()
        .toList();
  }

  private static String idOf(Node node) {
    return node.getNodeId().getPeerId().toString();
  }

  /** JRaft does nothing if the node has heard a leader or has voted meanwhile, or has stopped. */
  private static void stand(Node follower) {
    try {
      JRaftInternals.handleElectionTimeout(follower);
    } catch (IllegalStateException e) {
      LOG.warn("the election waits for its timeout", e);
    }
  }
}
