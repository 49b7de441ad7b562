package io.keelmq.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.Routes;
import io.keelmq.v1.Spread;
import io.keelmq.v1.TopicRoute;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class RouteTableTest {

  @Test
  void keepsTheHigherTermAndTheNewerTopicsWhoeverReportsThem() {
    var oldTermNewTopics = route("g0", 3, "n1", 20, topic("a"), topic("b"));
    var newTermOldTopics = route("g0", 4, "n2", 10, topic("a"));

    for (var order :
        List.of(
            List.of(oldTermNewTopics, newTermOldTopics),
            List.of(newTermOldTopics, oldTermNewTopics))) {
      var table = RouteTable.EMPTY;
      for (BrokerGroupRoute each : order) {
        table = table.with(List.of(each));
      }

      assertEquals("n2", table.group("g0").orElseThrow().getLeaderNode());
      assertTrue(table.topic("b").isPresent());
    }
  }

  @Test
  void losesNothingToAnEmptyAnswerOrToOneWithoutALeader() {
    var table = RouteTable.EMPTY.with(List.of(route("g0", 3, "n1", 20, topic("a"))));

    assertSame(table, table.with(List.of()));
    var after = table.with(List.of(route("g0", 3, "", 20, topic("a"))));
    assertEquals("n1", after.group("g0").orElseThrow().getLeaderNode());
  }

  @Test
  void forgetsTheLeaderOfAnOlderTerm() {
    var table =
        RouteTable.EMPTY
            .with(List.of(route("g0", 3, "n1", 20)))
            .with(List.of(route("g0", 4, "", 20)));

    assertEquals("", table.group("g0").orElseThrow().getLeaderNode());
    assertEquals(Optional.empty(), RouteTable.leaderOf(table.group("g0").orElseThrow()));
  }

  @Test
  void replacesTheRouteOfAnotherCluster() {
    var other = route("g0", 1, "n2", 1).toBuilder().setClusterId("other").build();

    var table = RouteTable.EMPTY.with(List.of(route("g0", 9, "n1", 20))).with(List.of(other));

    assertEquals(Optional.of(other), table.group("g0"));
  }

  @Test
  void recognizesAClusterThatWasNeverInitialized() {
    var empty =
        BrokerGroupRoute.newBuilder()
            .setBrokerGroup("g0")
            .addReplicas(ReplicaRoute.newBuilder().setNode("n1").setRole(ReplicaRole.UNINITIALIZED))
            .build();

    assertTrue(RouteTable.EMPTY.with(List.of(empty)).onlyUninitialized());
    assertFalse(RouteTable.EMPTY.onlyUninitialized());
  }

  @Test
  void takesAGroupWhoseReplicasAreAllAwayForInitialized() {
    var away = route("g0", 3, "", 20).toBuilder().clearReplicas().build();

    assertFalse(RouteTable.EMPTY.with(List.of(away)).onlyUninitialized());
  }

  @Test
  void joinsATopicOverAllGroups() {
    var spread =
        Spread.newBuilder()
            .setVersion(7)
            .addAllGroups(List.of("g0", "g1"))
            .addAllHomes(List.of(0, 1))
            .addAllHeads(List.of(0, 1));
    var orders = topic("orders").toBuilder().setQueues(2).setSpread(spread).build();

    var table =
        RouteTable.EMPTY
            .with(List.of(route("g0", 3, "n1", 20, orders, topic("only here"))))
            .with(List.of(route("g1", 5, "n2", 30, orders)));

    assertEquals(Set.of("g0", "g1"), table.topic("orders").orElseThrow().groups());
    assertEquals(Set.of("g0", "g1"), table.routesOf("orders").keySet());
    assertEquals(Set.of("g0"), table.topic("only here").orElseThrow().groups());
    assertEquals(Optional.empty(), table.topic("unknown"));
  }

  @Test
  void appliesChangesToWhatTheSameNameServerHasSent() {
    var slow = new WatchedRoutes();
    var fast = new WatchedRoutes();
    RouteTable table = slow.merge(RouteTable.EMPTY, routes(route("g0", 1, "n1", 1, topic("a"))));
    table = fast.merge(table, routes(route("g0", 1, "n1", 2, topic("a"), topic("brief"))));
    TopicList before = table.topicsOf("g0");
    table = slow.merge(table, routes(route("g0", 2, "n2", 0)));
    assertSame(before, table.topicsOf("g0"));

    var changes = route("g0", 2, "n2", 4).toBuilder();
    changes.getTopicChangesBuilder().addChanged(topic("b"));
    table = slow.merge(table, routes(changes.build()));

    assertEquals(Set.of("a", "b"), table.topicNames());
  }

  private static Routes routes(BrokerGroupRoute route) {
    return Routes.newBuilder().addGroups(route).build();
  }

  private static TopicRoute topic(String name) {
    return TopicRoute.newBuilder().setTopic(name).setQueues(1).build();
  }

  private static BrokerGroupRoute route(
      String group, long term, String leader, long topicsVersion, TopicRoute... topics) {
    var route =
        BrokerGroupRoute.newBuilder()
            .setClusterId("c")
            .setBrokerGroup(group)
            .setTerm(term)
            .setLeaderNode(leader)
            .setTopicsVersion(topicsVersion)
            .addAllTopics(List.of(topics));
    for (String node : List.of("n1", "n2", "n3")) {
      route.addReplicas(
          ReplicaRoute.newBuilder()
              .setNode(node)
              .setClientAddress(node + ":8081")
              .setRole(node.equals(leader) ? ReplicaRole.LEADER : ReplicaRole.FOLLOWER));
    }
    return route.build();
  }

  @Test
  void forgetsARemovedGroupAlthoughANameServerStillHasIt() {
    var first = BrokerGroupRoute.newBuilder().setClusterId("c1").setBrokerGroup("g0").build();
    var second = first.toBuilder().setBrokerGroup("g1").build();

    RouteTable table =
        RouteTable.EMPTY
            .with(List.of(first, second))
            .with(List.of(first.toBuilder().addRemovedGroups("g1").build()))
            .with(List.of(first, second));

    assertEquals(1, table.groups().size());
    assertTrue(table.isRemoved("g1"));
    assertFalse(table.with(List.of(second.toBuilder().setClusterId("c2").build())).isRemoved("g1"));
  }
}
