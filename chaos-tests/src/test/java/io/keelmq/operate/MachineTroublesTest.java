package io.keelmq.operate;

import static io.keelmq.operate.Operator.DEADLINE;
import static io.keelmq.operate.Operator.assertHas;

import io.keelmq.chaos.disks.FaultyBroker;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.ScratchCluster;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: metrics, doctor, console and explain name a wrong clock, an overloaded leader and a replica
 * that is behind.
 */
@Tag("chaos")
@Tag("long")
class MachineTroublesTest {
  @Test
  void namesTheCauses(@TempDir Path folder) throws Exception {
    Path stall = folder.resolve("stall");
    String slowDisk = "-Dkeelmq.test.disk.bytes.per.second=1000000";
    try (var scratch =
        ScratchCluster.create(options ->
            options
                .withBrokerSettings(Map.of("disk.stall", "10m"))
                .withBrokerMain(FaultyBroker.class)
                .withNodeJvm(
                    Map.of(
                        "n1",
                        List.of(slowDisk),
                        "n2",
                        List.of(slowDisk, "-D" + FaultyBroker.CLOCK_OFFSET + "=-60000"),
                        "n3",
                        List.of("-Dkeelmq.test.disk.fault=" + stall))))) {
      LocalCluster cluster = scratch.cluster();
      cluster.start(DEADLINE);
      try (var client =
              KeelClient.builder().endpoints(cluster.endpoints()).callTimeout(DEADLINE).build();
          var producer = client.producer().open()) {
        client.admin().createTopic("orders", 1);
        if (!cluster.leader().id().equals("n1")) {
          client.admin().transferLeadership("", "n1");
        }
        Files.writeString(stall, "stall");
        for (int i = 0; i < 10_500; i++) {
          producer.sendSync(OutgoingMessage.of("orders", "m"));
        }
        producer.sendSync(
            OutgoingMessage.builder("orders").messageId("large").body(new byte[2 << 20]).build());

        URI console = URI.create("http://" + cluster.node("n1").ops() + "/console/");
        for (String answer :
            List.of(
                Operator.send(Operator.call(console, "health", "{}")).body(),
                Operator.keelmq(cluster.endpoints(), "message explain large -o json"))) {
          Map.of("LEADER_OVERLOADED", "n1", "CLOCK_SKEW", "n2", "REPLICA_LAGS", "n3")
              .forEach((kind, node) -> assertHas(answer, kind + "\",\"subject\":\"" + node));
        }
        assertHas(Operator.get(console.resolve("/metrics")), "LEADER_OVERLOADED");
      } finally {
        Files.deleteIfExists(stall);
      }
    }
  }
}
