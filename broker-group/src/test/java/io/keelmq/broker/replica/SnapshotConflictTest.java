package io.keelmq.broker.replica;

import static io.keelmq.broker.replica.SnapshotCluster.snapshot;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.entity.Task;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a replica whose log continues beyond the installed snapshot with entries that no other
 * replica has ends up with the group's entries. Method: a leader writes entries that reach no
 * follower. It returns when the others' logs begin after the fork, but end before the end of its
 * own.
 */
@Tag("cluster")
class SnapshotConflictTest {

  private static final int ORPHANS = 60;

  @TempDir Path folder;

  private static Node node(SnapshotCluster cluster, String name) {
    Member member =
        cluster.group.plan().members().stream()
            .filter(one -> one.node().equals(name))
            .findFirst()
            .orElseThrow();
    return NodeManager.getInstance()
        .get(cluster.group.plan().brokerGroup(), ReplicaIdentity.peerId(member));
  }

  private void fork(boolean restartBeforeLoad) throws Exception {
    // The leader must outlast the shutdown of its followers.
    var group = new ReplicaCluster(folder, 3, ReplicaCluster.PATIENT);
    try (var cluster = new SnapshotCluster(group).beginQuiet()) {
      cluster.send(30);
      cluster.assertAllEqual();
      String lonely = cluster.group.leaderNode();
      var others = cluster.followers();
      long common = cluster.group.replica(lonely).status().logLastIndex();
      others.forEach(cluster.group::close);
      for (int i = 0; i < ORPHANS; i++) {
        node(cluster, lonely).apply(new Task(ByteBuffer.wrap(new byte[300]), null));
      }
      var old = cluster.group.replica(lonely);
      cluster.group.until(() -> old.status().logLastIndex() >= common + ORPHANS);
      cluster.group.close(lonely);
      for (String other : others) {
        cluster.group.open(other);
      }
      cluster.group.elect(others.get(1));
      cluster.send(8);
      for (RaftReplica replica : cluster.group.replicas()) {
        cluster.awaitApplied(replica);
        snapshot(replica);
      }
      cluster.send(5);
      for (RaftReplica replica : cluster.group.replicas()) {
        cluster.awaitApplied(replica);
        snapshot(replica);
      }
      long last = cluster.group.leader().status().logLastIndex();
      assertTrue(last < common + ORPHANS, "the fork must be longer than " + last);
      if (restartBeforeLoad) {
        Path published = cluster.published(cluster.group.leaderNode()).get(0);
        SnapshotCluster.copyTree(
            published, cluster.snapshotFolder(lonely).resolve(published.getFileName()));
      }

      var back = cluster.group.open(lonely);
      cluster.group.until(() -> ReplicaCluster.metric(back, "keelmq_snapshot_installs_total") > 0);
      // JRaft uses the last index of the log, before any new entry corrects it.
      cluster.group.until(() ->
          node(cluster, lonely).getLastLogIndex() == back.status().logLastIndex()
              && back.status().logLastIndex() == cluster.group.leader().status().logLastIndex());
      // Writes up to and beyond the indexes of the orphaned entries.
      cluster.send(2 * ORPHANS);

      cluster.assertAllEqual();
      assertTrue(cluster.group.fatal.isEmpty(), () -> "left: " + cluster.group.fatal);
      cluster.group.close(lonely);
      cluster.group.open(lonely);
      cluster.send(1);
      cluster.assertAllEqual();
    }
  }

  @Test
  void givesUpEntriesThatNobodyElseHas() throws Exception {
    fork(false);
  }

  @Test
  void givesThemUpAlsoWhenItCrashedBeforeItLoadedTheSnapshot() throws Exception {
    fork(true);
  }
}
