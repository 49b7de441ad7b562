package io.keelmq.chaos;

import static io.keelmq.chaos.OrderedLoad.TOPIC;

import io.keelmq.client.KeelClient;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.Cut;
import io.keelmq.embedded.Cut.Link;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.testing.Progress;
import java.time.Duration;
import java.util.List;
import java.util.function.BiFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: two groups work together although their leaders lose each other. Method: both have the same
 * three brokers. A topic moves between them under load, and the cut never heals.
 */
@Tag("cluster")
class SeparatedLeadersTest {

  private static final Duration WITHIN = Duration.ofMinutes(2);

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  @Test
  void queuesMoveWhileOnlyTheThirdBrokerReachesBothLeaders() {
    moveDuring(Cut::between);
  }

  @Test
  void queuesMoveWhileOnlyRaftConnectsTheLeaders() {
    moveDuring((first, second) -> Cut.between(first, second).only(Link.FORWARDING));
  }

  private static void moveDuring(BiFunction<Node, Node, Cut> cut) {
    TestCluster cluster = CLUSTERS.create(TestClusters.PATIENT).start();
    List<Node> brokers = cluster.brokers();
    try (var client =
        KeelClient.builder().endpoints(cluster.endpoints()).callTimeout(WITHIN).build()) {
      client.admin().addBrokerGroup("g1", brokers.stream().map(Node::id).toList(), 3, WITHIN);
      CommandRun.at(cluster.endpoints(), "topic", "create", TOPIC, "--queues=2", "--groups=g0")
          .succeeded();
      client.admin().transferLeadership("g0", brokers.get(0).id());
      client.admin().transferLeadership("g1", brokers.get(1).id());

      try (var load = OrderedLoad.start(client, client.producer().deliveryTimeout(WITHIN).open());
          var consumer = load.consume()) {
        Progress.until(consumer::stats, stats -> stats.acknowledgedMessages() > 0);

        cluster.network().cut(cut.apply(brokers.get(0), brokers.get(1)));
        MovePartitionTest.beginMove(client, "g1");

        MovePartitionTest.awaitMove(client, "g1");
        load.assertConsumedInOrder(load.sent());
      }
    }
  }
}
