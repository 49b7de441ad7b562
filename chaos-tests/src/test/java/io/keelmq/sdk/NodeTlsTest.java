package io.keelmq.sdk;

import io.keelmq.client.KeelClient;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.ScratchCluster;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs the scenarios of Node's SDK with TLS, on a cluster like that of {@link SdkTest}. Node
 * refuses TLS to an IP address, so these brokers have host names.
 */
@Tag("chaos")
@Tag("system")
class NodeTlsTest {
  private static final SdkRun SDK = new SdkRun("node-tls", Toolchain.NODE, "", "tls");
  private static final Map<String, String> HOST_NAMES =
      Map.of("client.advertised", "localhost:{client.port}");
  private static final int BROKER_GROUPS = 2;

  @Test
  void allScenariosPass() throws Exception {
    try (var scratch = ScratchCluster.create(options -> options.withBrokerSettings(HOST_NAMES))) {
      LocalCluster cluster = scratch.cluster();
      cluster.start(LocalCluster.START_DEADLINE);
      cluster.addGroups(BROKER_GROUPS, LocalCluster.START_DEADLINE);
      Toolchain.trust(SdkTest.certificates(cluster));
      try (var client = KeelClient.connect(cluster.endpoints())) {
        SDK.createTopics(client.admin());
      }

      SdkRun.Outcome outcome = SDK.run("localhost:" + cluster.brokers().getFirst().clientPort());

      SDK.scenarios()
          .forEach(scenario -> outcome.check(scenario, () -> NodeLogs.warnings(cluster)));
    }
  }
}
