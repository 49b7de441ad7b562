package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.memory.MemoryUse;
import io.keelmq.broker.replica.FailingDisk;
import io.keelmq.broker.replica.ReplicaCluster;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Three replicas with separate memory budgets. One of them cannot write its entries to disk. */
@Tag("cluster")
class ReplicationMemoryTest {

  private static final int BODY_BYTES = 6 << 20;

  /** The pipeline to one follower would need twice the share. */
  private static final int MESSAGES = 12;

  @TempDir private Path folder;

  private final Map<String, MemoryBudget> budgets = new HashMap<>();
  private final Map<String, FailingDisk> disks = new HashMap<>();

  @Test
  void aSlowFollowerKeepsNeitherMemoryNorTheGroup() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 3)) {
      for (var member : cluster.plan().members()) {
        var budget = MemoryBudget.standard();
        var disk = new FailingDisk();
        budgets.put(member.node(), budget);
        disks.put(member.node(), disk);
        cluster.set(member.node(), options -> options.withMemory(budget).withDisk(disk));
      }
      cluster.begin().createTopic();
      String leader = cluster.leaderNode();
      String slow = leader.equals("n1") ? "n2" : "n1";
      MemoryShare replication = budgets.get(leader).share(MemoryUse.REPLICATION);

      disks.get(slow).stallForces();
      try {
        for (int i = 1; i <= MESSAGES; i++) {
          cluster.apply(
              ReplicaCluster.sendCommand("p1", i, BODY_BYTES), ByteBuffer.allocate(BODY_BYTES));
        }
      } finally {
        disks.get(slow).endStall();
      }

      assertTrue(
          replication.peakBytes() <= replication.limitBytes(),
          () ->
              "%d bytes were under way, limit %d"
                  .formatted(replication.peakBytes(), replication.limitBytes()));
      cluster.commonState();
      cluster.until(() -> isFree(leader));
    }
  }

  private boolean isFree(String node) {
    return budgets.get(node).share(MemoryUse.REPLICATION).usedBytes() == 0
        && budgets.get(node).share(MemoryUse.PROPOSALS).usedBytes() == 0;
  }
}
