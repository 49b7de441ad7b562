package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.StatusRuntimeException;
import io.keelmq.chaos.checks.Stored;
import io.keelmq.chaos.faults.Faults;
import io.keelmq.chaos.faults.ReplicaAccess;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.client.KeelClient;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.PortPlan;
import io.keelmq.local.Seed;
import io.keelmq.local.Waiting;
import io.keelmq.testing.Progress;
import io.keelmq.testing.Seeds;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: a broker refuses a data folder that belongs to another replica, has a newer format or is in
 * use. It prints one clear line and does not change the folder. A replica that has lost its data,
 * or finds damage while it runs, recovers without an operator. Clients notice nothing. Method: in a
 * cluster under load, stop n2, change its folder in one way after the other, and start the broker
 * on it. At the end every replica must have every acknowledged message. {@code DamageRepairTest}
 * tests damage that is found at the start.
 */
@Tag("chaos")
@Tag("system")
class DamageTest {

  private static final Duration PROGRESS = Duration.ofSeconds(60);
  private static final Duration STOP = Duration.ofSeconds(20);
  private static final int HEADER_BYTES = 32;

  /** A way to damage a folder, and the parts of the expected error. */
  private record Damage(String name, Consumer<DataFolder> how, List<String> refusal) {}

  private static Damage damage(String name, Consumer<DataFolder> how, String... refusal) {
    return new Damage(name, how, List.of(refusal));
  }

  private final List<String> report = new ArrayList<>();

  @Test
  void refusesForeignFoldersAndRecoversFromDamage() {
    var name = "damage";
    var options =
        new ClusterOptions(
                Path.of(
                    System.getProperty("chaos.dir", "target/chaos"),
                    name + "-" + Long.toString(System.currentTimeMillis(), 36)),
                Distribution.find(),
                new PortPlan.Free(Seeds.random(1)))
            // The scrub and the key index read old segments. They would find the damage that is
            // meant for a client's read, and the replica would leave before it leads.
            .withBrokerSettings(
                Map.of(
                    "log.segment.bytes",
                    "1MiB",
                    "scrub.bytes.per.second",
                    "0",
                    "index.cpu.percent",
                    "0"));
    // Large bodies fill segments quickly, so that some are sealed.
    var workload = new WorkloadOptions(2, 8, 4, 2_048, 8_192, 40, 512, Duration.ofSeconds(60));
    var plan = new ChaosPlan(name, new Seed(Seeds.one(1)), workload, 1_000, 0);

    ChaosResult result =
        new ChaosRun(options, plan)
            .run(faults -> {
              faults.awaitMoreOks(600, PROGRESS);
              refusesAtStart(faults);
              refusesFolderInUse(faults);
              comesBackWithoutItsMemory(faults);
              comesBackWhenASealedSegmentIsReadThatIsDamaged(faults);
              comesBackWhenItsStateIsAnother(faults);
            });

    System.out.println(result.text() + "\n" + String.join("\n", report));
    assertTrue(result.holds(), result::text);
    assertEquals(0, result.counts().failed() + result.counts().unknown(), result::text);
    ClusterFolder.delete(options.dir());
  }

  private static List<Damage> damages() {
    return List.of(
        damage(
            "a segment's header is of a newer format",
            folder -> DataFolder.makeNewer(folder.sealedSegments().get(0), HEADER_BYTES),
            ".seg has format 2, this build reads up to 1",
            "upgrade this replica"),
        damage(
            "first.meta is of a newer format",
            folder -> DataFolder.makeNewer(folder.firstMeta(), 40),
            "first.meta has format 2, this build reads up to 1",
            "upgrade this replica"),
        damage(
            "the identity is that of another cluster",
            folder -> {
              folder.rewriteIdentity("cluster .*", "cluster another");
              folder.rewriteIdentity("member n(\\d) (\\S+) \\d+", "member n$1 $2 123456789$1");
            },
            "identity names this replica ",
            " of cluster another, but the members in its log are ",
            "restore the one that was replaced"),
        damage(
            "the rows are of a newer format",
            DataFolder::makeStoreNewer,
            "has format 3, this version reads up to format 2",
            "start the version that wrote it"));
  }

  private void refusesAtStart(Faults faults) {
    LocalCluster cluster = faults.cluster();
    Node node = cluster.node("n2");
    cluster.stopNode(node, STOP);
    var folder = new DataFolder(cluster.dataDir(node));
    Path sound = folder.path().resolveSibling("n2-sound");
    folder.copyTo(sound);
    var failures = new ArrayList<AssertionError>();
    for (Damage damage : damages()) {
      new DataFolder(sound).copyTo(folder.path());
      damage.how().accept(folder);
      List<String> before = folder.contents();
      faults.awaitMoreOks(10, PROGRESS);
      try (var broker = ProgramRun.broker(cluster, node)) {
        String line = broker.refusal(damage.refusal().toArray(String[]::new));
        note(damage.name(), line);
        faults.note("refused: " + damage.name());
        assertEquals(before, folder.contents(), "the folder was changed: " + damage.name());
      } catch (AssertionError e) {
        failures.add(new AssertionError(damage.name() + ": " + e.getMessage(), e));
      }
    }
    if (!failures.isEmpty()) {
      var all = new AssertionError(failures.size() + " damages were not refused as they must be");
      failures.forEach(all::addSuppressed);
      throw all;
    }
    new DataFolder(sound).copyTo(folder.path());
    folder.delete(sound);
    faults.startAndAwait(node);
  }

