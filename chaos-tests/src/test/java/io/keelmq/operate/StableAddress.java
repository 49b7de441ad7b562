package io.keelmq.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.keelmq.common.HostPort;
import io.keelmq.local.Node;
import io.keelmq.remoting.RequestCode;
import io.keelmq.sdk.SdkRoutes;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.GetReplicaStatusRequest;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** What clients find at a stable address, and in the routes of the topic {@link #TOPIC}. */
record StableAddress(HostPort address) {
  static final String TOPIC = "orders";

  /** So many cannot reach the same broker by chance. */
  private static final int IN_A_ROW = 12;

  void awaitInRoutesOf(HostPort nameServer) {
    for (HostPort server : List.of(nameServer, address)) {
      Progress.untilDespite(
          StatusRuntimeException.class,
          () -> SdkRoutes.ofProducers(server, TOPIC),
          Set.of(address)::equals);
      assertEquals(Set.of(address), SdkRoutes.ofConsumers(server, TOPIC));
    }
    Progress.until(() -> remotingRoute(nameServer), List.of(address)::equals);
  }

  static List<HostPort> remotingRoute(HostPort nameServer) throws IOException {
    try (var client = RemotingTestClient.connect(nameServer.port())) {
      String route = client.call(RequestCode.GET_ROUTE.number(), Map.of("topic", TOPIC)).text();
      return Pattern.compile("127\\.0\\.0\\.1:[0-9]+")
          .matcher(route)
          .results()
          .map(found -> HostPort.parse(found.group()))
          .toList();
    }
  }

  void awaitNewConnectionsAt(Node broker) {
    Progress.untilDespite(
        StatusRuntimeException.class,
        () -> Stream.generate(this::nodeOfNewConnection).limit(IN_A_ROW).toList(),
        nodes -> nodes.stream().allMatch(broker.id()::equals));
  }

  String nodeOfNewConnection() {
    ManagedChannel channel =
        Grpc.newChannelBuilder(address.toString(), InsecureChannelCredentials.create()).build();
    try {
      return AdminGrpc.newBlockingStub(channel)
          .getReplicaStatus(GetReplicaStatusRequest.getDefaultInstance())
          .getNode();
    } finally {
      channel.shutdownNow();
    }
  }
}
