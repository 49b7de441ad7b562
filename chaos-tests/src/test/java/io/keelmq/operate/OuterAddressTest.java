package io.keelmq.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.common.HostPort;
import io.keelmq.embedded.Cut;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Forwarder;
import io.keelmq.local.Node;
import io.keelmq.remoting.RequestCode;
import io.keelmq.sdk.SdkRoutes;
import io.keelmq.testing.FreePorts;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: a client gets the addresses of the listener that it has come through. Method: a forwarder
 * publishes the outer port of each broker under another number, as a container engine does. The
 * inner addresses drop the packets of clients.
 */
@Tag("cluster")
class OuterAddressTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final Duration WITHIN = Duration.ofMinutes(2);
  private static final String TOPIC = "orders";
  private static final int STORE_HOST_PORT_AT = 68;
  private static final List<Forwarder> PUBLISHED = new ArrayList<>();
  private static final HostPort NAME_SERVER = new HostPort(Node.HOST, FreePorts.next());

  private static TestCluster cluster;

  @BeforeAll
  static void start() {
    cluster = CLUSTERS.create(TestClusters.PATIENT);
    for (Node broker : cluster.brokers()) {
      int port = FreePorts.next();
      var published = Forwarder.open(any -> port, Duration.ZERO);
      PUBLISHED.add(published);
      published.leadTo(List.of(broker), any -> true);
      cluster.configure(
          broker,
          Map.of("outer.listen", Node.HOST + ":" + port, "outer.advertised", published.address()));
    }
    cluster.configure(cluster.nameServers().get(0), Map.of("outer.listen", NAME_SERVER.toString()));
    cluster.start();
    try (var client = KeelClient.connect(cluster.endpoints())) {
      client.admin().withTimeout(WITHIN).createTopic(TOPIC, 1);
    }
    Progress.until(() -> SdkRoutes.ofProducers(NAME_SERVER, TOPIC), outer()::equals);
  }

  @AfterAll
  static void stop() {
    PUBLISHED.forEach(Forwarder::close);
  }

  @Test
  void sdksGetTheAddressesOfTheirListener() {
    Set<HostPort> inner = cluster.brokers().stream().map(Node::client).collect(Collectors.toSet());

    for (HostPort server : outer()) {
      Progress.until(() -> SdkRoutes.ofProducers(server, TOPIC), outer()::equals);
    }
    // The name server forwards this query to the inner port of a broker.
    assertEquals(outer(), SdkRoutes.ofConsumers(NAME_SERVER, TOPIC));
    assertEquals(inner, SdkRoutes.ofProducers(cluster.nameServers().get(0).client(), TOPIC));
    assertEquals(inner, SdkRoutes.ofConsumers(cluster.brokers().get(0).client(), TOPIC));
  }

  @Test
  void remotingRoutesReceiptsAndMessagesHaveOuterAddresses() throws IOException {
    assertEquals(outer(), remotingBrokers(NAME_SERVER));
    assertFalse(remotingBrokers(cluster.nameServers().get(0).client()).removeAll(outer()));

    int port = PUBLISHED.get(0).port();
    try (var client = RemotingTestClient.connect(port)) {
      var send = Map.of("topic", TOPIC, "queueId", "0");
      var receipt =
          Progress.until(
              () -> client.call(RequestCode.SEND.number(), send, new byte[1]),
              answer -> answer.code() == 0);
      int storedAt = Integer.parseInt(receipt.field("msgId").substring(8, 16), 16);
      assertTrue(outer().contains(new HostPort(Node.HOST, storedAt)), receipt.field("msgId"));

      var pull =
          Map.of(
              "topic", TOPIC,
              "queueId", "0",
              "consumerGroup", "TOOLS_CONSUMER",
              "queueOffset", "0",
              "maxMsgNums", "1",
              "sysFlag", "4");
      byte[] message = client.call(RequestCode.PULL.number(), pull).body();
      assertEquals(port, ByteBuffer.wrap(message).getInt(STORE_HOST_PORT_AT));
    }
  }

  @Test
  void theJavaClientNeedsNoInnerAddress() {
    cluster.network().cut(cluster.brokers().stream().map(Cut::clientsTo).toArray(Cut[]::new));
    try (var client = KeelClient.connect(NAME_SERVER.toString());
        Producer producer = client.producer().deliveryTimeout(WITHIN).open()) {
      String id = producer.sendSync(OutgoingMessage.of(TOPIC, "from outside")).messageId();

      var read = new ArrayList<String>();
      try (var reader = client.reader(TOPIC).open()) {
        reader.forEach(message -> read.add(message.messageId()));
      }
      assertTrue(read.contains(id), read::toString);
      assertEquals(
          List.of("n1", "n2", "n3"),
          client.admin().withTimeout(WITHIN).clusterStatus().groups().get(0).replicas().stream()
              .map(replica -> replica.status().orElseThrow().getNode())
              .toList());
    } finally {
      cluster.network().heal();
    }
  }

  private static Set<HostPort> outer() {
    return PUBLISHED.stream()
        .map(published -> HostPort.parse(published.address()))
        .collect(Collectors.toSet());
  }

  private static Set<HostPort> remotingBrokers(HostPort nameServer) throws IOException {
    try (var client = RemotingTestClient.connect(nameServer.port())) {
      byte[] table = client.call(RequestCode.GET_CLUSTER.number(), Map.of()).body();
      return Pattern.compile("127\\.0\\.0\\.1:[0-9]+")
          .matcher(new String(table, StandardCharsets.UTF_8))
          .results()
          .map(found -> HostPort.parse(found.group()))
          .collect(Collectors.toCollection(HashSet::new));
    }
  }
}
