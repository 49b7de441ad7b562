package io.keelmq.remoting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.server.HostNames;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.RemotingOffer;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class OfferedBrokersTest {

  private static final List<InetAddress> CALLERS =
      IntStream.range(0, 600)
          .mapToObj(i -> HostNames.literal("10.1." + i / 200 + "." + i % 200).orElseThrow())
          .toList();

  private final BrokerGroupRoute.Builder group = group("g0");

  @Test
  void spreadsCallersOverAllPairs() {
    var callers = new HashMap<List<String>, Integer>();
    CALLERS.forEach(caller -> callers.merge(brokers(caller, group).subList(0, 2), 1, Integer::sum));

    assertEquals(6, callers.size());
    assertTrue(callers.values().stream().allMatch(count -> count > 70), callers.toString());
  }

  @Test
  void aWithdrawnBrokerMovesOnlyItsOwnCallers() {
    BrokerGroupRoute.Builder after = group.clone();
    after.getReplicasBuilder(1).getRemotingBuilder().setWithdrawn(true);

    for (InetAddress caller : CALLERS) {
      assertEquals(
          brokers(caller, group).stream().filter(broker -> !broker.equals("n2:8081")).toList(),
          brokers(caller, after));
    }
  }

  @Test
  void anElectionChangesNoRank() {
    BrokerGroupRoute.Builder electing = group.clone().clearLeaderNode();
    electing.getReplicasBuilder(0).setReady(false);
    electing.getReplicasBuilder(1).setReady(false);

    CALLERS.forEach(caller -> assertEquals(brokers(caller, group), brokers(caller, electing)));
  }

  @Test
  void namesTheLeaderFirstAndKeepsTheAnchorInEveryRoute() {
    for (String leader : List.of("n1", "n2", "n3")) {
      BrokerGroupRoute.Builder led = leaderFirst("g0", leader);
      for (InetAddress caller : CALLERS) {
        String anchor = brokers(caller, group).get(1);

        assertEquals(leader + ":8081", brokers(caller, led).get(0));
        assertEquals(anchor, offered(led).anchorOf(caller).orElseThrow().address());
        assertTrue(brokers(caller, led).subList(0, 2).contains(anchor));
      }
    }
  }

  @Test
  void spreadsCallersOverTheLeadersOfSeveralGroups() {
    OfferedBrokers offered = offered(leaderFirst("g0", "n1"), leaderFirst("g1", "n3"));
    var callers = new HashMap<String, Integer>();
    CALLERS.forEach(caller -> callers.merge(offered.of(caller).get(0).address(), 1, Integer::sum));

    assertFalse(callers.containsKey("n2:8081"));
    assertTrue(callers.values().stream().allMatch(count -> count < 360), callers.toString());
  }

  @Test
  void doesNotPreferALeaderThatStopsOrLagsInAnotherGroup() {
    BrokerGroupRoute.Builder stopping = leaderFirst("g0", "n1");
    stopping.getReplicasBuilder(0).getRemotingBuilder().setWithdrawn(true);
    BrokerGroupRoute.Builder other = leaderFirst("g1", "n2");
    other.getReplicasBuilder(0).setReady(false);
    other.getReplicasBuilder(1).getRemotingBuilder().setWithdrawn(true);

    for (InetAddress caller : CALLERS) {
      assertFalse(brokers(caller, stopping).contains("n1:8081"));
      assertEquals(List.of("n3:8081", "n1:8081"), brokers(caller, leaderFirst("g0", "n1"), other));
    }
  }

  @Test
  void prefersTheLeaderOnlyIfAllBrokersAskForIt() {
    BrokerGroupRoute.Builder mixed = leaderFirst("g0", "n1");
    mixed.getReplicasBuilder(2).getRemotingBuilder().clearLeaderFirst();

    CALLERS.forEach(caller -> assertEquals(brokers(caller, group), brokers(caller, mixed)));
  }

  @Test
  void aBrokerThatLagsInOneGroupComesLast() {
    BrokerGroupRoute.Builder other = group("g1");
    other.getReplicasBuilder(2).setReady(false);

    CALLERS.forEach(caller -> assertEquals("n3:8081", brokers(caller, group, other).get(2)));
  }

  @Test
  void leavesOutBrokersWithoutTheProtocolAndEmptyOnes() {
    group.getReplicasBuilder(0).clearRemoting();
    group.getReplicasBuilder(1).setRole(ReplicaRole.UNINITIALIZED);

    assertEquals(List.of("n3:8081"), brokers(CALLERS.get(0), group));
    assertFalse(offered(group).canReplace("n3:8081"));
    assertTrue(offered(group).canReplace("n1:8081"));
  }

  @Test
  void leavesOutABrokerThatWasSilent() {
    group.addSilentNodes("n2");

    CALLERS.forEach(caller -> assertFalse(brokers(caller, group).contains("n2:8081")));
  }

  @Test
  void usesWithdrawnBrokersIfThereAreNoOthers() {
    group.getReplicasBuilderList().forEach(each -> each.getRemotingBuilder().setWithdrawn(true));

    assertEquals(3, brokers(CALLERS.get(0), group).size());
    assertFalse(offered(group).canReplace("n1:8081"));
  }

  @Test
  void aRemotingPortReplacesTheClientPort() {
    group.getReplicasBuilder(1).getRemotingBuilder().setPort(7000);

    assertEquals(
        List.of("n1:8081", "n2:7000", "n3:8081"),
        brokers(CALLERS.get(0), group).stream().sorted().toList());
  }

  @Test
  void aStableAddressStandsForAllBrokers() {
    group
        .getReplicasBuilderList()
        .forEach(each -> each.getRemotingBuilder().setStableAddress("mq:80"));

    assertEquals(List.of("mq:80"), brokers(CALLERS.get(0), group));
    assertTrue(offered(group).canReplace("n1:8081"));
  }

  @Test
  void anotherBrokerTakesThePlaceOfAStableAddressThatIsVacated() {
    group
        .getReplicasBuilderList()
        .forEach(each -> each.getRemotingBuilder().setStableAddress("mq:80"));
    group
        .getReplicasBuilder(0)
        .getRemotingBuilder()
        .setWithdrawn(true)
        .setVacatesStableAddress(true);

    assertEquals(
        Set.of(List.of("n2:8081"), List.of("n3:8081")),
        CALLERS.stream().map(caller -> brokers(caller, group)).collect(Collectors.toSet()));
    assertEquals(Optional.empty(), offered(group).anchorOf(CALLERS.get(0)));

    group.getReplicasBuilderList().forEach(each -> each.getRemotingBuilder().setWithdrawn(true));
    assertEquals(List.of("mq:80"), brokers(CALLERS.get(0), group));
  }

  @Test
  void countsRetryQueuesByTheNewestListOfGroups() {
    assertEquals(1, offered(group).retryQueues());

    group.getReplicasBuilder(1).getRemotingBuilder().setBrokerGroups(3);

    assertEquals(3, offered(group).retryQueues());
  }

  private static BrokerGroupRoute.Builder group(String name) {
    var group = BrokerGroupRoute.newBuilder().setBrokerGroup(name).setLeaderNode("n1");
    for (String node : List.of("n1", "n2", "n3")) {
      group.addReplicas(
          ReplicaRoute.newBuilder()
              .setNode(node)
              .setRole(node.equals("n1") ? ReplicaRole.LEADER : ReplicaRole.FOLLOWER)
              .setClientAddress(node + ":8081")
              .setReady(true)
              .setRemoting(RemotingOffer.newBuilder().setCluster("c")));
    }
    return group;
  }

  private static BrokerGroupRoute.Builder leaderFirst(String name, String leader) {
    BrokerGroupRoute.Builder group = group(name).setLeaderNode(leader);
    group.getReplicasBuilderList().forEach(each -> each.getRemotingBuilder().setLeaderFirst(true));
    return group;
  }

  private static OfferedBrokers offered(BrokerGroupRoute.Builder... groups) {
    return new OfferedBrokers(Stream.of(groups).map(BrokerGroupRoute.Builder::build).toList());
  }

  private static List<String> brokers(InetAddress caller, BrokerGroupRoute.Builder... groups) {
    return offered(groups).of(caller).stream().map(broker -> broker.target().toString()).toList();
  }
}
