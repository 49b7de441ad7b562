package io.keelmq.chaos;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.bench.growth.SlowDisk;
import io.keelmq.client.doctor.OpsPage;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.local.Waiting;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.remoting.RequestCode;
import io.keelmq.testing.Progress;
import io.keelmq.testing.RemotingTestClient;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The leader's syncs become slow, but stay far below {@code disk.stall}. */
@Tag("cluster")
class SlowLeaderDiskTest {
  private static final Duration SLOW = Duration.ofMillis(200);

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private volatile String slowNode = "";

  @Test
  void aFasterFollowerTakesOverWhileNoSendFails() {
    TestCluster cluster =
        CLUSTERS.create(
            Map.of("remoting.create.topics", "on", "remoting.drain", "0s"), TestClusters.PATIENT);
    for (Node broker : cluster.brokers()) {
      cluster.useDisk(
          broker,
          SlowDisk.delayed(
              new RealDisk(),
              bytes -> {
                if (broker.id().equals(slowNode)) {
                  Waiting.pause(SLOW);
                }
              }));
    }
    Node slow = cluster.start().leader();
    try (var client = RemotingTestClient.connect(slow.clientPort())) {
      Progress.until(() -> send(client), code -> code == 0);

      slowNode = slow.id();

      await("another broker leads")
          .atMost(Duration.ofMinutes(1))
          .pollInSameThread()
          .until(() -> {
            assertEquals(0, send(client));
            return !cluster.leader().equals(slow);
          });
    }
    var page = new OpsPage(cluster.metrics(slow).text().lines().toList(), 0, 0);
    assertTrue(page.sum("keelmq_log_recent_force_seconds").orElseThrow() >= SLOW.toMillis() / 2e3);
  }

  private static int send(RemotingTestClient client) {
    return client
        .call(RequestCode.SEND.number(), Map.of("topic", "t", "queueId", "0"), new byte[1])
        .code();
  }
}
