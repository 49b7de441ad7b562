package io.keelmq.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.remoting.RequestCode;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A broker that stops leaves the routes of Remoting clients, and serves until they have left. */
@Tag("chaos")
@Tag("system")
class RemotingRestartTest {

  private static final Duration PATIENCE = Duration.ofSeconds(90);

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  @Test
  void aStoppingBrokerLeavesTheRoutesAndWaitsForItsClient() {
    TestCluster cluster = CLUSTERS.create(Map.of("remoting.drain", "10m")).start();
    Node broker = cluster.brokers().get(0);
    String address = '"' + broker.client().toString() + '"';

    try (var tool = RemotingTestClient.connect(cluster.nameServers().get(0).clientPort())) {
      Progress.until(() -> brokers(tool), found -> found.contains(address));
      Progress.until(
          () -> brokers(tool), found -> found.contains("{0:\"" + cluster.leader().client()));
      CompletableFuture<Void> stopped;
      try (var client = RemotingTestClient.connect(broker.clientPort())) {
        assertEquals(0, unregister(client));

        stopped =
            CompletableFuture.runAsync(
                () -> cluster.stopNode(broker, PATIENCE), task -> new Thread(task).start());

        await("the stopping broker leaves the route")
            .atMost(PATIENCE)
            .until(() -> !brokers(tool).contains(address));
        assertEquals(0, unregister(client));
        assertFalse(stopped.isDone());
      }
      await("the broker stops").atMost(PATIENCE).until(stopped::isDone);
      stopped.join();

      cluster.startNode(broker);
      Progress.until(() -> brokers(tool), found -> found.contains(address));
    }
  }

  @Test
  void theRoutesBypassALoadBalancerWhileABrokerDrainsDirectly() {
    String balancer = "127.0.0.1:" + FreePorts.next();
    Map<String, String> settings =
        Map.of(
            "remoting.address", balancer, "remoting.drain.direct", "on", "remoting.drain", "10m");
    TestCluster cluster = CLUSTERS.create(settings).start();
    Node broker = cluster.brokers().get(0);

    try (var tool = RemotingTestClient.connect(cluster.nameServers().get(0).clientPort())) {
      Progress.until(() -> brokers(tool), found -> found.contains(balancer));
      CompletableFuture<Void> stopped;
      try (var client = RemotingTestClient.connect(broker.clientPort())) {
        assertEquals(0, unregister(client));

        stopped =
            CompletableFuture.runAsync(
                () -> cluster.stopNode(broker, PATIENCE), task -> new Thread(task).start());

        String detour = Progress.until(() -> brokers(tool), found -> !found.contains(balancer));
        assertTrue(
            cluster.brokers().stream()
                .anyMatch(other -> !other.equals(broker) && detour.contains(other.client() + "\"")),
            detour);
        assertEquals(0, unregister(client));
      }
      stopped.join();

      Progress.until(() -> brokers(tool), found -> found.contains(balancer));
    }
  }

  private static String brokers(RemotingTestClient tool) {
    return tool.call(RequestCode.GET_CLUSTER.number(), Map.of()).text();
  }

  private static int unregister(RemotingTestClient client) {
    return client
        .call(RequestCode.UNREGISTER.number(), Map.of("clientID", "c", "producerGroup", "p"))
        .code();
  }
}
