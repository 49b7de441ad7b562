package io.keelmq.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.chaos.network.Haproxy;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.common.HostPort;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Tools;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: the set-up of docs/stable-address.md works for all protocols. Method: a real HAProxy runs
 * with the configuration of the distribution. {@code scripts/chaos --haproxy} adds RocketMQ's
 * clients, silent machines and the packet filter.
 */
@Tag("system")
class HaproxyTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final Duration WITHIN = Duration.ofMinutes(2);

  private final HostPort forBrokers = new HostPort(Node.HOST, FreePorts.next());
  private final HostPort forNameServers = new HostPort(Node.HOST, FreePorts.next());

  @Test
  void clientsGetOneAddressThatFollowsTheLeader() {
    Tools.require("haproxy");
    var haproxy = new Haproxy(forBrokers, forNameServers, List.of());
    TestCluster cluster = CLUSTERS.create(haproxy.settings(), TestClusters.PATIENT).start();
    try (haproxy;
        var client = KeelClient.connect(cluster.endpoints())) {
      // HAProxy does not run yet, so this client has to call the brokers themselves.
      client.admin().withTimeout(WITHIN).createTopic("orders", 4);
      haproxy.start(cluster);

      var stable = new StableAddress(forBrokers);
      stable.awaitInRoutesOf(forNameServers);
      Node leader = cluster.leader();
      stable.awaitNewConnectionsAt(leader);
      continuesAfterTheDeathOf(leader, cluster);
      stable.awaitNewConnectionsAt(cluster.leader());
    }
  }

  private void continuesAfterTheDeathOf(Node leader, TestCluster cluster) {
    try (var client = KeelClient.connect(forNameServers.toString());
        Producer producer = client.producer().deliveryTimeout(WITHIN).open()) {
      assertEquals(0, send(producer));

      cluster.kill(leader);

      assertEquals(1, send(producer));
    }
  }

  private static long send(Producer producer) {
    return producer.sendSync(OutgoingMessage.builder("orders").key("k").body("b").build()).offset();
  }
}
