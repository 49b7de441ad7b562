package io.keelmq.broker;

import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Changes the members of a group. Thread-safe. No call blocks except {@link #take}, which waits for
 * the disk.
 */
public interface Membership {

  /**
   * What a replica reports to the leader of its group.
   *
   * @param clusterId empty if the replica does not know it
   * @param self the replica with its current incarnation. 0: its folder is empty, and the caller
   *     that forwards this report fills in the client address
   * @param durableIndex the log is on disk up to this entry, and the folder records that the
   *     replica must never run without it; 0: not yet
   * @param startedAsLearner true if the replica had no vote when its process started
   * @param version the version that the replica runs
   */
  record Arrival(
      String clusterId,
      String brokerGroup,
      Member self,
      long bootId,
      long durableIndex,
      boolean startedAsLearner,
      ReplicaVersion version) {

    public int incarnation() {
      return self.incarnation();
    }
  }

  /**
   * The leader's reply to an {@link Arrival}.
   *
   * @param plan the current group, which includes the reporting replica with {@code incarnation}
   * @param appliedIndex of the leader; 0 if it does not tell
   * @param level the feature level of the group; 0 if the leader does not tell
   */
  record Place(Plan plan, int incarnation, long appliedIndex, int level) {}

  /** The membership phase of a node. */
  enum Phase {
    VOTER,
    ANNOUNCED,
    JOINING,
    CATCHING_UP,
    LEAVING
  }

  /** One node of the group as the leader knows it; see {@code GroupReplica} in admin.proto. */
  record Standing(
      Member member,
      Phase phase,
      int joiningIncarnation,
      boolean alive,
      long durableIndex,
      boolean staysLearner) {}

  // Calls to the leader.

  /**
   * Reports the status of a replica. If the outcome is {@code Applied}, {@link #place} returns the
   * reply. Fails with {@link Refused} if the replica is not a member, or if its previous
   * incarnation still responds.
   */
  CompletableFuture<ProposalOutcome> arrive(Arrival arrival);

  /**
   * The reply to an arrival that was applied.
   *
   * @throws Refused if a later arrival of the same node has replaced it
   */
  Place place(Arrival arrival) throws Refused;

  /**
   * Announces, promotes, demotes or retires a node. Fails with {@link Refused} if the group cannot
   * be changed in this way at the moment.
   *
   * @param change one of these four commands
   * @param force retire the node even if the remaining replicas are not a majority
   */
  CompletableFuture<ProposalOutcome> change(CommandOrigin origin, LogCommand change, boolean force);

  /** All nodes by name. Fails with {@link Refused} if this replica is not the leader. */
  CompletableFuture<List<Standing>> standings();

  // Calls to a replica about itself.

  /** What this replica has to report to its leader; empty: nothing. */
  Optional<Arrival> arrival();

  /**
   * Applies the leader's reply. An empty replica becomes a learner of the group. A replica whose
   * incarnation was replaced stops, and starts again with its process. Blocks on disk.
   */
  void take(Place place) throws Refused;

  /** Records why an arrival had no effect, to be shown in the replica's status. */
  void notTaken(String why);
}
