package io.keelmq.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Code;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.ReplicaStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BrokerReplacementTest {

  private final Map<String, Members> groups = new TreeMap<>();
  private final List<String> calls = new ArrayList<>();
  private long seconds;

  /** Members of a group that change at once, except that a new one waits until it is hosted. */
  private final class Members implements Replacement.Group {
    final String name;
    final Map<String, GroupReplica> members = new TreeMap<>();
    boolean isLeaderless;
    boolean isHosted;

    Members(String name, String... nodes) {
      this.name = name;
      Stream.of(nodes).forEach(node -> put(node, "h:" + node, MemberStage.VOTER));
    }

    private void put(String node, String raftAddress, MemberStage stage) {
      members.put(
          node,
          GroupReplica.newBuilder()
              .setNode(node)
              .setRaftAddress(raftAddress)
              .setStage(stage)
              .build());
    }

    @Override
    public List<GroupReplica> members() {
      return List.copyOf(members.values());
    }

    @Override
    public void add(String node, String raftAddress, String clientAddress) {
      calls.add(name + " adds " + node);
      put(node, raftAddress, MemberStage.ANNOUNCED);
    }

    @Override
    public void host(String node, String clientAddress) {
      calls.add(name + " is hosted");
      isHosted = true;
      put(node, members.get(node).getRaftAddress(), MemberStage.VOTER);
    }

    @Override
    public void promote(String node) {
      throw new AssertionError("nothing is a learner");
    }

    @Override
    public void remove(String node) {
      calls.add(name + " removes " + node);
      members.remove(node);
    }

    @Override
    public Optional<ReplicaStatus> statusAt(String clientAddress) {
      return isHosted ? Optional.of(ReplicaStatus.getDefaultInstance()) : Optional.empty();
    }
  }

  private void group(String name, String... nodes) {
    groups.put(name, new Members(name, nodes));
  }

  private ClusterStatus status() {
    return new ClusterStatus(
        List.of(),
        groups.values().stream()
            .map(group ->
                new GroupState(
                    BrokerGroupRoute.newBuilder()
                        .setClusterId("c")
                        .setBrokerGroup(group.name)
                        .build(),
                    List.of(),
                    group.isLeaderless ? List.of() : group.members()))
            .toList());
  }

  private void replace(String leaving, String coming) {
    new BrokerReplacement(
            this::status,
            name -> groups.get(name.isEmpty() ? "g0" : name),
            new Replacement.Wish(leaving, coming, "h:" + coming, "c:" + coming),
            () -> Duration.ofSeconds(seconds).toNanos(),
            () -> seconds++)
        .run(Duration.ofSeconds(20), step -> {});
  }

  @Test
  void replacesABrokerInAllItsGroups() {
    group("g0", "n1", "n2", "n3");
    group("g1", "n4", "n5", "n6");
    group("g2", "n1", "n2", "n4");

    replace("n2", "n7");

    assertEquals(
        List.of(
            "g0 adds n7",
            "g0 is hosted",
            "g0 removes n2",
            "g2 adds n7",
            "g2 is hosted",
            "g2 removes n2"),
        calls);

    replace("n2", "n7");
    assertEquals(6, calls.size());
  }

  @Test
  void continuesAfterAnInterruption() {
    group("g0", "n1", "n3", "n7");
    group("g1", "n1", "n2", "n3", "n7");
    group("g2", "n1", "n2", "n3");

    replace("n2", "n7");

    assertEquals(List.of("g1 removes n2", "g2 adds n7", "g2 is hosted", "g2 removes n2"), calls);
  }

  @Test
  void refusesABrokerThatSharesAGroup() {
    group("g0", "n1", "n2", "n3");
    group("g1", "n2", "n3", "n4");

    var refusal = assertThrows(RequestRejected.class, () -> replace("n2", "n4"));

    assertEquals(Code.PRECONDITION_FAILED, refusal.code());
    assertTrue(refusal.getMessage().contains("group g1 has replicas on both"), refusal::getMessage);
    assertEquals(List.of(), calls);
  }

  @Test
  void refusesABrokerWithoutGroups() {
    group("g0", "n1", "n2", "n3");
    group("g1", "n1", "n2", "n3");

    var refusal = assertThrows(RequestRejected.class, () -> replace("n8", "n9"));

    assertTrue(refusal.getMessage().contains("neither n8 nor n9"), refusal::getMessage);
  }

  @Test
  void waitsForTheMembersOfAllGroups() {
    group("g0", "n1", "n2", "n3");
    group("g1", "n1", "n2", "n3");
    groups.get("g1").isLeaderless = true;

    var failure = assertThrows(Unavailable.class, () -> replace("n2", "n7"));

    assertTrue(failure.getMessage().contains("group g1 has no leader"), failure::getMessage);
    assertEquals(List.of(), calls);
  }
}
