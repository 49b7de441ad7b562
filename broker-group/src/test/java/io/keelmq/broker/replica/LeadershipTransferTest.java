package io.keelmq.broker.replica;

import static io.keelmq.broker.replica.ReplicaCluster.DEADLINE_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.testing.Progress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
class LeadershipTransferTest {

  @TempDir Path folder;

  private final Map<String, FailingDisk> disks =
      Map.of("n1", new FailingDisk(), "n2", new FailingDisk(), "n3", new FailingDisk());

  @Test
  void servesUntilARestartedTargetHasCaughtUp() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 3, ReplicaCluster.PATIENT).begin()) {
      cluster.awaitApplied(cluster.createTopic().index());
      String target = followers(cluster).get(0);
      cluster.close(target);
      cluster.send("missed");

      var transfer = cluster.leader().transferLeadership(Optional.of(target));
      cluster.send("meanwhile");
      assertFalse(transfer.isDone());
      cluster.open(target);

      assertEquals(Optional.of(target), transfer.get(DEADLINE_SECONDS, SECONDS).leaderNode());
    }
  }

  @Test
  void reachesAReturningReplicaAfterAFailedAttempt() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 3)) {
      disks.forEach((node, disk) -> cluster.set(node, options -> options.withDisk(disk)));
      cluster.begin();
      cluster.awaitApplied(cluster.createTopic().index());
      String first = cluster.leaderNode();
      List<String> others = followers(cluster);
      String second = others.get(0);
      String absent = others.get(1);
      cluster.close(absent);
      cluster.until(() -> !cluster.replica(second).unreachable().isEmpty());
      cluster.leader().transferLeadership(Optional.of(second)).get(DEADLINE_SECONDS, SECONDS);
      cluster.send("missed");

      String leader = cluster.leaderNode();
      failAnAttempt(cluster, leader, leader.equals(first) ? second : first);
      cluster.open(absent);

      long index = cluster.send("after").index();
      Progress.until(
          () -> cluster.replica(absent).state().applied().index(), found -> found >= index);
    }
  }

  /** The target cannot store the last entry, so JRaft gives up after an election timeout. */
  private void failAnAttempt(ReplicaCluster cluster, String from, String to) {
    Node leader = raft(cluster, from);
    var stalled = new AtomicBoolean();
    FailingDisk disk = disks.get(to);
    disk.beforeNextForce(
        () -> {
          disk.stallForces();
          stalled.set(true);
        });
    try {
      ByteBuffer record = ReplicaCluster.record("late");
      var unused =
          ReplicaCluster.propose(
              cluster.replica(from),
              ReplicaCluster.sendCommand("p2", 1, record.remaining()),
              record);
      await().atMost(DEADLINE_SECONDS, SECONDS).untilTrue(stalled);
      assertTrue(leader.transferLeadershipTo(raft(cluster, to).getNodeId().getPeerId()).isOk());
      cluster.until(() -> leader.getNodeState() != State.STATE_TRANSFERRING);
    } finally {
      disk.endStall();
    }
  }

  private static Node raft(ReplicaCluster cluster, String node) {
    return NodeManager.getInstance()
        .get(
            cluster.plan().brokerGroup(),
            PeerId.parsePeer(cluster.replica(node).status().peerId()));
  }

  private List<String> followers(ReplicaCluster cluster) {
    String leader = cluster.leaderNode();
    return disks.keySet().stream().sorted().filter(node -> !node.equals(leader)).toList();
  }
}
