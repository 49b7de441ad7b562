package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.keelmq.client.KeelClient;
import io.keelmq.local.Forwarder;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.ScratchCluster;
import io.keelmq.rocketmq.v2.MessagingServiceGrpc;
import io.keelmq.rocketmq.v2.QueryRouteRequest;
import io.keelmq.rocketmq.v2.Resource;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: SDKs can use a broker in a container that they reach only through one mapped port. Method:
 * a forwarder simulates the mapping, and the broker advertises its address. RocketMQ's Java SDK
 * runs its scenarios with this address only.
 */
@Tag("chaos")
@Tag("long")
class MappedPortTest {

  private static final SdkRun SDK = new SdkRun("mapped", Toolchain.JAVA, "5.2.0", "");

  @Test
  void sdksNeedOnlyTheMappedPort() throws Exception {
    try (var forwarder = Forwarder.open();
        var scratch =
            ScratchCluster.create(
                options ->
                    options
                        .withBrokers(1)
                        .withBrokerSettings(Map.of("client.advertised", forwarder.address())))) {
      LocalCluster cluster = scratch.cluster();
      forwarder.leadTo(cluster.brokers(), broker -> true);
      cluster.start(LocalCluster.START_DEADLINE);
      try (var client = KeelClient.connect(cluster.endpoints())) {
        SDK.createTopics(client.admin());
      }
      int before = forwarder.connections();

      assertEquals(List.of(forwarder.port()), ports(forwarder.port()));
      SdkRun.Outcome outcome = SDK.run(forwarder.address());

      SDK.scenarios().forEach(outcome::check);
      assertTrue(forwarder.connections() > before, "the SDK must use the mapped port");
    }
  }

  /** The ports of all brokers in the route. */
  private static List<Integer> ports(int port) {
    ManagedChannel channel =
        Grpc.newChannelBuilder("127.0.0.1:" + port, InsecureChannelCredentials.create()).build();
    var headers = new Metadata();
    headers.put(Metadata.Key.of("x-mq-client-id", Metadata.ASCII_STRING_MARSHALLER), "asks");
    try {
      return MessagingServiceGrpc.newBlockingStub(channel)
          .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
          .queryRoute(
              QueryRouteRequest.newBuilder()
                  .setTopic(Resource.newBuilder().setName("mapped-normal"))
                  .build())
          .getMessageQueuesList()
          .stream()
          .flatMap(queue -> queue.getBroker().getEndpoints().getAddressesList().stream())
          .map(address -> address.getPort())
          .distinct()
          .collect(Collectors.toList());
    } finally {
      channel.shutdownNow();
    }
  }
}
