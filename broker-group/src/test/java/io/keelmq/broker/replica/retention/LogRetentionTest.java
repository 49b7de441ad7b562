package io.keelmq.broker.replica.retention;

import static io.keelmq.broker.replica.ReplicaCluster.TOPIC;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.broker.replica.ReplicaCluster;
import io.keelmq.broker.replica.SnapshotCluster;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.Progress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which segments the log deletes, and which it must retain. */
@Tag("cluster")
class LogRetentionTest {

  private static final String KEPT = "kept";

  /** Longer than several rounds of retention. */
  private static final Duration PAUSE = ReplicaCluster.TIMING.rounds(10);

  @TempDir Path folder;

  private static void sendTo(SnapshotCluster cluster, String topic, int number) {
    ByteBuffer record = ReplicaCluster.record("of " + topic);
    cluster.group.apply(
        TestCommands.sendMessages(
            TestCommands.producerSequence("another", 1, number),
            List.of(TestCommands.run(topic, 0, 1, 0, record.remaining(), List.of()))),
        record);
  }

  private static StoredRun runOf(RaftReplica replica, String topic) {
    long id = replica.state().topic(topic).orElseThrow().id();
    return replica.state().runs(id, 0, 0, 1).get(0);
  }

  private static void awaitFirstIndex(RaftReplica replica, long atLeast) {
    Progress.until(() -> replica.status().logFirstIndex(), found -> found >= atLeast);
  }

  @Test
  void freesWhatNoMessageLiesInAndNothingElse() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      cluster.send(60);
      cluster.group.apply(TestCommands.createTopic(KEPT, TopicType.NORMAL, 1, 0));
      sendTo(cluster, KEPT, 1);
      cluster.send(60);
      var leader = cluster.group.leader();
      StoredRun kept = runOf(leader, KEPT);
      cluster.group.apply(TestCommands.alterTopic(TOPIC, OptionalInt.empty(), OptionalLong.of(1)));
      cluster.group.awaitApplied(leader.state().applied().index());

      for (var replica : cluster.group.replicas()) {
        cluster.snapshotTwice(replica);
        awaitFirstIndex(replica, kept.logIndex() - 60);
        assertTrue(replica.status().logFirstIndex() <= kept.logIndex());
        assertTrue(replica.log().entry(kept.logIndex()).isPresent());
        // The counter is updated after the log's first index has moved.
        cluster.group.until(
            () -> ReplicaCluster.metric(replica, "keelmq_log_segments_freed_total") > 0);
      }

      cluster.group.apply(TestCommands.deleteTopic(KEPT));
      cluster.send(5);
      cluster.group.awaitApplied(leader.state().applied().index());
      for (var replica : cluster.group.replicas()) {
        cluster.snapshotTwice(replica);
        awaitFirstIndex(replica, kept.logIndex() + 1);
      }
    }
  }

  @Test
  void whatIsFreedIsNotMissedByARestartAndAReplicaThatWasAway() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = cluster.followers().get(0);
      cluster.send(60);
      cluster.group.close(away);
      cluster.send(60);
      cluster.group.apply(TestCommands.createTopic(KEPT, TopicType.NORMAL, 1, 0));
      sendTo(cluster, KEPT, 1);
      cluster.group.apply(TestCommands.alterTopic(TOPIC, OptionalInt.empty(), OptionalLong.of(1)));
      cluster.send(60);
      var leader = cluster.group.leader();
      long kept = runOf(leader, KEPT).logIndex();
      for (var replica : cluster.group.replicas()) {
        cluster.group.awaitApplied(leader.state().applied().index());
        cluster.snapshotTwice(replica);
        awaitFirstIndex(replica, kept - 60);
      }

      cluster.group.open(away);
      String restarted = cluster.group.leaderNode();
      cluster.group.close(restarted);
      cluster.group.open(restarted);
      sendTo(cluster, KEPT, 2);

      cluster.group.awaitApplied(cluster.group.leader().state().applied().index());
      cluster.group.commonState();
      for (var replica : cluster.group.replicas()) {
        assertEquals(kept, runOf(replica, KEPT).logIndex());
        assertTrue(replica.log().entry(kept).isPresent());
      }
    }
  }

  /**
   * Installing a snapshot replaces the log first and the rows later. The old rows refer to nothing
   * in the new log, so retention based on them could delete all of it.
   */
  @Test
  void checksNoRowsThatASnapshotIsReplacing() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = cluster.followers().get(0);
      cluster.awaitApplied(cluster.group.replica(away));
      cluster.group.close(away);
      cluster.send(120);
      for (var replica : cluster.group.replicas()) {
        cluster.awaitApplied(replica);
        cluster.snapshotTwice(replica);
      }

      var restoring = new CompletableFuture<Void>();
      var release = new CompletableFuture<Void>();
      var back =
          cluster.group.open(
              away,
              (store, checkpoint) -> {
                restoring.complete(null);
                release.join();
                store.restore(checkpoint);
              });
      try {
        restoring.get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);
        await()
            .during(PAUSE)
            .until(() -> ReplicaCluster.metric(back, "keelmq_log_segments_freed_total") == 0);
      } finally {
        release.complete(null);
      }
      cluster.group.until(() -> ReplicaCluster.metric(back, "keelmq_snapshot_installs_total") > 0);

      assertEquals(0, ReplicaCluster.metric(back, "keelmq_log_segments_freed_total"));
      cluster.assertAllEqual();
    }
  }
}
