package io.keelmq.route;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaStatus;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BrokerGroupLeadershipTest {

  private final Map<String, GroupReplica> members = new TreeMap<>();
  private final Map<String, ReplicaStatus> statuses = new HashMap<>();

  /** n1 leads n2 and n3. */
  @BeforeEach
  void begin() {
    for (String node : List.of("n1", "n2", "n3")) {
      members.put(
          node,
          GroupReplica.newBuilder()
              .setNode(node)
              .setStage(MemberStage.VOTER)
              .setAlive(true)
              .build());
      statuses.put(
          node,
          ReplicaStatus.newBuilder()
              .setNode(node)
              .setRole(node.equals("n1") ? ReplicaRole.LEADER : ReplicaRole.FOLLOWER)
              .setLeaderNode("n1")
              .setTerm(7)
              .setReady(true)
              .setCommittedIndex(5_000)
              .setAppliedIndex(5_000)
              .build());
    }
  }

  private BrokerGroupLeadership probe() {
    return BrokerGroupLeadership.of(
        "g",
        List.copyOf(members.values()),
        member -> Optional.ofNullable(statuses.get(member.getNode())));
  }

  private void stage(String node, MemberStage stage) {
    members.put(node, GroupReplica.newBuilder().setNode(node).setStage(stage).build());
  }

  @Test
  void votersThatHaveCaughtUpCanLead() {
    statuses.computeIfPresent(
        "n3",
        (node, status) ->
            status.toBuilder().setAppliedIndex(4_999 - BrokerGroupLeadership.MAX_LAG).build());
    stage("n4", MemberStage.ANNOUNCED);

    assertEquals(new BrokerGroupLeadership("g", "n1", Set.of("n1", "n2"), ""), probe());
  }

  @Test
  void aVoterWithAFailingDiskCannotLead() {
    statuses.computeIfPresent(
        "n3", (node, status) -> status.toBuilder().setNotStanding(true).build());

    assertEquals(new BrokerGroupLeadership("g", "n1", Set.of("n1", "n2"), ""), probe());
  }

  private Optional<String> fasterThanLeader(long... syncMillis) {
    for (int i = 0; i < syncMillis.length; i++) {
      long micros = syncMillis[i] * 1_000;
      statuses.computeIfPresent(
          "n" + (i + 1), (node, status) -> status.toBuilder().setSyncMicros(micros).build());
    }
    return BrokerGroupLeadership.fasterThan(statuses.get("n1"), List.copyOf(statuses.values()))
        .map(ReplicaStatus::getNode);
  }

  @Test
  void onlyASlowLeaderGivesWayAndOnlyToAMuchFasterDisk() {
    assertEquals(Optional.of("n3"), fasterThanLeader(300, 20, 2));
    assertEquals(Optional.empty(), fasterThanLeader(40, 1, 1));
    assertEquals(Optional.empty(), fasterThanLeader(300, 100, 100));
    assertEquals(Optional.empty(), fasterThanLeader(300, 0, 0));
  }

  @Test
  void aVoterWithAMuchSlowerDiskCannotLead() {
    fasterThanLeader(2, 2, 300);
    assertEquals(Set.of("n1", "n2"), probe().candidates());

    fasterThanLeader(200, 200, 300);
    assertEquals(Set.of("n1", "n2", "n3"), probe().candidates());
  }

  @Test
  void aSilentVoterIsAProblem() {
    statuses.remove("n3");
    assertEquals(new BrokerGroupLeadership("g", "n1", Set.of(), "n3 does not answer"), probe());

    members.clear();
    assertEquals(new BrokerGroupLeadership("g", "", Set.of(), "no leader answers"), probe());
  }

  @Test
  void aChangeOfMembersIsAProblem() {
    stage("n3", MemberStage.CATCHING_UP);
    assertEquals("n3 is joining", probe().problem());

    stage("n3", MemberStage.LEAVING);
    assertEquals("n3 is being removed", probe().problem());
  }

  /** n1 does not know yet that n2 leads. */
  @Test
  void theHighestTermCounts() {
    for (String node : List.of("n2", "n3")) {
      statuses.computeIfPresent(
          node, (name, status) -> status.toBuilder().setTerm(8).setLeaderNode("n2").build());
    }
    assertEquals("no replica leads", probe().problem());

    statuses.computeIfPresent(
        "n2", (node, status) -> status.toBuilder().setRole(ReplicaRole.LEADER).build());
    assertEquals("n2", probe().leader());
    assertEquals("", probe().problem());
  }
}
