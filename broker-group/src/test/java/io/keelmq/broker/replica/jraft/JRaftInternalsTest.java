package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.entity.Task;
import io.keelmq.broker.replica.ReplicaCluster;
import io.keelmq.broker.state.codec.LogEntryBytes;
import io.keelmq.broker.state.testing.TestCommands;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
class JRaftInternalsTest {

  @TempDir private Path folder;

  @Test
  void findsTheVersionAndRefusesAnotherOne() {
    assertEquals(Optional.of(JRaftInternals.VERSION), JRaftInternals.foundVersion());

    var refusal =
        assertThrows(IllegalStateException.class, () -> JRaftInternals.requireVersion("1.3.15"));

    assertTrue(refusal.getMessage().endsWith("found 1.3.15"));
  }

  @Test
  void countsAnEntryUntilItIsStoredAndApplied() throws Exception {
    List<Node> others = NodeManager.getInstance().getAllNodes();
    try (var cluster = new ReplicaCluster(folder, 1)) {
      cluster.begin();
      long timeMillis = cluster.leader().state().applied().timeMillis();
      var nodes = new ArrayList<>(NodeManager.getInstance().getAllNodes());
      nodes.removeAll(others);
      Node node = nodes.get(0);
      var command = LogEntryBytes.logged(Optional.empty(), TestCommands.advanceTime());
      ByteBuffer entry =
          LogEntryBytes.encode(timeMillis, Collections.nCopies(1_000, command), List.of());
      int bytes = entry.remaining();
      var most = new AtomicLong();
      // JRaft calls this before it passes the entry to the disk.
      JRaftInternals.log(node)
          .addLastLogIndexListener(
              index -> most.accumulateAndGet(JRaftInternals.logBytesInMemory(node), Math::max));

      JRaftInternals.append(node, new Task(entry, status -> {}));

      assertTrue(most.get() >= bytes, most + " of " + bytes);
      cluster.until(() -> JRaftInternals.logBytesInMemory(node) < bytes);
    }
  }
}
