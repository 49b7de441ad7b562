package io.keelmq.broker.replica;

import static io.keelmq.broker.replica.ReplicaCluster.DEADLINE_SECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.State;
import com.alipay.sofa.jraft.entity.PeerId;
import io.keelmq.broker.Leadership;
import io.keelmq.testing.Progress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("cluster")
class LeadershipTransferTest {

  @TempDir Path folder;

  private final Map<String, FailingDisk> disks =
      Map.of("n1", new FailingDisk(), "n2", new FailingDisk(), "n3", new FailingDisk());

  private final Map<String, ApplyStall> stalls = new ConcurrentHashMap<>();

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
  void refusesATargetThatHasStoredTheLogButNotAppliedIt() throws Exception {
    try (var cluster = beginWithStallableApply();
        var stall = stallApply(cluster, followers(cluster).get(0))) {
      Leadership before = cluster.leader().leadership();

      var transfer = cluster.leader().transferLeadership(Optional.of(stall.node));

      var refusal =
          assertThrows(ExecutionException.class, () -> transfer.get(DEADLINE_SECONDS, SECONDS));
      assertTrue(refusal.getMessage().contains("is behind"), refusal::getMessage);
      assertEquals(before, cluster.leader().leadership());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void choosesTheFollowerThatHasAppliedTheLog(int stalled) throws Exception {
    try (var cluster = beginWithStallableApply();
        var stall = stallApply(cluster, followers(cluster).get(stalled))) {
      var transfer = cluster.leader().transferLeadership(Optional.empty());

      assertNotEquals(
          stall.node, transfer.get(DEADLINE_SECONDS, SECONDS).leaderNode().orElseThrow());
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
    disk.beforeNextForce(() -> {
      disk.stallForces();
      stalled.set(true);
    });
    try {
      ByteBuffer record = ReplicaCluster.record("late");
      var _ =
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

  /** A follower's apply thread asks for waiting readers after each batch. */
  private ReplicaCluster beginWithStallableApply() throws Exception {
    var cluster = new ReplicaCluster(folder, 3);
    for (String node : disks.keySet()) {
      cluster.set(
          node,
          options ->
              options.withReaderWaits(() -> {
                Optional.ofNullable(stalls.get(node)).ifPresent(ApplyStall::holdApplyThread);
                return true;
              }));
    }
    return cluster.begin();
  }

  /** Afterwards the follower has about twenty entries that it has not applied. */
  private ApplyStall stallApply(ReplicaCluster cluster, String node) {
    cluster.awaitApplied(cluster.createTopic().index());
    String other =
        followers(cluster).stream().filter(one -> !one.equals(node)).findAny().orElseThrow();
    var stall = new ApplyStall(node);
    stalls.put(node, stall);
    for (int i = 0; i < 20; i++) {
      long index = cluster.send("message " + i).index();
      cluster.until(() -> raft(cluster, node).getLastLogIndex() >= index);
      cluster.until(() -> raft(cluster, other).getLastAppliedLogIndex() >= index);
    }
    return stall;
  }

  private static final class ApplyStall implements AutoCloseable {
    private final String node;
    private final CompletableFuture<Void> ended = new CompletableFuture<>();

    ApplyStall(String node) {
      this.node = node;
    }

    void holdApplyThread() {
      if (Thread.currentThread().getName().startsWith("raft-apply-")) {
        ended.join();
      }
    }

    @Override
    public void close() {
      ended.complete(null);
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
