package io.keelmq.client;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.ClusterStatus.ReplicaState;
import io.keelmq.testing.Progress;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.Voter;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Clients of brokers that they, or the name servers, cannot reach. */
class UnreachableBrokerTest extends ConsumerFixture {
  /** The routes do not change, and the silent leader keeps its connections open. */
  @Test
  void sendsDeliveriesAndReadsLeaveASilentLeader() {
    try (Producer producer = client.producer().open();
        Consumer consumer = consumer().open();
        Reader reader = client.reader("orders").follow(true).open()) {
      int reads = group.openedReads.get();
      group.silence(group.leader());

      Receipt receipt = producer.sendSync(OutgoingMessage.builder("orders").body("m").build());

      // Only replicas that answer count the streams that open.
      Progress.until(() -> group.openedReads.get(), found -> found > reads);

      Progress.until(() -> group.consumers.opens.size(), found -> found > 1);
      group.consumers.deliver();
      assertEquals(receipt.messageId(), receiveOne(consumer).messageId());
      // The fake sends a reader new messages only when its stream opens.
      group.breakStreams();
      assertEquals(receipt.messageId(), reader.poll(LONG).get(0).messageId());
    }
  }

  @Test
  void aNewClientWorksWithOnlyAbsentVoters() {
    group.nameServer.say(withoutReports());

    aNewClientSendsConsumesAndReads();
  }

  @Test
  void aNewClientNeedsOnlyTheStableAddress() {
    BrokerGroupRoute.Builder route = group.route().toBuilder();
    String stable = route.getReplicas(1).getClientAddress();
    route
        .getReplicasBuilderList()
        .forEach(replica -> replica.setClientAddress("127.0.0.1:1").setStableAddress(stable));
    group.nameServer.say(route.build());

    aNewClientSendsConsumesAndReads();
  }

  @Test
  void aStableAddressThatTheBrokersHoldIsNotUsed() {
    BrokerGroupRoute.Builder route = group.route().toBuilder();
    // It accepts connections, and serves no call of a broker.
    String stable = group.nameServer.address();
    route
        .getReplicasBuilderList()
        .forEach(replica -> replica.setStableAddress(stable).setHoldsStableAddress(true));
    group.nameServer.say(route.build());

    aNewClientSendsConsumesAndReads();
  }

  @Test
  void onlyTheStatusOfAllVotersAsksAbsentOnes() {
    BrokerGroupRoute.Builder route = withoutReports().toBuilder();
    route.addReplicas(group.route().getReplicas(0));
    route.addAbsentVoters(route.getAbsentVoters(1).toBuilder().setNode("n9"));
    group.nameServer.say(route.build());
    group.kill(2);
    Admin admin = client.admin().withTimeout(LONG);

    List<ReplicaState> reporting = admin.clusterStatus().groups().get(0).replicas();

    assertEquals(List.of("n0 true "), texts(reporting));
    // The port of a server closes a moment after its shutdown.
    await()
        .atMost(LONG)
        .untilAsserted(() ->
            assertEquals(
                List.of(
                    "n0 true ",
                    "n1 false ",
                    "n2 false connection refused",
                    "n9 false n1 answers at its last known address"),
                texts(admin.clusterStatusOfAllVoters().groups().get(0).replicas())));
  }

  private void aNewClientSendsConsumesAndReads() {
    try (var fresh = KeelClient.connect(group.nameServer.address());
        Producer producer = fresh.producer().open()) {
      String id =
          producer.sendSync(OutgoingMessage.builder("orders").body("m").build()).messageId();

      try (Consumer consumer = fresh.consumer().group("billing").topic("orders").open();
          Reader reader = fresh.reader("orders").open()) {
        assertEquals(id, receiveOne(consumer).messageId());
        assertEquals(id, reader.poll(LONG).get(0).messageId());
      }
    }
  }

  private static List<String> texts(List<ReplicaState> replicas) {
    return replicas.stream()
        .map(each -> each.route().getNode() + " " + each.reports() + " " + each.problem())
        .toList();
  }

  private BrokerGroupRoute withoutReports() {
    var route = group.route().toBuilder().clearLeaderNode().clearReplicas();
    for (ReplicaRoute replica : group.route().getReplicasList()) {
      route.addAbsentVoters(
          Voter.newBuilder()
              .setNode(replica.getNode())
              .setClientAddress(replica.getClientAddress()));
    }
    return route.build();
  }
}
