package io.keelmq.broker.serve.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.Unreachable;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.UnreachablePeer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** This broker is n1. It cannot call n3, which leads the other group. */
class HandoverTest {

  private static final Set<String> VOTERS = Set.of("n2", "n3");
  private static final Unreachable N2 = new Unreachable("n2", Unreachable.Port.CLIENT, "n2:1");
  private static final Unreachable N3 = new Unreachable("n3", Unreachable.Port.CLIENT, "n3:1");

  @Test
  void selectsOnlyAVoterThatReachesItsPeersAndCanLead() {
    assertEquals(Optional.of("n2"), with(status("n2")));

    assertEquals(Optional.empty(), with(status("n4")));
    assertEquals(Optional.empty(), with(status("n2").setNotStanding(true)));
    assertEquals(
        Optional.empty(),
        with(status("n2").addUnreachablePeers(UnreachablePeer.newBuilder().setNode("n3"))));
  }

  @Test
  void selectsTheOtherLeaderOnlyIfRaftWorksAndNoClientPortAnswers() {
    var heard = new Handover.CutOff("g0", List.of(), Optional.of("n3"));
    var unheard = new Handover.CutOff("g0", List.of(), Optional.empty());
    var dead = new Unreachable("n2", Unreachable.Port.RAFT, "n2:2");

    assertEquals(Optional.of("n3"), Handover.successor(heard, VOTERS, List.of(N2, N3)));
    assertEquals(Optional.empty(), Handover.successor(heard, VOTERS, List.of(N3)));
    assertEquals(Optional.empty(), Handover.successor(heard, VOTERS, List.of(dead, N2, N3)));
    assertEquals(Optional.empty(), Handover.successor(unheard, VOTERS, List.of(N2, N3)));
  }

  private static ReplicaStatus.Builder status(String node) {
    return ReplicaStatus.newBuilder().setNode(node);
  }

  private static Optional<String> with(ReplicaStatus.Builder serving) {
    return Handover.successor(
        new Handover.CutOff("g0", List.of(serving.build()), Optional.of("n3")),
        VOTERS,
        List.of(N3));
  }
}
