package io.keelmq.broker.replica;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.rpc.RpcRequests.GetFileRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.google.protobuf.Message;
import io.keelmq.access.ClusterSecret;
import io.keelmq.broker.ReplicaVersion;
import io.keelmq.broker.replica.jraft.RaftProperties;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.testing.RaftTestClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.commons.io.file.PathUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: with users, a Raft port serves only peers that prove the cluster's secret, as soon as all
 * members can. Method: a plain Raft client without the secret asks the ports of a real group.
 */
@Tag("cluster")
class ProvedPeersTest {

  private static final int LEVEL = Feature.PROVED_PEERS.level();
  private static final List<String> NODES = List.of("n1", "n2", "n3");
  private static final List<byte[]> KEYS = List.of(new byte[] {1});
  private static final ClusterSecret SECRET = new ClusterSecret(KEYS, true);
  private static final ReplicaVersion OLD =
      new ReplicaVersion("1.0.0", new LevelRange(1, LEVEL - 1));
  private static final PingRequest PING = PingRequest.newBuilder().setSendTimestamp(0).build();

  @TempDir Path folder;
  private ReplicaCluster cluster;

  @BeforeEach
  void start() throws Exception {
    RaftProperties.ensure();
    cluster = new ReplicaCluster(folder, NODES.size());
    NODES.forEach(node -> cluster.set(node, options -> options.withSecret(SECRET)));
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  /** A replica without a secret stands for version 1.0.0, which cannot prove one either. */
  @Test
  void refusesStrangersOnceTheLastOldReplicaIsUpgraded() throws Exception {
    cluster.set("n3", options -> options.withVersion(OLD));
    cluster.begin();
    raiseTo(cluster, LEVEL - 1);
    try (var open = new RaftTestClient(address("n2"))) {
      assertTrue(open.isAnswered(readIndex(cluster)));
      assertTrue(cluster.replica("n2").isRaftPortOpen());

      restart("n3", SECRET);
      raiseTo(cluster, LEVEL);

      cluster.until(open::hasEnded);
    }
    for (String node : NODES) {
      cluster.until(() -> !cluster.replica(node).isRaftPortOpen());
      assertFalse(isAnswered(node, PING));
    }
    cluster.createTopic();
    cluster.commonState();
  }

  @Test
  void aReplicaWithoutRowsRefusesStrangersFromItsStart() throws Exception {
    raiseTo(cluster.begin(), LEVEL);
    cluster.wipe("n3");
    cluster.joinUntilVoter("n3");
    cluster.close("n2");
    cluster.deleteFolder("n2");
    RaftReplica empty = cluster.open("n2");
    cluster.joinUntil(() -> empty.status().started());
    assertFalse(isAnswered("n2", PING));

    // A crash loses the rows that were not flushed, and no leader is there to apply them again.
    NODES.forEach(cluster::close);
    PathUtils.deleteDirectory(cluster.dataFolder("n3").resolve("store"));

    assertEquals(LevelRange.FIRST, cluster.open("n3").state().features().level());
    assertFalse(isAnswered("n3", PING));
  }

  @Test
  void anOpenGroupIsNoWayToAnotherOneOnItsPort() throws Exception {
    raiseTo(cluster.begin(), LEVEL);
    cluster.until(() -> !cluster.replica("n1").isRaftPortOpen());
    try (ReplicaCluster behind = cluster.beside("g1")) {
      NODES.forEach(node -> behind.set(node, options -> options.withSecret(SECRET)));
      behind.begin();
      var file =
          GetFileRequest.newBuilder().setReaderId(1).setFilename("about").setCount(1).setOffset(0);

      try (var open = new RaftTestClient(address("n1"))) {
        assertTrue(open.isAnswered(readIndex(behind)));
        assertFalse(open.isAnswered(readIndex(cluster)));
      }
      assertFalse(isAnswered("n1", file.build()));
    }
  }

  @Test
  void usersAreSwitchedOnInTwoRoundsOfRestarts() throws Exception {
    NODES.forEach(node -> cluster.set(node, options -> options));
    raiseTo(cluster.begin(), LEVEL);
    cluster.createTopic();

    for (ClusterSecret step : List.of(new ClusterSecret(KEYS, false), SECRET)) {
      // The leader comes between two followers, so it meets both earlier and later settings.
      for (String node : List.of("n2", "n1", "n3")) {
        if (node.equals(cluster.leaderNode())) {
          cluster.leader().transferLeadership(Optional.of("n3".equals(node) ? "n1" : "n3")).get();
        }
        restart(node, step);
        cluster.send("after " + node);
        cluster.commonState();
        assertEquals(!step.isRequired(), isAnswered(node, PING));
      }
    }
  }

  private void restart(String node, ClusterSecret secret) throws Exception {
    cluster.close(node);
    cluster.set(node, options -> options.withSecret(secret));
    cluster.open(node);
  }

  private static void raiseTo(ReplicaCluster group, int level) {
    group.until(() -> {
      RaftReplica leader = group.leader();
      group
          .replicas()
          .forEach(other -> leader.heardLevels(other.status().peerId(), other.status().levels()));
      return group.replicas().stream().allMatch(one -> one.state().features().level() >= level);
    });
  }

  private String address(String node) {
    return cluster.plan().members().get(NODES.indexOf(node)).raftAddress();
  }

  private static ReadIndexRequest readIndex(ReplicaCluster group) {
    return ReadIndexRequest.newBuilder()
        .setGroupId(group.plan().brokerGroup())
        .setServerId("127.0.0.1:1")
        .setPeerId(group.replica("n1").status().peerId())
        .build();
  }

  private boolean isAnswered(String node, Message request) throws IOException {
    return RaftTestClient.isAnswered(address(node), request);
  }
}
