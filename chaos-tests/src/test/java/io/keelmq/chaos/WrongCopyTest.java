package io.keelmq.chaos;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.chaos.faults.ReplicaAccess;
import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Rebuilding;
import io.keelmq.common.ChecksumReport;
import io.keelmq.common.ChecksumReport.Kind;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.OpsProbe;
import io.keelmq.local.ScratchCluster;
import io.keelmq.local.Waiting;
import io.keelmq.testing.Progress;
import io.keelmq.v1.ReplicaStatus;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Goal: wrong rows do not become the majority when a replica copies them. Method: while one replica
 * is stopped, the test changes the rows of another one, which then leads. The stopped replica
 * returns with a snapshot of the wrong rows. The correct replica must keep its rows, and all
 * replicas must report the difference. In one test, the operator rebuilds both with one command. In
 * the other one, the operator wipes only the wrong replica, and the group repairs the copy.
 */
@Tag("chaos")
@Tag("long")
class WrongCopyTest {

  private static final Duration PROGRESS = Duration.ofSeconds(60);

  /** Replicas compute sums of their rows once a minute, and compare them within ten seconds. */
  private static final Duration REPAIR = Duration.ofMinutes(5);

  private static final String TOPIC = "copies";

  /** The last topic that was created. It gets no messages for a while. */
  private static final String QUIET = "quiet";

  private static final String CONTRADICTED = "keelmq_digests_contradicted";
  private static final String REPAIRS = "keelmq_damage_repairs_total";

  @Test
  void aReplicaWithAnotherDigestAndItsCopyAreNotAMajority() {
    try (var scratch = ScratchCluster.create(options -> options);
        var trial = new Trial(scratch.cluster())) {
      trial.copyAWrongOne(DataFolder::makeStateDiverge);

      trial.awaitContradiction();

      trial.soundOneStays();
      trial.emptyingTheWrongOneIsEnough();
    }
  }

  @Test
  void detectsACopiedWrongRowThatNoEntryHasRead() {
    try (var scratch = ScratchCluster.create(options -> options);
        var trial = new Trial(scratch.cluster())) {
      trial.copyAWrongOne(DataFolder::makeLastQueueWrong);

      trial.awaitContradiction();
      assertEquals(
          Kind.SUM,
          trial
              .checksumReport(trial.sound)
              .differenceFrom(trial.checksumReport(trial.copy))
              .orElseThrow()
              .kind(),
          "only the sums of rows may differ");

      trial.send(QUIET, 1);
      Progress.untilTrue(
          () -> trial.digest(trial.wrong).equals(trial.digest(trial.copy)),
          () -> List.of(trial.digest(trial.wrong), trial.digest(trial.copy)));
      Progress.untilTrue(
          () -> !trial.digest(trial.sound).equals(trial.digest(trial.copy)),
          () -> List.of(trial.digest(trial.sound), trial.digest(trial.copy)));
      trial.awaitTwoMoreChecks();
      trial.soundOneStays();
      trial.oneCommandIsEnough();
    }
  }

  /** A cluster with a correct replica, a wrong one, and a copy of the wrong one. */
  private static final class Trial implements AutoCloseable {
    private final LocalCluster cluster;
    private final KeelClient client;
    private final Node sound;
    private final Node wrong;
    private final Node copy;
    private final String soundPeer;

    Trial(LocalCluster cluster) {
      this.cluster = cluster;
      cluster.start(LocalCluster.START_DEADLINE);
      this.client = KeelClient.connect(cluster.endpoints());
      client.admin().createTopic(TOPIC, 2);
      client.admin().createTopic(QUIET, 1);
      send(TOPIC, 200);
      send(QUIET, 4);
      this.sound = cluster.leader();
      List<Node> others = cluster.brokers().stream().filter(node -> !node.equals(sound)).toList();
      this.wrong = others.get(0);
      this.copy = others.get(1);
      this.soundPeer = status(sound).getPeerId();
    }

