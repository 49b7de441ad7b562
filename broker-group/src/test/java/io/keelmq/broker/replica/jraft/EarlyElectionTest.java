package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.util.Utils;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.broker.replica.ReplicaCluster;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.testing.Progress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The election timeout of the followers is longer than the test waits. */
@Tag("cluster")
class EarlyElectionTest {

  @TempDir Path folder;
  private ReplicaCluster cluster;
  private Member leader;

  @BeforeEach
  void start() throws Exception {
    cluster = new ReplicaCluster(folder, 3);
    List<Member> members = cluster.plan().members();
    leader = members.get(0);
    for (Member follower : members.subList(1, 3)) {
      cluster.set(follower.node(), options -> options.withElectionTimeout(Duration.ofMinutes(1)));
    }
    cluster.begin();
    cluster.awaitApplied(cluster.createTopic().index());
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  @Test
  void electsALeaderWhenTheConnectionsOfTheLastOneClose() throws Exception {
    List<FakeLeader> connections = replaceLeader();

    connections.get(0).close();
    RaftReplica alone = cluster.replica(cluster.plan().members().get(1).node());
    Awaitility.await("the follower drops its leader before its election timeout")
        .atMost(Duration.ofSeconds(30))
        .until(() -> alone.leadership().leaderNode().isEmpty());
    assertTrue(connections.get(1).probeWithin(30_000).getSuccess(), "one follower ends no term");
    connections.get(1).close();

    assertTrue(cluster.leader().leadership().term() > 1_000);
  }

  @Test
  void aReplicaThatHasJustStartedLetsAnOlderOneLead() throws Exception {
    Member older = cluster.plan().members().get(1);
    String restarted = cluster.plan().members().get(2).node();
    Node senior =
        NodeManager.getInstance().get(cluster.plan().brokerGroup(), ReplicaIdentity.peerId(older));
    Seniority seniority = ((RaftTransport.OfNode) senior.getOptions()).seniority;
    Progress.until(seniority::uptimeMillis, millis -> millis > Seniority.TOGETHER.toMillis());
    List<FakeLeader> connections = replaceLeader();
    try {
      cluster.close(restarted);
      // The leader falls silent. Only the timer of the restarted replica will notice that.
      JRaftInternals.setLeaderHeardAt(
          senior, Utils.monotonicMs() - senior.getOptions().getElectionTimeoutMs());
      cluster.set(restarted, options -> options.withElectionTimeout(Duration.ofSeconds(1)));

      cluster.open(restarted);

      assertEquals(older.node(), cluster.leaderNode());
    } finally {
      connections.forEach(FakeLeader::close);
    }
  }

  /** A real leader that closes names its successor. So a fake one takes over first. */
  private List<FakeLeader> replaceLeader() throws Exception {
    var connections = new ArrayList<FakeLeader>();
    for (Member follower : cluster.plan().members().subList(1, 3)) {
      connections.add(connect(follower, 1_000));
    }
    // Only the connection of the latest heartbeat counts, so the real leader must not send that.
    RaftReplica real = cluster.replica(leader.node());
    Progress.until(real::leadership, found -> !found.isLeader());
    for (FakeLeader connection : connections) {
      assertTrue(connection.probeWithin(30_000).getSuccess());
    }
    cluster.close(leader.node());
    for (FakeLeader connection : connections) {
      assertTrue(connection.probeWithin(30_000).getSuccess());
    }
    return connections;
  }

  private FakeLeader connect(Member follower, long term) throws Exception {
    var fake =
        new FakeLeader(
            cluster.plan().brokerGroup(), leader, cluster.replica(follower.node()), term);
    fake.probeWithin(30_000);
    return fake;
  }
}
