package io.keelmq.broker.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.replica.datadir.ScrubPolicy;
import io.keelmq.broker.replica.datadir.StorageFailure;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A leader that cannot read the entries that a follower needs. */
@Tag("cluster")
class FailedReadTest {

  private static final int MESSAGES = 60;

  @TempDir Path folder;

  /**
   * Goal: one failed read does not leave a follower behind forever. Method: a follower is away
   * while several segments are written. After its return, one read of the leader fails. JRaft would
   * not retry it, so the leader must step down, and the next leader sends the missing entries.
   */
  @Test
  void theLeaderLeavesWhenItCannotReadWhatAFollowerLacks() throws Exception {
    Map<String, FailingDisk> disks = new HashMap<>();
    try (var cluster = new SnapshotCluster(folder, 3)) {
      var group = cluster.group;
      for (var member : group.plan().members()) {
        var disk = new FailingDisk();
        disks.put(member.node(), disk);
        group.set(
            member.node(),
            options ->
                SnapshotCluster.smallSegments(options)
                    .withScrub(new ScrubPolicy(0, Duration.ZERO))
                    .withDisk(disk));
      }
      cluster.begin();
      String away = cluster.followers().get(0);
      group.close(away);
      cluster.send(MESSAGES);
      String leader = group.leaderNode();

      disks.get(leader).failReads(1);
      group.open(away);

      cluster.group.until(() -> group.fatal.containsKey(leader));
      assertEquals(StorageFailure.ERROR, StorageFailure.of(group.fatal.get(leader)));
      group.close(leader);
      group.open(leader);
      cluster.send(1);
      cluster.assertAllEqual();
    }
  }
}
