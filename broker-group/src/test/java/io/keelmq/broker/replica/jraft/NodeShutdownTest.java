package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertFalse;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.NodeImpl;
import io.keelmq.broker.replica.ReplicaCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("cluster")
class NodeShutdownTest {

  @TempDir private Path folder;

  /** The test makes the call that a candidate makes when it has its lock again. */
  @Test
  void aCandidateThatIsStoppedFindsNoPeer() throws Exception {
    List<Node> others = NodeManager.getInstance().getAllNodes();
    var nodes = new ArrayList<Node>();
    try (var cluster = new ReplicaCluster(folder, 1)) {
      cluster.begin();
      nodes.addAll(NodeManager.getInstance().getAllNodes());
      nodes.removeAll(others);
    }
    var stopped = (NodeImpl) nodes.get(0);
    assertFalse(stopped.getRpcService().connect(stopped.getNodeId().getPeerId().getEndpoint()));
  }
}
