package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.bench.access.SecureSetup;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a running cluster changes from plaintext to mutual TLS without a failed send. Method: the
 * steps of docs/tls.md, each a restart of one node after the other, while a producer sends.
 */
@Tag("cluster")
class TlsChangeTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  @Test
  void noSendFailsWhileTheClusterChangesToTls(@TempDir Path folder) throws IOException {
    SecureSetup setup = SecureSetup.in(folder);
    ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    var results = new ConcurrentLinkedQueue<CompletableFuture<?>>();
    TestCluster cluster = CLUSTERS.create(TestClusters.PATIENT).start();
    try (var client =
            KeelClient.builder().endpoints(cluster.endpoints()).callTimeout(DEADLINE).build();
        Producer producer = client.producer().deliveryTimeout(DEADLINE).open()) {
      client.admin().createTopic("orders", 1);
      var sending =
          timer.scheduleAtFixedRate(
              () -> results.add(producer.send(OutgoingMessage.of("orders", "m"))),
              0,
              5,
              TimeUnit.MILLISECONDS);

      for (String step : List.of("accept", "use", "require")) {
        Map<String, String> settings = setup.settings();
        settings.keySet().removeAll(Set.of("users.file", "users.key.file", "tls.clients"));
        settings.put("tls.members", step);
        for (Node node : cluster.nodes()) {
          cluster.stopNode(node, DEADLINE);
          cluster.configure(node, settings);
          cluster.startNode(node);
          cluster.awaitReady(cluster.nodes(), DEADLINE);
        }
      }
      cluster.kill(cluster.leader());
      producer.sendSync(OutgoingMessage.of("orders", "last"));
      assertFalse(sending.isDone());
      timer.shutdown();
      Operator.eventually(() -> assertTrue(timer.isTerminated()));

      results.forEach(CompletableFuture::join);
      assertEquals(
          results.size() + 1, client.admin().describeTopic("orders").getQueues(0).getEndOffset());
      assertTrue(
          client
              .admin()
              .describeServer(cluster.leader().client().toString(), false)
              .getGapsList()
              .stream()
              .noneMatch(gap -> gap.getAction().contains("tls.members")));
    } finally {
      timer.shutdownNow();
    }
  }
}
