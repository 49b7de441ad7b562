package io.keelmq.operate;

import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.OpsProbe;
import io.keelmq.testing.Progress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;

/** Makes the brokers of a test move messages to an archive in a folder. */
public final class Archiving {
  /** Brokers free disk space only when they gain 16 MiB. */
  private static final int FILLING_MIB = 20;

  private Archiving() {}

  public static Map<String, String> settings(Path store) {
    return new HashMap<>(
        Map.of(
            "archive.url", "file://" + store, "archive.after", "1s", "log.segment.bytes", "1MiB"));
  }

  /**
   * Returns when no broker has the messages that were sent before on its disk.
   *
   * @param filling a new topic, which takes the messages that push them out
   */
  public static void moveAll(LocalCluster cluster, String filling) {
    double sentIndex = OpsProbe.metric(cluster.leader(), "keelmq_applied_index");
    var body = new byte[1 << 20];
    new Random(1).nextBytes(body);
    try (var client = KeelClient.connect(cluster.endpoints());
        var producer = client.producer().deliveryTimeout(Operator.DEADLINE).open()) {
      client.admin().withTimeout(Operator.DEADLINE).createTopic(filling, 1);
      for (int i = 0; i < FILLING_MIB; i++) {
        producer.sendSync(OutgoingMessage.builder(filling).body(body).build());
      }
    }
    for (var broker : cluster.brokers()) {
      Progress.until(
          () -> OpsProbe.metric(broker, "keelmq_log_first_index"), first -> first > sentIndex);
    }
  }
}
