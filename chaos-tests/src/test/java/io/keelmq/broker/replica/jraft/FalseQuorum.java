package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.core.BallotBox;
import com.alipay.sofa.jraft.entity.PeerId;
import java.util.List;

/**
 * A planted fault: a leader in this JVM counts each entry as confirmed by its followers, whether
 * they have it or not.
 */
public final class FalseQuorum {

  private FalseQuorum() {}

  public static void plant(int raftPort) {
    Node leader =
        NodeManager.getInstance().getAllNodes().stream()
            .filter(node -> node.getNodeId().getPeerId().getPort() == raftPort)
            .findFirst()
            .orElseThrow();
    List<PeerId> voters = leader.listPeers();
    BallotBox ballots = JRaftInternals.ballots(leader);
    PeerId follower =
        voters.stream().filter(voter -> voter.getPort() != raftPort).findFirst().orElseThrow();
    JRaftInternals.log(leader)
        .addLastLogIndexListener(index -> ballots.commitAt(1, index, follower));
  }
}
