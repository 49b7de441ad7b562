package io.keelmq.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.keelmq.chaos.network.Haproxy;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.common.HostPort;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.remoting.RequestCode;
import io.keelmq.sdk.SdkRoutes;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import io.keelmq.testing.Tools;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.GetReplicaStatusRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
  void clientsGetOneAddressThatFollowsTheLeader() throws IOException {
    Tools.require("haproxy");
    var haproxy = new Haproxy(forBrokers, forNameServers, List.of());
    TestCluster cluster = CLUSTERS.create(haproxy.settings(), TestClusters.PATIENT).start();
    try (haproxy;
        var client = KeelClient.connect(cluster.endpoints())) {
      // HAProxy does not run yet, so this client has to call the brokers themselves.
      client.admin().withTimeout(WITHIN).createTopic("orders", 4);
      haproxy.start(cluster);

      assertRoutesHaveOnlyTheStableAddress();
      Node leader = cluster.leader();
      awaitNewConnectionsAt(leader);
      continuesAfterTheDeathOf(leader, cluster);
      awaitNewConnectionsAt(cluster.leader());
    }
  }

  private void assertRoutesHaveOnlyTheStableAddress() throws IOException {
    for (HostPort server : List.of(forNameServers, forBrokers)) {
      Progress.untilDespite(
          StatusRuntimeException.class,
          () -> SdkRoutes.ofProducers(server, "orders"),
          Set.of(forBrokers)::equals);
      assertEquals(Set.of(forBrokers), SdkRoutes.ofConsumers(server, "orders"));
    }
    try (var remoting = RemotingTestClient.connect(forNameServers.port())) {
      byte[] body = remoting.call(RequestCode.GET_ROUTE.number(), Map.of("topic", "orders")).body();
      String route = new String(body, StandardCharsets.UTF_8);
      assertTrue(route.contains(forBrokers.toString()) && !route.contains("keelmq-2"), route);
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

  /** Several in a row, because one could get there by chance. */
  private void awaitNewConnectionsAt(Node broker) {
    Progress.untilDespite(
        StatusRuntimeException.class,
        () -> List.of(nodeOfNewConnection(), nodeOfNewConnection(), nodeOfNewConnection()),
        nodes -> nodes.stream().allMatch(broker.id()::equals));
  }

  private String nodeOfNewConnection() {
    ManagedChannel channel =
        Grpc.newChannelBuilder(forBrokers.toString(), InsecureChannelCredentials.create()).build();
    try {
      return AdminGrpc.newBlockingStub(channel)
          .getReplicaStatus(GetReplicaStatusRequest.getDefaultInstance())
          .getNode();
    } finally {
      channel.shutdownNow();
    }
  }
}