    void copyAWrongOne(Consumer<DataFolder> damage) {
      cluster.stopNode(copy, PROGRESS);
      new DataFolder(cluster.dataDir(copy)).delete(cluster.dataDir(copy));
      cluster.stopNode(wrong, PROGRESS);
      damage.accept(new DataFolder(cluster.dataDir(wrong)));
      cluster.startNode(wrong);
      cluster.awaitReady(List.of(wrong), LocalCluster.START_DEADLINE);
      leadBy(wrong);
      takeTwoSnapshots();
      cluster.startNode(copy);
      cluster.awaitVoter(copy, LocalCluster.START_DEADLINE);
      assertTrue(
          status(copy).getInheritedUpTo() > 0, "the replica must have installed the snapshot");
    }

    private void leadBy(Node node) {
      if (!cluster.leader().equals(node)) {
        client.admin().transferLeadership("g0", node.id());
      }
      Progress.until(cluster::leader, node::equals);
    }

    /** After the second snapshot, the log begins after the end of the first one. */
    private void takeTwoSnapshots() {
      try (var replica = new ReplicaAccess(wrong)) {
        for (int i = 0; i < 2; i++) {
          send(TOPIC, 50);
          replica.takeSnapshot();
        }
      }
    }

    void awaitContradiction() {
      assertTrue(
          Waiting.until(
              REPAIR,
              () -> {
                // Replicas compute sums after the first entry of a minute.
                send(TOPIC, 1);
                return cluster.brokers().stream().allMatch(node -> shows(node, CONTRADICTED, 1));
              }),
          () -> String.join("\n", cluster.tail(sound, 50)));
    }

    void awaitTwoMoreChecks() {
      for (Node node : cluster.brokers()) {
        double before = OpsProbe.metric(node, "keelmq_digest_looks_total");
        Progress.until(
            () -> OpsProbe.metric(node, "keelmq_digest_looks_total"), found -> found >= before + 2);
      }
    }

    void soundOneStays() {
      for (Node node : cluster.brokers()) {
        assertEquals(0, OpsProbe.metric(node, REPAIRS), node.id());
        assertEquals(1, OpsProbe.metric(node, CONTRADICTED), node.id());
      }
      assertEquals(soundPeer, status(sound).getPeerId());
    }

    void emptyingTheWrongOneIsEnough() {
      leadBy(sound);
      cluster.wipe(wrong, PROGRESS);
      cluster.awaitVoter(wrong, REPAIR);
      assertTrue(
          Waiting.until(REPAIR, () -> repaired()), () -> String.join("\n", cluster.tail(copy, 50)));
      assertTrue(Waiting.until(REPAIR, () -> agree()));
      assertEquals(soundPeer, status(sound).getPeerId());
    }

    void oneCommandIsEnough() {
      for (Node node : List.of(wrong, copy)) {
        new Rebuilding(
                client.admin().rebuilding("g0"),
                node.id(),
                sound.id(),
                System::nanoTime,
                () -> send(TOPIC, 1))
            .run(REPAIR, line -> {});
      }
      assertTrue(Waiting.until(REPAIR, () -> agree()));
      assertEquals(soundPeer, status(sound).getPeerId());
      assertEquals(1, OpsProbe.metric(wrong, REPAIRS));
      assertEquals(1, OpsProbe.metric(copy, REPAIRS));
    }

    private boolean repaired() {
      send(TOPIC, 1);
      return shows(copy, REPAIRS, 1);
    }

    private boolean agree() {
      send(TOPIC, 1);
      return cluster.brokers().stream()
          .allMatch(node -> shows(node, CONTRADICTED, 0) && status(node).getInheritedUpTo() == 0);
    }

    private static boolean shows(Node node, String metric, int value) {
      // The broker may be closed while it restarts its replica.
      return OpsProbe.ifAnswered(node, metric).orElse(-1) == value;
    }

    ChecksumReport checksumReport(Node node) {
      return ChecksumReport.of(status(node));
    }

    /** The digest of the last entry, which is equal on all replicas that have applied it. */
    String digest(Node node) {
      return status(node).getDigest();
    }

    private static ReplicaStatus status(Node node) {
      try (var replica = new ReplicaAccess(node)) {
        return replica.status();
      }
    }

    void send(String topic, int messages) {
      try (var producer = client.producer().open()) {
        for (int i = 0; i < messages; i++) {
          producer.sendSync(OutgoingMessage.of(topic, "m" + i));
        }
      }
    }

    @Override
    public void close() {
      client.close();
    }
  }
}
