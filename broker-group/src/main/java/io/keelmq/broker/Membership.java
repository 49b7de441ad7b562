package io.keelmq.broker;

import io.keelmq.broker.ReplicaControl.Refused;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.JoinReplicaRequest;
import io.keelmq.v1.JoinReplicaResponse;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Changes the members of a group. A replica reports to its leader with a {@link
 * JoinReplicaRequest}, its arrival, and the response gives it a place in the group. Thread-safe. No
 * call blocks except {@link #take}, which waits for the disk.
 */
public interface Membership {

  // Calls to the leader.

  /**
   * Reports the status of a replica. If the outcome is {@code Applied}, {@link #place} returns the
   * reply. Fails with {@link Refused} if the replica is not a member, or if its previous
   * incarnation still responds.
   */
  CompletableFuture<ProposalOutcome> arrive(JoinReplicaRequest arrival);

  /**
   * The reply to an arrival that was applied.
   *
   * @throws Refused if a later arrival of the same node has replaced it
   */
  JoinReplicaResponse place(JoinReplicaRequest arrival) throws Refused;

  /**
   * Announces, promotes, demotes or retires a node. Fails with {@link Refused} if the group cannot
   * be changed in this way at the moment.
   *
   * @param change one of these four commands
   * @param force retire the node even if the remaining replicas are not a majority
   */
  CompletableFuture<ProposalOutcome> change(CommandOrigin origin, LogCommand change, boolean force);

  /** All nodes by name. Fails with {@link Refused} if this replica is not the leader. */
  CompletableFuture<List<GroupReplica>> standings();

  // Calls to a replica about itself.

  /**
   * What this replica has to report to its leader; empty: nothing. The caller that forwards the
   * report fills in the client address.
   */
  Optional<JoinReplicaRequest> arrival();

  /**
   * Applies the leader's reply. An empty replica becomes a learner of the group. A replica whose
   * incarnation was replaced stops, and starts again with its process. Blocks on disk.
   */
  void take(JoinReplicaResponse place) throws Refused;

  /** Records why an arrival had no effect, to be shown in the replica's status. */
  void notTaken(String why);
}
