package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.disks.DiskFigures;
import io.keelmq.chaos.disks.FailingDisks;
import io.keelmq.chaos.disks.FaultyBroker;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.Node;
import io.keelmq.local.Seed;
import io.keelmq.testing.Seeds;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: a leader whose fsync fails or does not return gives up leadership. No acknowledged message
 * is lost, and the replica recovers without an operator. Method: one round of {@link FailingDisks},
 * checked against the history of the run.
 */
@Tag("cluster")
class DiskErrorTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  @Test
  void leadershipMovesAndTheReplicaRecovers() {
    TestCluster cluster = CLUSTERS.create(FailingDisks.SETTINGS);
    Seed seed = new Seed(Seeds.one(1));
    var figures = new DiskFigures();
    var disks = new FailingDisks(cluster.dir(), figures);
    for (Node broker : cluster.brokers()) {
      cluster.useDisk(broker, FaultyBroker.diskFailingAs(disks.fault(broker.id())));
    }

    cluster.expectErrors(
        "the log is poisoned",
        "append failed",
        "fail to appendEntries",
        "EIO",
        "Input/output error");
    // JRaft has no last entry after a failed append, and a request for a vote can still ask for it.
    cluster.expectErrors("(?s)Handle LogManagerImpl disruptor event error.*NullPointerException");

    ChaosResult result = new ChaosRun(cluster.start(), FailingDisks.plan(seed, 1)).run(disks::run);

    System.out.println(result.text() + "\n" + figures.json());
    assertTrue(result.holds(), result::text);
    assertEquals(0, result.counts().failed() + result.counts().unknown(), result::text);
  }
}
