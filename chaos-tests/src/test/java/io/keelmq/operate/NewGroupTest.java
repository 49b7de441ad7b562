package io.keelmq.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.doctor.OpsPage;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A script can use every feature as soon as the command that creates a broker group returns. */
@Tag("cluster")
class NewGroupTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  @Test
  void everyReplicaHasItsFeatureLevelAtOnce() {
    TestCluster cluster = CLUSTERS.create();

    cluster.start(TestCluster.START_DEADLINE);
    assertHighestLevel(cluster);

    cluster.addGroups(2, TestCluster.START_DEADLINE);
    assertHighestLevel(cluster);
  }

  private static void assertHighestLevel(TestCluster cluster) {
    for (Node broker : cluster.brokers()) {
      var page = new OpsPage(cluster.metrics(broker).text().lines().toList(), 0, 0);
      assertEquals(
          page.sum("keelmq_feature_level_supported").orElseThrow(),
          page.sum("keelmq_feature_level").orElseThrow(),
          broker.id());
    }
  }
}
