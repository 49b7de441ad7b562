package io.keelmq.chaos;

import static io.keelmq.chaos.OrderedLoad.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.KeelClient;
import io.keelmq.client.Reader;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.Cut;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.testing.Progress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: a move of queues survives the loss of the group that directs it. Method: the first group
 * has three brokers, and two more groups have a broker each. While a topic moves between these two,
 * the first group is cut off until it has lost its leader.
 */
@Tag("cluster")
class MovePartitionTest {

  private static final Duration WITHIN = Duration.ofMinutes(2);
  private static final int QUEUES = 24;

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  @Test
  void theMoveEndsAfterTheFirstGroupWasCutOff() {
    TestCluster cluster = CLUSTERS.create().start();
    List<Node> first = cluster.brokers();
    try (var client =
        KeelClient.builder().endpoints(cluster.endpoints()).callTimeout(WITHIN).build()) {
      for (String group : List.of("g1", "g2")) {
        Node broker = cluster.addNode();
        cluster.startNode(broker);
        Progress.untilDespite(
            Exception.class, () -> cluster.status(broker), status -> isListed(client, broker));
        client.admin().addBrokerGroup(group, List.of(broker.id()), 1, WITHIN);
      }
      CommandRun.at(
              cluster.endpoints(), "topic", "create", TOPIC, "--queues=" + QUEUES, "--groups=g1")
          .succeeded();

      try (var load = OrderedLoad.start(client, client.producer().deliveryTimeout(WITHIN).open());
          var consumer = load.consume()) {
        Progress.untilDespite(
            Exception.class, consumer::stats, stats -> stats.acknowledgedMessages() > 0);
        beginMove(client, "g2");
        Progress.untilDespite(Exception.class, () -> queues(client), queues -> queues > QUEUES);
        first.forEach(broker -> cluster.network().cut(Cut.around(broker)));
        Progress.untilDespite(
            Exception.class,
            () -> first.stream().filter(node -> cluster.status(node).isLeader()).toList(),
            List::isEmpty);
        cluster.network().heal();

        awaitMove(client, "g2");
        int sent = load.sent();
        assertEquals(IntStream.range(0, sent).boxed().toList(), stored(client));
        load.assertConsumedInOrder(sent);
      }
    }
  }

  static void beginMove(KeelClient client, String group) {
    client
        .admin()
        .alterTopic(
            TOPIC, OptionalInt.empty(), Optional.empty(), OptionalLong.empty(), List.of(group));
  }

  static void awaitMove(KeelClient client, String group) {
    Progress.untilDespite(
        Exception.class,
        () -> client.admin().describeTopic(TOPIC).getTopic().getSpread(),
        spread ->
            spread.getHeadsList().stream()
                .allMatch(
                    queue -> queue >= 0 && spread.getGroups(spread.getHomes(queue)).equals(group)));
  }

  private static boolean isListed(KeelClient client, Node broker) {
    return client.admin().clusterStatus().groups().stream()
        .flatMap(group -> group.route().getReplicasList().stream())
        .anyMatch(replica -> replica.getNode().equals(broker.id()));
  }

  private static int queues(KeelClient client) {
    return client.admin().describeTopic(TOPIC).getQueuesCount();
  }

  private static List<Integer> stored(KeelClient client) {
    var numbers = new ArrayList<Integer>();
    try (Reader reader = client.reader(TOPIC).open()) {
      reader.forEach(message -> numbers.add(Integer.valueOf(message.bodyText())));
    }
    return numbers.stream().sorted().toList();
  }
}
