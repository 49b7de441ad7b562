package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.embedded.Cut;
import io.keelmq.embedded.Cut.Link;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.Waiting;
import io.keelmq.testing.Progress;
import io.keelmq.v1.QueueProgress;
import io.keelmq.v1.QueueState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: clients that keep their connection, as RocketMQ's SDKs do, make progress while links are
 * cut. Method: connect a {@link StickyClient} to the broker that the cut affects.
 */
@Tag("cluster")
class SdkPartitionTest {

  private static final Duration PROGRESS = Duration.ofSeconds(90);

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static TestCluster cluster;
  private static KeelClient own;

  private final List<StickyClient> clients = new ArrayList<>();
  private String topic;
  private Node leader;
  private Node follower;

  @BeforeAll
  static void startCluster() {
    cluster = CLUSTERS.create(TestClusters.PATIENT).start();
    own = KeelClient.connect(cluster.endpoints());
  }

  @AfterAll
  static void closeClient() {
    own.close();
  }

  @BeforeEach
  void createTopic(TestInfo test) {
    topic = test.getTestMethod().orElseThrow().getName();
    own.admin().createTopic(topic, 1);
    await(
        "the topic",
        () ->
            status().nameServers().stream()
                .allMatch(server -> server.routes().orElseThrow().toString().contains(topic)));
    leader = cluster.leader();
    follower = others(leader).get(0);
  }

  @AfterEach
  void heal() {
    clients.forEach(StickyClient::close);
    cluster.network().heal();
    cluster.awaitReady(cluster.nodes(), LocalCluster.START_DEADLINE);
    await(
        "all brokers report",
        () -> cluster.nameServers().stream().allMatch(server -> reporting(server) == 3));
  }

  @Test
  void clientsLeaveALeaderThatIsCutOff() {
    sendsElsewhere(leader, Cut.around(leader));
  }

  @Test
  void clientsLeaveAFollowerThatReachesOnlyTheOtherOne() {
    sendsElsewhere(follower, Cut.between(follower, leader));

    awaitReason(
        follower,
        "%s cannot reach %s at %s (Raft port)"
            .formatted(follower.id(), leader.id(), leader.raft()));
  }

  @Test
  void clientsLeaveAFollowerThatCannotForward() {
    sendsElsewhere(follower, Cut.between(follower, leader).only(Link.FORWARDING));

    awaitReason(
        follower, "cannot reach %s at %s (client port)".formatted(leader.id(), leader.client()));
    await(
        "an operator reaches the broker",
        () ->
            status().groups().get(0).replicas().stream().allMatch(replica -> replica.reachable()));
  }

  /** An SDK has three attempts, and leaving a broker can take two of them. */
  @Test
  void aSendThatAlreadyWaitsIsTurnedAway() {
    StickyClient client = connected(follower);

    cluster.network().cut(Cut.between(follower, leader));

    assertEquals("UNAVAILABLE", client.trySend("during", PROGRESS.toSeconds()));
  }

  /** The leader's Raft threads run, and its client port is busy, as when it loads classes. */
  @Test
  void clientsKeepTheirConnectionWhileTheLeaderIsSlow() {
    StickyClient client = connected(follower);

    cluster.network().cut(Cut.around(leader).only(Link.FORWARDING).asStall());

    // The answer comes later than a broker would turn the client away.
    String answer = client.trySend("during");
    assertNotEquals("UNAVAILABLE", answer);
    cluster.network().heal();
    await("the same send", () -> client.sends("during"));
    assertEquals(2, stored());
  }

  private void sendsElsewhere(Node broker, Cut cut) {
    StickyClient client = connected(broker);

    cluster.network().cut(cut);

    await("a send during the cut", () -> client.sends("during"));
    assertEquals(2, stored());
  }

