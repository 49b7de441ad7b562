package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.RequestRejected;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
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
}
