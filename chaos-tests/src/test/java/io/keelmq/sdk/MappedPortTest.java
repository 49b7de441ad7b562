package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.KeelClient;
import io.keelmq.common.HostPort;
import io.keelmq.local.Forwarder;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.ScratchCluster;
import java.util.Map;
import java.util.Set;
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
            ScratchCluster.create(options ->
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

      HostPort mapped = HostPort.parse(forwarder.address());
      assertEquals(Set.of(mapped), SdkRoutes.ofProducers(mapped, "mapped-normal"));
      SdkRun.Outcome outcome = SDK.run(forwarder.address());

      SDK.scenarios().forEach(outcome::check);
      assertTrue(forwarder.connections() > before, "the SDK must use the mapped port");
    }
  }
}
