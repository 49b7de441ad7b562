package io.keelmq.chaos.drills;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.DataFolder;
import io.keelmq.chaos.drills.DamageRound.Outcome;
import io.keelmq.chaos.faults.DamageKind;
import io.keelmq.chaos.faults.DamageKind.How;
import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.embedded.TestCluster;
import io.keelmq.embedded.TestClusters;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.Seed;
import io.keelmq.testing.Progress;
import io.keelmq.testing.Seeds;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Goal: the group repairs the damage of one replica without an operator. The replica returns as a
 * new incarnation and votes again. No message is lost, and no replica serves wrong data. Method: in
 * a cluster under load, stop one replica after the other and flip, truncate and delete its files.
 * {@code DamageRounds} tests each kind of damage alone.
 */
@Tag("chaos")
@Tag("system")
class DamageRepairTest {

  @RegisterExtension static final TestClusters CLUSTERS = new TestClusters();

  private static final Duration PROGRESS = Duration.ofSeconds(60);

  private final List<String> report = new ArrayList<>();

  @Test
  void aDamagedReplicaIsRepairedByTheGroup() {
    Seed seed = new Seed(Seeds.one(1));
    TestCluster cluster = start();
    var plan = new ChaosPlan("damage-repair", seed, DamageRounds.workload(), 700, 0);

    ChaosResult result =
        new ChaosRun(cluster, plan)
            .run(faults -> {
              faults.awaitMoreOks(900, PROGRESS);
              Random random = seed.random();
              repairs(faults, follower(faults), How.FLIP, random, DamageKind.SEALED_SEGMENT);
              repairs(
                  faults,
                  faults.cluster().leader(),
                  How.CUT,
                  random,
                  DamageKind.ACTIVE_SEGMENT,
                  DamageKind.BOUNDS,
                  DamageKind.SNAPSHOT_LISTING);
            });

    System.out.println(result.text() + "\n" + String.join("\n", report));
    assertTrue(result.holds(), result::text);
    assertEquals(0, result.counts().failed() + result.counts().unknown(), result::text);
  }

  /**
   * Goal: no data is quarantined if it may be the last copy. Method: damage {@code first.meta} of
   * two of three replicas. Both must wait and report it. When one is restored, the group repairs
   * the other one.
   */
  @Test
  void noDataIsQuarantinedWhileAMajorityIsDamaged() {
    Seed seed = new Seed(Seeds.one(1));

    TestCluster cluster = start();
    List<Node> damaged = cluster.brokers().subList(0, 2);
    cluster.brokers().forEach(node -> cluster.stopNode(node, PROGRESS));
    var folders = new HashMap<Node, List<String>>();
    for (Node node : damaged) {
      var folder = new DataFolder(cluster.dataDir(node));
      folder.copyTo(folder.path().resolveSibling(node.id() + "-sound"));
      DamageKind.BOUNDS.damage(folder.path(), How.FLIP, seed.random());
      folders.put(node, folder.contents());
    }

    cluster.brokers().forEach(cluster::startNode);

    for (Node node : damaged) {
      Progress.untilTrue(() -> shows(node, "keelmq_damage_waiting"), () -> cluster.status(node));
      assertEquals(folders.get(node), new DataFolder(cluster.dataDir(node)).contents());
    }
    Node restored = damaged.get(0);
    cluster.stopNode(restored, PROGRESS);
    var folder = new DataFolder(cluster.dataDir(restored));
    new DataFolder(folder.path().resolveSibling(restored.id() + "-sound")).copyTo(folder.path());
    cluster.startNode(restored);
    Node repaired = damaged.get(1);
    cluster.awaitVoter(repaired, LocalCluster.START_DEADLINE);
    cluster.awaitReady(cluster.brokers(), LocalCluster.START_DEADLINE);
    assertTrue(shows(repaired, "keelmq_damage_repairs_total"));
    assertTrue(Files.isDirectory(cluster.dataDir(repaired).resolve("set-aside-1")));
    assertFalse(Files.isDirectory(cluster.dataDir(restored).resolve("set-aside-1")));
  }

  private static TestCluster start() {
    TestCluster cluster = CLUSTERS.create(DamageRounds.SETTINGS);
    cluster.expectErrors("this replica is damaged", "rebuild this replica from its peers");
    return cluster.start();
  }

  private static boolean shows(Node node, String metric) {
    // The broker may still be starting.
    return OpsProbe.ifAnswered(node, metric).orElse(0) == 1;
  }

  private static Node follower(Faults faults) {
    LocalCluster cluster = faults.cluster();
    Node leader = cluster.leader();
    List<Node> others = cluster.brokers().stream().filter(node -> !node.equals(leader)).toList();
    return others.get(faults.draw(0, others.size()));
  }

  private void repairs(Faults faults, Node node, How how, Random random, DamageKind... kinds) {
    Outcome outcome = DamageRound.run(faults, "chaos", node, List.of(kinds), how, random);
    report.add("  " + outcome);
    assertEquals(kinds.length, outcome.damages().size(), outcome::toString);
    assertTrue(outcome.newIncarnation(), outcome::toString);
    assertEquals(1, outcome.repairs(), outcome::toString);
    assertTrue(outcome.found() >= 1, outcome::toString);
    assertEquals(0, outcome.wrong(), outcome::toString);
  }
}
