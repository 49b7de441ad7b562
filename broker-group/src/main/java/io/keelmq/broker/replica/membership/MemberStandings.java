package io.keelmq.broker.replica.membership;

import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.state.machine.Members.MemberRecord;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.MemberStage;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The status of each node in the group, as the leader reports it. Stateless. */
final class MemberStandings {

  private MemberStandings() {}

  static List<GroupReplica> of(
      List<MemberRecord> memberRecords,
      Set<PeerId> learners,
      Set<PeerId> alive,
      JoiningReplicas words) {
    var standings = new ArrayList<GroupReplica>();
    for (MemberRecord memberRecord : memberRecords) {
      PeerId joining = MembershipPlanner.peer(memberRecord, memberRecord.joining());
      boolean answers =
          alive.contains(joining)
              || alive.contains(MembershipPlanner.peer(memberRecord, memberRecord.voting()));
      standings.add(
          GroupReplica.newBuilder()
              .setNode(memberRecord.node())
              .setStage(stage(memberRecord, learners.contains(joining)))
              .setRaftAddress(memberRecord.raftAddress())
              .setClientAddress(memberRecord.clientAddress())
              .setIncarnation(memberRecord.voting())
              .setJoiningIncarnation(memberRecord.joining())
              .setAlive(answers)
              .setDurableIndex(words.durableIndex(memberRecord.node(), memberRecord.joining()))
              .setStaysLearner(memberRecord.staysLearner())
              .build());
    }
    return standings;
  }

  /** For a group whose members have never changed. */
  static List<GroupReplica> ofFounders(List<Member> voters, Set<PeerId> alive) {
    var standings = new ArrayList<GroupReplica>();
    for (Member member : voters) {
      standings.add(
          GroupReplica.newBuilder()
              .setNode(member.node())
              .setStage(MemberStage.VOTER)
              .setRaftAddress(member.raftAddress())
              .setClientAddress(member.clientAddress())
              .setIncarnation(member.incarnation())
              .setAlive(alive.contains(ReplicaIdentity.peerId(member)))
              .build());
    }
    return standings;
  }

  private static MemberStage stage(MemberRecord memberRecord, boolean learns) {
    if (memberRecord.leaving()) {
      return MemberStage.LEAVING;
    }
    if (memberRecord.joining() != 0) {
      return learns ? MemberStage.CATCHING_UP : MemberStage.JOINING;
    }
    return memberRecord.voting() != 0 ? MemberStage.VOTER : MemberStage.ANNOUNCED;
  }
}
