package io.keelmq.client.cli.cluster;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.Unavailable;
import io.keelmq.client.cli.CommandLineRun;
import io.keelmq.client.cli.base.Session;
import io.keelmq.client.doctor.SoundCluster;
import io.keelmq.client.testing.FakeNameServer;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.DuplicateNode;
import io.keelmq.v1.ReplicaRole;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What {@code cluster init} and {@code cluster status} say about brokers with one node name. */
class DuplicateNodesTest {
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final DuplicateNode THREE =
      DuplicateNode.newBuilder()
          .setNode("n1")
          .addAllClientAddresses(List.of("127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"))
          .build();
  private static final String CAUSE =
      "3 brokers report as n1: 127.0.0.1:1, 127.0.0.1:2, 127.0.0.1:3";

  @RegisterExtension final CommandLineRun keelmq = new CommandLineRun();

  @Test
  void initNamesThemInsteadOfAskingForMoreBrokers() throws Exception {
    try (var nameServer = new FakeNameServer();
        var cluster = Session.connect(nameServer.address(), PATIENCE)) {
      var route = BrokerGroupRoute.newBuilder().setBrokerGroup("g0").addDuplicateNodes(THREE);
      route
          .addReplicasBuilder()
          .setNode("n1")
          .setRole(ReplicaRole.UNINITIALIZED)
          .setClientAddress(nameServer.address());
      nameServer.say(route.build());

      var failure =
          assertThrows(
              Unavailable.class, () -> cluster.topology().init("g0", List.of(), 3, PATIENCE));

      assertEquals(
          "group g0: "
              + CAUSE
              + "; give each broker its own `node`, restart them and run this again",
          failure.getMessage());
    }
  }

  @Test
  void statusDoesNotAdviseAGroupOfTooFewReplicas() {
    var cluster = new SoundCluster().gone("n2").gone("n3");
    cluster.routes.get("n1").setRole(ReplicaRole.UNINITIALIZED);
    cluster.duplicates.add(THREE);
    ClusterStatus seen = cluster.observation().status();
    GroupState group = seen.groups().get(0);
    var leaderless =
        new GroupState(
            group.route().toBuilder().clearLeaderNode().build(), group.replicas(), List.of());
    keelmq.topology.planted =
        Optional.of(new ClusterStatus(seen.nameServers(), List.of(leaderless)));

    keelmq.run("cluster", "status");

    assertEquals(
        List.of(
            "keelmq: group g0 is not initialized: give each broker its own `node`, and restart"
                + " them"),
        keelmq.errLines());
  }

  @Test
  void statusNamesThemInTextAndJson() {
    var cluster = new SoundCluster();
    cluster.duplicates.add(THREE);
    keelmq.topology.planted = Optional.of(cluster.observation().status());

    keelmq.run("cluster", "status");
    assertTrue(keelmq.outLines().contains(CAUSE), keelmq::out);

    keelmq.run("cluster", "status", "-o", "json");
    String field =
        "\"duplicate_nodes\":[{\"node\":\"n1\",\"client_addresses\":"
            + "[\"127.0.0.1:1\",\"127.0.0.1:2\",\"127.0.0.1:3\"]}]";
    assertTrue(keelmq.out().contains(field), keelmq::out);
  }
}
