package io.keelmq.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.keelmq.client.KeelClient;
import io.keelmq.common.HostPort;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.remoting.RequestCode;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Three brokers on one machine hold a stable address. */
@Tag("cluster")
class HeldAddressTest {
  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final Duration WITHIN = Duration.ofMinutes(2);

  private final HostPort address = new HostPort(Node.HOST, FreePorts.next());
  private final StableAddress stable = new StableAddress(address);

  /** The drain outlasts the test, so only the departure of its client can end it. */
  private final TestCluster cluster =
      CLUSTERS.create(
          Map.of("client.stable.listen", address.toString(), "remoting.drain", "10m"),
          TestClusters.PATIENT);

  @Test
  @EnabledOnOs(OS.LINUX)
  void newConnectionsReachTheLeaderAndAreNeverRefused() {
    start();
    stable.awaitNewConnectionsAt(cluster.leader());

    try (var client = KeelClient.connect(cluster.endpoints())) {
      client.admin().withTimeout(WITHIN).transferLeadership("g0", cluster.followers().get(0).id());
    }
    stable.awaitNewConnectionsAt(cluster.leader());

    Node dead = cluster.leader();
    cluster.kill(dead);
    assertNotEquals(dead.id(), stable.nodeOfNewConnection());
    stable.awaitNewConnectionsAt(cluster.leader());
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aStoppingHolderServesItsRemotingClientsUntilTheRoutesHaveLedThemAway() throws IOException {
    HostPort nameServer = start();
    Node holder = cluster.leader();
    stable.awaitNewConnectionsAt(holder);
    Set<HostPort> others =
        cluster.followers().stream().map(Node::client).collect(Collectors.toSet());

    CompletableFuture<Void> stopped;
    try (var client = RemotingTestClient.connect(address.port())) {
      Progress.untilEquals(0, () -> send(client));
      stopped = CompletableFuture.runAsync(() -> cluster.stopNode(holder, WITHIN));
      List<HostPort> detour =
          Progress.until(() -> StableAddress.remotingRoute(nameServer), others::containsAll);

      assertEquals(1, detour.size());
      Progress.untilEquals(0, () -> send(client));
      assertFalse(stopped.isDone());
    }
    stopped.join();

    stable.awaitInRoutesOf(nameServer);
  }

  @Test
  void aBrokerIsNotReadyUntilAnotherProgramHasLeftThePort() throws IOException {
    cluster.expectErrors("client.stable.listen=.* cannot be opened");
    CompletableFuture<HostPort> started;
    try (var other = new ServerSocket(address.port(), 1, InetAddress.getByName(address.host()))) {
      started = CompletableFuture.supplyAsync(this::start);

      String reason =
          "client.stable.listen=127.0.0.1:%d cannot be opened".formatted(other.getLocalPort());
      Progress.until(
          () -> cluster.status(cluster.node("n1")).reason(), it -> it.startsWith(reason));
    }

    started.join();
  }

  /** Returns the address of a name server. */
  private HostPort start() {
    cluster.start();
    try (var client = KeelClient.connect(cluster.endpoints())) {
      client.admin().withTimeout(WITHIN).createTopic(StableAddress.TOPIC, 1);
    }
    HostPort nameServer = cluster.nameServers().get(0).client();
    stable.awaitInRoutesOf(nameServer);
    return nameServer;
  }

  private static int send(RemotingTestClient client) {
    return client
        .call(
            RequestCode.SEND.number(),
            Map.of("topic", StableAddress.TOPIC, "queueId", "0"),
            new byte[1])
        .code();
  }
}
