package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.testing.Progress;
import io.keelmq.v1.Activity;
import io.keelmq.v1.GetActivityRequest;
import io.keelmq.v1.OpenConnection;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What the console shows of a running cluster stays true over time. */
@Tag("cluster")
class OperatorsViewTest {
  private static final Duration WITHIN = Duration.ofMinutes(2);

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  /** The leader leaves out the samples of a replica that does not answer in time. */
  private final TestCluster cluster =
      CLUSTERS.create(TestClusters.PATIENT.withLeastCallLimit(WITHIN)).start();

  private KeelClient client() {
    KeelClient client =
        KeelClient.builder().endpoints(cluster.endpoints()).callTimeout(WITHIN).build();
    client.admin().createTopic("t", 1);
    return client;
  }

  @Test
  void aRestartedLeaderShowsTheTimeBeforeItsRestart() {
    try (var client = client()) {
      var request = GetActivityRequest.newBuilder().setTopic("t").setWithSamples(true).build();
      Activity before =
          Progress.until(
              () -> client.inspector().activity(request), it -> it.getSamplesCount() >= 3);
      Node restarted = cluster.followers().get(0);

      cluster.kill(restarted);
      cluster.startNode(restarted);
      cluster.awaitReady(List.of(restarted), WITHIN);
      client.admin().transferLeadership("g0", restarted.id());

      Activity after =
          Progress.until(
              () -> client.inspector().activity(request), it -> it.getSamplesCount() > 0);
      assertEquals(restarted.id(), cluster.leader().id());
      assertTrue(
          after.getSamples(0).getTimeMillis() <= before.getSamples(1).getTimeMillis(),
          after.toString());
    }
  }

  @Test
  void aRequestOnAnOpenStreamCountsAsACall() {
    try (var operator = client();
        var application = client();
        var producer = application.producer().open()) {
      String leader = cluster.leader().client().toString();
      Supplier<Long> lastCallAfterASend =
          () -> {
            producer.sendSync(OutgoingMessage.builder("t").body("m").build());
            return operator.admin().connections(leader).getConnectionsList().stream()
                .filter(OpenConnection::getProduces)
                .mapToLong(OpenConnection::getCalledMillis)
                .max()
                .orElseThrow();
          };

      for (int send = 0; send < 20; send++) {
        long beforeMillis = System.currentTimeMillis();
        assertTrue(lastCallAfterASend.get() >= beforeMillis);
      }
    }
  }
}
