package io.keelmq.broker.replica.membership;

import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.common.HostPort;
import java.util.List;
import java.util.Optional;

/**
 * The members of the group, as far as this replica has applied them. Thread-safe; keeps no state.
 *
 * <p>From their first change on, the members are in the state's rows. Before that, and for members
 * that this replica has not applied yet, the plan in its identity is used.
 */
public record Roster(ReplicaIdentity identity, StateView state) {

  /** The member with this Raft address, which does not change with the incarnation. */
  Optional<Member> at(PeerId peer) {
    String address = new HostPort(peer.getIp(), peer.getPort()).toString();
    return voters().stream()
        .filter(member -> member.raftAddress().equals(address))
        .findFirst()
        .or(() ->
            identity.plan().members().stream()
                .filter(member -> member.raftAddress().equals(address))
                .findFirst());
  }

  /** The name of the voter with this Raft identity; empty if none is known here. */
  public Optional<String> nodeOf(String peerId) {
    return voters().stream()
        .filter(member -> ReplicaIdentity.peerId(member).toString().equals(peerId))
        .map(Member::node)
        .findFirst();
  }

  public Optional<Member> voter(String node) {
    return voters().stream().filter(member -> member.node().equals(node)).findFirst();
  }

  /** The learners that stay learners. */
  public List<PeerId> standbys() {
    return state.members().stream()
        .filter(member -> member.staysLearner() && member.joining() != 0)
        .map(member -> MembershipPlanner.peer(member, member.joining()))
        .toList();
  }

  /** The voters, each with its voting incarnation. */
  public List<Member> voters() {
    return identity.plan().voters(state.members());
  }
}
