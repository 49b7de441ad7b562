package io.keelmq.broker.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.Leadership;
import io.keelmq.raftlog.PoisonedLogException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Replicas that have lost all data and rejoin a group whose log no longer begins at 1. The leader's
 * snapshot provides what the log cannot.
 */
@Tag("cluster")
class SnapshotJoinTest {

  @TempDir Path folder;

  private SnapshotCluster cluster;
  private String wiped;
  private int former;

  /** Creates a group in which every log begins after a snapshot, and one follower is empty. */
  @BeforeEach
  void wipe() throws Exception {
    cluster = new SnapshotCluster(folder, 3).begin();
    cluster.send(60);
    for (RaftReplica replica : cluster.group.replicas()) {
      cluster.awaitApplied(replica);
      cluster.snapshotTwice(replica);
    }
    cluster.assertAllEqual();
    wiped = cluster.followers().get(0);
    former =
        cluster.group.plan().members().stream()
            .filter(member -> member.node().equals(wiped))
            .findFirst()
            .orElseThrow()
            .incarnation();
    cluster.group.close(wiped);
    cluster.group.deleteFolder(wiped);
    cluster.send(10);
  }

  @AfterEach
  void end() {
    cluster.close();
  }

  private RaftReplica joiner() {
    return cluster.group.replica(wiped);
  }

  private String third() {
    return cluster.followers().stream()
        .filter(node -> !node.equals(wiped))
        .findFirst()
        .orElseThrow();
  }

  /**
   * Damages the snapshots of both other replicas, so that the joiner cannot finish a download from
   * any leader.
   */
  private byte[][] damageBoth() throws Exception {
    var sound = new byte[2][];
    int i = 0;
    for (String node : others()) {
      sound[i++] = SnapshotCluster.damage(cluster.fileOfSnapshot(node, "db", ".sst"));
    }
    return sound;
  }

  private List<String> others() {
    return cluster.group.plan().members().stream()
        .map(member -> member.node())
        .filter(node -> !node.equals(wiped))
        .toList();
  }

  private void awaitFailedDownload() {
    cluster.group.joinUntil(
        () -> ReplicaCluster.metric(joiner(), "keelmq_snapshot_failed_downloads_total") >= 1);
  }

  private void assertJoinedAndCounts(String dying) throws Exception {
    int incarnation = cluster.group.joinUntilVoter(wiped).voting();
    assertNotEquals(former, incarnation);
    cluster.assertAllEqual();
    assertEquals(1, joiner().status().logFirstIndex());

    // Two of three replicas remain, and one of them is the wiped one.
    cluster.group.close(dying);
    cluster.send(5);
    cluster.assertAllEqual();
    assertTrue(cluster.group.fatal.isEmpty(), cluster.group.fatal::toString);
  }

  @Test
  void comesBackAsAVoterWhoseWordCounts() throws Exception {
    cluster.group.open(wiped);
    cluster.group.joinUntilVoter(wiped);

    assertEquals(1, ReplicaCluster.metric(joiner(), "keelmq_snapshot_installs_total"));
    assertJoinedAndCounts(third());
  }

  @Test
  void startsAsALearnerAgainFromTheSnapshotThatItWasBrought() throws Exception {
    cluster.group.open(wiped);
    cluster.group.joinAsLearner(wiped);
    int given = cluster.group.memberRecord(wiped).orElseThrow().joining();
    // The node sends no further report, so the leader does not make it a voter.
    cluster.group.until(
        () -> ReplicaCluster.metric(joiner(), "keelmq_snapshot_installs_total") == 1);
    cluster.group.close(wiped);

    cluster.group.open(wiped);

    assertEquals(Leadership.Role.LEARNER, joiner().leadership().role());
    assertEquals(0, ReplicaCluster.metric(joiner(), "keelmq_snapshot_installs_total"));
    assertEquals(given, cluster.group.joinUntilVoter(wiped).voting());
    assertJoinedAndCounts(third());
  }

  @Test
  void continuesWithTheDownloadAfterARestart() throws Exception {
    byte[][] sound = damageBoth();
    cluster.group.open(wiped);
    awaitFailedDownload();
    int given = cluster.group.memberRecord(wiped).orElseThrow().joining();
    cluster.group.close(wiped);
    for (int i = 0; i < sound.length; i++) {
      SnapshotCluster.replace(cluster.fileOfSnapshot(others().get(i), "db", ".sst"), sound[i]);
    }

    cluster.group.open(wiped);

    assertEquals(given, cluster.group.joinUntilVoter(wiped).voting());
    assertEquals(1, ReplicaCluster.metric(joiner(), "keelmq_snapshot_installs_total"));
    assertJoinedAndCounts(third());
  }

  @Test
  void finishesAfterACrashInTheMiddleOfTakingOverTheLog() throws Exception {
    var disk = new FailingDisk();
    // The first link is a probe. The third link fails, after the old log is discarded.
    disk.failLinksAfter(2);
    cluster.group.set(wiped, options -> SnapshotCluster.smallSegments(options).withDisk(disk));
    cluster.group.open(wiped);
    cluster.group.joinUntil(() -> cluster.group.fatal.containsKey(wiped));
    assertInstanceOf(PoisonedLogException.class, cluster.group.fatal.remove(wiped));
    int given = cluster.group.memberRecord(wiped).orElseThrow().joining();
    cluster.group.close(wiped);
    cluster.group.set(wiped, SnapshotCluster::smallSegments);

    cluster.group.open(wiped);

    assertEquals(1, ReplicaCluster.metric(joiner(), "keelmq_snapshot_installs_total"));
    assertEquals(given, cluster.group.joinUntilVoter(wiped).voting());
    assertJoinedAndCounts(third());
  }

  /**
   * Goal: the death of the leader during the copy costs only time. Method: the leader's snapshot is
   * damaged, so that no copy of it finishes. Without the leader, two of three voters are gone, so
   * the third can lead only after the leader's process has returned.
   */
  @Test
  void continuesFromTheNextLeaderWhenTheLeaderDies() throws Exception {
    String dying = cluster.group.leaderNode();
    String next = third();
    SnapshotCluster.damage(cluster.fileOfSnapshot(dying, "db", ".sst"));
    cluster.group.open(wiped);
    awaitFailedDownload();
    int given = cluster.group.memberRecord(wiped).orElseThrow().joining();

    cluster.group.close(dying);
    cluster.group.until(() -> cluster.group.replica(next).leadership().leaderNode().isEmpty());
    assertEquals(0, ReplicaCluster.metric(joiner(), "keelmq_snapshot_installs_total"));
    cluster.group.open(dying);
    cluster.group.until(() -> {
      if (cluster.group.leaderNode().equals(dying)) {
        cluster.group.replica(dying).transferLeadership(Optional.of(next));
      }
      return cluster.group.replica(next).leadership().isLeader();
    });

    assertEquals(given, cluster.group.joinUntilVoter(wiped).voting());
    assertEquals(1, ReplicaCluster.metric(joiner(), "keelmq_snapshot_installs_total"));
    assertJoinedAndCounts(dying);
  }
}
