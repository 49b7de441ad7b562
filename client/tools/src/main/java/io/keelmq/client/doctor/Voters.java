package io.keelmq.client.doctor;

import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.v1.ReplicaRole;
import java.util.Set;
import java.util.TreeSet;

/** Determines the voters of a group, also while its leader does not answer. Stateless. */
public final class Voters {
  static final Set<ReplicaRole> ROLES =
      Set.of(ReplicaRole.LEADER, ReplicaRole.FOLLOWER, ReplicaRole.CANDIDATE);

  private Voters() {}

  /** The nodes, sorted, in a new set. */
  public static Set<String> of(GroupState group) {
    var voters = new TreeSet<String>();
    if (!group.members().isEmpty()) {
      group.members().stream()
          .filter(member -> member.getIncarnation() != 0)
          .forEach(member -> voters.add(member.getNode()));
      return voters;
    }
    group.route().getAbsentVotersList().forEach(voter -> voters.add(voter.getNode()));
    group.replicas().stream()
        .filter(replica -> ROLES.contains(replica.route().getRole()))
        .forEach(replica -> voters.add(replica.route().getNode()));
    return voters;
  }
}
