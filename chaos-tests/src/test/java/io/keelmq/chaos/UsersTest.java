package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.doctor.NetworkProbe;
import io.keelmq.client.doctor.OpsResponse;
import io.keelmq.common.Credentials;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.testing.Progress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: if all brokers and name servers have users, the cluster works only for clients with a
 * secret. Method: a cluster whose leader dies.
 */
@Tag("cluster")
class UsersTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final Duration WITHIN = Duration.ofMinutes(1);

  @TempDir private Path folder;

  @BeforeEach
  void setUser() throws Exception {
    // The client that initializes the group uses these properties.
    System.setProperty("keelmq.access.key", "alice");
    System.setProperty(
        "keelmq.secret.file",
        Files.writeString(folder.resolve("secret"), "wonderland\n").toString());
  }

  @AfterEach
  void clearUser() {
    System.clearProperty("keelmq.access.key");
    System.clearProperty("keelmq.secret.file");
  }

  @Test
  void membersAuthenticateEachOtherAndOthersAreRefused() throws Exception {
    Path users = Files.writeString(folder.resolve("users"), "cluster=queen\nalice=wonderland\n");

    TestCluster cluster = CLUSTERS.create(Map.of("users.file", users.toString())).start();
    try (var alice = KeelClient.connect(cluster.endpoints());
        var eve = KeelClient.builder().endpoints(cluster.endpoints()).user("alice", "x").build();
        var producer = alice.producer().open()) {
      alice.admin().createTopic("orders", 1);
      producer.sendSync(OutgoingMessage.builder("orders").queue(0).body("m0").build());

      cluster.kill(cluster.leader());

      var second = producer.sendSync(OutgoingMessage.builder("orders").queue(0).body("m1").build());
      assertEquals(1, second.offset());
      assertThrows(RequestRejected.class, () -> eve.admin().topics());
    }
  }

  @Test
  void metricsNeedALoginAtEachServerUnlessTheyAreOpened() throws Exception {
    Path users = Files.writeString(folder.resolve("users"), "cluster=queen\nalice=wonderland\n");
    TestCluster cluster = CLUSTERS.create(Map.of("users.file", users.toString())).start();

    for (Node node : cluster.nodes()) {
      assertEquals(401, status(node, "/metrics", Optional.empty()), node.id());
      assertEquals(401, status(node, "/metrics", Optional.of(new Credentials("alice", "x"))));
      assertEquals(
          200, status(node, "/metrics", Optional.of(new Credentials("alice", "wonderland"))));
      assertEquals(200, status(node, "/health", Optional.empty()));
    }
    try (var alice = KeelClient.connect(cluster.endpoints())) {
      // The doctor reads the metrics of each broker that answers within its two seconds.
      var doctor = new NetworkProbe(alice, InstantSource.system());
      Progress.untilEquals(cluster.brokers().size(), () -> doctor.observe().pages().size());
    }

    Node opened = cluster.nameServers().get(0);
    cluster.kill(opened);
    cluster.configure(opened, Map.of("users.file", users.toString(), "users.metrics", "open"));
    cluster.startNode(opened);
    cluster.awaitReady(List.of(opened), WITHIN);
    assertEquals(200, status(opened, "/metrics", Optional.empty()));
  }

  private static int status(Node node, String path, Optional<Credentials> user) {
    return OpsResponse.get(node.ops().toString(), path, user, WITHIN, line -> false)
        .orElseThrow()
        .status();
  }
}