  /** The process that owns the folder must continue to run. */
  private void refusesFolderInUse(Faults faults) {
    LocalCluster cluster = faults.cluster();
    Node node = cluster.node("n2");
    Node free = new PortPlan.Free(Seeds.random(1)).place(1, 0).get(0);
    long pid = cluster.pid(node);

    try (var second = ProgramRun.broker(cluster, node, free)) {
      String line = second.refusal("is in use by process " + pid + ": stop it first");
      note("a second process on the same folder", line);
    }

    faults.awaitMoreOks(100, PROGRESS);
    cluster.awaitReady(cluster.nodes(), PROGRESS);
    assertEquals(pid, cluster.pid(node));
  }

  /**
   * The replica may have voted and acknowledged as its old incarnation, so it must not do so again.
   * The remaining data is quarantined, and the replica returns as a new incarnation.
   */
  private void comesBackWithoutItsMemory(Faults faults) {
    LocalCluster cluster = faults.cluster();
    Node node = cluster.node("n2");
    var folder = new DataFolder(cluster.dataDir(node));
    String before = peerId(node);
    List<Runnable> losses =
        List.of(
            () -> folder.delete(folder.log()),
            () -> folder.delete(folder.raftMeta()),
            () -> folder.delete(folder.path()));
    for (Runnable loss : losses) {
      cluster.stopNode(node, STOP);
      loss.run();
      cluster.startNode(node);
      faults.awaitVoter(node);
      String after = peerId(node);
      assertNotEquals(before, after);
      before = after;
    }
    faults.awaitMoreOks(100, PROGRESS);
    try (var init =
        ProgramRun.start(
            cluster.logFile(node).getParent(),
            "keelmq",
            List.of("--endpoints", cluster.endpoints(), "cluster", "init"))) {
      // The members have changed, but the cluster is still initialized.
      assertEquals(0, init.exitCode(), () -> init.errors().toString());
    }
  }

  private static String peerId(Node node) {
    try (var replica = new ReplicaAccess(node)) {
      return replica.status().getPeerId();
    }
  }

  /**
   * Sealed segments are verified when they are read. The replica leads, so that clients read from
   * it.
   */
  private void comesBackWhenASealedSegmentIsReadThatIsDamaged(Faults faults) {
    LocalCluster cluster = faults.cluster();
    Node node = cluster.node("n2");
    String before = peerId(node);
    cluster.stopNode(node, STOP);
    Path segment = new DataFolder(cluster.dataDir(node)).sealedSegments().get(1);
    DataFolder.flipMessage(segment);
    faults.startAndAwait(node);

    try (var replica = new ReplicaAccess(node);
        var client = KeelClient.connect(cluster.endpoints())) {
      Progress.untilTrue(() -> isReady(replica), () -> tail(cluster, node));
      client.admin().transferLeadership("g0", node.id());
      faults.disturb();

      var read = new ArrayList<Stored>();
      var refused =
          assertThrows(StatusRuntimeException.class, () -> replica.read("chaos", read::add));
      assertTrue(read.stream().allMatch(Stored::intact), "the replica served wrong bytes");
      note("a byte of a sealed segment is flipped, and read", refused.getMessage());
    }

    Progress.untilTrue(() -> isRepaired(node), () -> tail(cluster, node));
    faults.awaitVoter(node);
    assertNotEquals(before, peerId(node));
    faults.awaitMoreOks(200, PROGRESS);
  }

  /** Only a comparison with other replicas can find this damage. */
  private void comesBackWhenItsStateIsAnother(Faults faults) {
    LocalCluster cluster = faults.cluster();
    Node node = cluster.node("n2");
    String before = peerId(node);
    cluster.stopNode(node, STOP);
    new DataFolder(cluster.dataDir(node)).makeStateDiverge();
    cluster.startNode(node);

    boolean repaired = Waiting.until(Duration.ofMinutes(3), () -> isRepaired(node));

    assertTrue(repaired, () -> tail(cluster, node));
    assertTrue(
        cluster.tail(node, 500).stream()
            .anyMatch(line -> line.matches(".*their (digest|sum of rows) after entry \\d+ is .*")),
        () -> tail(cluster, node));
    faults.awaitVoter(node);
    assertNotEquals(before, peerId(node));
    note("the digest of its state is another", "rebuilt");
  }

  private static boolean isRepaired(Node node) {
    // The broker may be closed while it restarts its replica.
    return OpsProbe.ifAnswered(node, "keelmq_damage_repairs_total").orElse(0) == 1;
  }

  private static String tail(LocalCluster cluster, Node node) {
    return String.join("\n", cluster.tail(node, 50));
  }

  private static boolean isReady(ReplicaAccess replica) {
    try {
      return replica.status().getReady();
    } catch (StatusRuntimeException e) {
      return false;
    }
  }

  private void note(String what, String line) {
    report.add("  " + what + "\n    " + line);
  }
}
