package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static io.keelmq.operate.Operator.assertHas;
import static io.keelmq.operate.Operator.eventually;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.Consumer;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.cli.CommandRun;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.v1.Topic;
import java.net.URI;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Goal: while a broker group has no majority, tools answer for the others and name it. */
@Tag("chaos")
@Tag("cluster")
class PartialAnswersTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  @Test
  void toolsNameTheGroupAndTheBrokerThatAreDown() throws Exception {
    TestCluster cluster = CLUSTERS.create().start();
    Node alone = cluster.followers().get(0);
    try (KeelClient client =
        KeelClient.builder().endpoints(cluster.endpoints()).callTimeout(DEADLINE).build()) {
      Operator.addGroup(client.admin(), "g1", alone.id());
      client.admin().createTopic("orders", 2);
      try (Producer producer = client.producer().open()) {
        for (int i = 0; i < 6; i++) {
          producer.sendSync(OutgoingMessage.builder("orders").queue(i % 2).body("m").build());
        }
      }
      client.admin().commitOffsets("billing", "orders", 0, Map.of(0, 1L, 1, 1L));
      rejectAMessageInGroup(client, "g1");
    }

    cluster.kill(alone);

    // A broker that is slow for a moment is named too.
    eventually(() -> assertNamesTheSilentBroker(cluster, alone));
    assertPartial(cluster, "group lag billing", "lag at least 2");
    assertPartial(cluster, "topic list", "orders");
    assertPartial(cluster, "topic describe orders -o json", "\"unreachable_groups\":[\"g1\"]");
    assertHas(
        CommandRun.at(
                cluster.endpoints(), "cluster", "groups", "remove", "g1", "--force", "--wait", "0")
            .errors()
            .toString(),
        "warning: this deletes all messages of broker group g1");
  }

  /** Leaves a dead letter topic that only one broker group has. */
  private static void rejectAMessageInGroup(KeelClient client, String group) {
    client
        .admin()
        .createTopic(Topic.newBuilder().setTopic("refunds").setQueues(1).build(), List.of(group));
    try (Producer producer = client.producer().open();
        Consumer consumer = client.consumer().group("paying").topic("refunds").open()) {
      producer.sendSync(OutgoingMessage.builder("refunds").body("m").build());
      consumer.receive(1, DEADLINE).get(0).deadLetter().join();
    }
    eventually(() -> assertHas(client.admin().topics().toString(), "%DLQ%paying"));
  }

  private static void assertNamesTheSilentBroker(TestCluster cluster, Node silent)
      throws Exception {
    for (String list : List.of("audit", "connections", "list")) {
      CommandRun run = CommandRun.at(cluster.endpoints(), "broker", list);
      assertHas(run.errors().toString(), "these brokers did not answer: " + silent.id());
      assertEquals(4, run.exitCode());
    }
    URI console = URI.create("http://" + cluster.leader().ops() + "/console/");
    for (String call : List.of("audit", "connections", "processes", "quotas")) {
      assertHas(
          Operator.send(Operator.call(console, call, "{}")).body(),
          "\"silent\":[\"" + silent.id() + "\"]");
    }
  }

  /**
   * The commands wait as long as their timeout, so it is short, and the first group may miss it.
   */
  private static void assertPartial(TestCluster cluster, String line, String output) {
    eventually(() -> {
      CommandRun run = CommandRun.at(cluster.endpoints(), (line + " --timeout 2s").split(" ", -1));
      assertHas(String.join("\n", run.output()), output);
      assertHas(String.join("\n", run.errors()), "these broker groups did not answer: g1");
      assertEquals(4, run.exitCode());
    });
  }
}