  /** No broker is better than another one, so the calls have to wait where they are. */
  @Test
  void clientsKeepTheirConnectionWhileNoBrokerHasALeader() {
    StickyClient client = connected(follower);

    cluster.brokers().forEach(broker -> cluster.network().cut(Cut.around(broker).only(Link.RAFT)));
    cluster.brokers().forEach(broker -> awaitReason(broker, "no leader is known"));

    // The answer comes later than a broker would turn the client away.
    await(
        "an answer of the broker",
        () -> !Set.of("UNAVAILABLE", "DEADLINE_EXCEEDED").contains(client.trySend("during")));
  }

  @Test
  void messagesOfALostResponseAreDeliveredAgain() {
    StickyClient deaf = connected(follower);
    receives(deaf, "before");
    // The same client on its next connection keeps the leases alive.
    StickyClient next = client(others(follower));

    cluster.network().cut(Cut.toClients(follower));
    await("a send", () -> next.sends("lost"));
    var unread = deaf.poll("billing", 20);
    await("the lease of the poll", () -> handedOut() == 2);

    receives(next, "lost");
    unread.close();
  }

  private long handedOut() {
    return own.admin().describeConsumerGroup("billing").getQueuesList().stream()
        .filter(queue -> queue.getTopic().equals(topic))
        .mapToLong(QueueProgress::getCursorOffset)
        .sum();
  }

  private static void receives(StickyClient client, String body) {
    await(body, () -> client.receives("billing", body));
  }

  @Test
  void aSilentMachineLeavesRoutesAndAssignmentsUntilItReturns() {
    StickyClient viaNameServer = client(cluster.nameServers());
    StickyClient viaBroker = connected(leader);
    int port = follower.clientPort();

    cluster.network().cut(Cut.around(follower), Cut.clientsTo(follower).andBack());

    await("a route without it", () -> !viaNameServer.route().contains(port));
    await("an assignment without it", () -> !viaBroker.assignment("billing").contains(port));
    cluster.network().heal();
    await("a route with it", () -> viaNameServer.route().contains(port));
  }

  @Test
  void newClientsWorkWhileBrokersReachNoNameServer() {
    StickyClient viaNameServer = client(cluster.nameServers());

    cluster.nameServers().forEach(server -> cluster.network().cut(Cut.around(server)));
    await(
        "no broker reports",
        () -> cluster.nameServers().stream().allMatch(server -> reporting(server) == 0));

    assertEquals(3, viaNameServer.route().size());
    try (var client = KeelClient.connect(cluster.endpoints());
        var producer = client.producer().open()) {
      assertEquals(
          0, producer.send(OutgoingMessage.builder(topic).body("new").build()).join().offset());
    }
  }

  private static double reporting(Node nameServer) {
    return OpsProbe.metric(nameServer, "keelmq_nameserver_replicas");
  }

  /** A client that has sent one message through this broker, and knows the others. */
  private StickyClient connected(Node broker) {
    // A broker that has turned a client away refuses this host for a moment.
    await("a connection", () -> client(List.of(broker)).sends("before"));
    StickyClient client =
        client(Stream.concat(Stream.of(broker), others(broker).stream()).toList());
    await("the same send", () -> client.sends("before"));
    return client;
  }

  private StickyClient client(List<Node> nodes) {
    var client = new StickyClient("client-" + topic, topic, nodes);
    clients.add(client);
    return client;
  }

  private static ClusterStatus status() {
    return own.admin().withTimeout(PROGRESS).clusterStatus();
  }

  private long stored() {
    return own.admin().describeTopic(topic).getQueuesList().stream()
        .mapToLong(QueueState::getEndOffset)
        .sum();
  }

  private static void awaitReason(Node broker, String text) {
    Progress.untilDespite(
        Exception.class, () -> cluster.status(broker), status -> status.reason().contains(text));
  }

  private static List<Node> others(Node broker) {
    return cluster.brokers().stream().filter(node -> !node.equals(broker)).toList();
  }

  private static void await(String what, BooleanSupplier condition) {
    assertTrue(Waiting.until(PROGRESS, condition), () -> what + ": " + cluster.describe());
  }
}
