package io.keelmq.broker.replica.jraft;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.replica.FailingDisk;
import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.broker.replica.ReplicaCluster;
import io.keelmq.broker.replica.SnapshotCluster;
import io.keelmq.common.HostPort;
import io.keelmq.server.tls.Certificates;
import io.keelmq.testing.Progress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replicas of several groups in one process, which use the same Raft addresses. */
@Tag("cluster")
class SharedAddressTest {

  private static final int ROUNDS = 12;
  private static final List<String> NODES = List.of("n1", "n2", "n3");

  @TempDir Path folder;

  /** Sends to a group, which must not change its leader meanwhile. */
  private static final class Load {
    private final ReplicaCluster group;
    private final RaftReplica leader;
    private final long term;
    private final AtomicBoolean stopped = new AtomicBoolean();
    private final CompletableFuture<Integer> sent;

    Load(ReplicaCluster group) {
      this.group = group;
      this.leader = group.leader();
      this.term = leader.leadership().term();
      this.sent = CompletableFuture.supplyAsync(this::send);
    }

    private int send() {
      int count = 0;
      while (!stopped.get()) {
        group.send("m" + count++);
      }
      return count;
    }

    void end() throws Exception {
      stopped.set(true);
      assertTrue(sent.get(ReplicaCluster.DEADLINE_SECONDS, SECONDS) > 0);
      assertTrue(leader.leadership().isLeader());
      assertEquals(term, leader.leadership().term());
      group.commonState();
      assertTrue(group.fatal.isEmpty());
    }
  }

  @Test
  void aGroupContinuesWhileTheLogOfAnotherFails() throws Exception {
    var disk = new FailingDisk();
    try (var first = new ReplicaCluster(folder, 3, ReplicaCluster.PATIENT).begin();
        var second = first.beside("g1")) {
      second.set("n1", options -> options.withDisk(disk));
      second.begin();
      first.createTopic();
      second.createTopic();
      second.send("before");

      var load = new Load(first);
      disk.failForces();
      Progress.untilTrue(
          () -> {
            second.send("during");
            return second.fatal.containsKey("n1");
          },
          () -> second.fatal);
      second.close("n1");
      second.send("without n1");
      second.set("n1", UnaryOperator.identity());
      second.open("n1");
      second.commonState();
      load.end();
    }
  }

  @Test
  void aGroupContinuesWhileAnotherInstallsASnapshot() throws Exception {
    try (var first = new ReplicaCluster(folder, 3, ReplicaCluster.PATIENT).begin();
        var second = new SnapshotCluster(first.beside("g1")).begin()) {
      first.createTopic();
      var load = new Load(first);
      String late = second.followers().get(0);
      second.group.close(late);
      second.send(60);
      for (RaftReplica replica : second.group.replicas()) {
        second.awaitApplied(replica);
        second.snapshotTwice(replica);
      }

      RaftReplica back = second.group.open(late);
      second.awaitApplied(back);

      assertTrue(ReplicaCluster.metric(back, "keelmq_snapshot_installs_total") > 0);
      second.assertAllEqual();
      load.end();
    }
  }

  @Test
  void aGroupClosesAndOpensWhileOthersRun() throws Exception {
    try (var first = new ReplicaCluster(folder, 3, ReplicaCluster.PATIENT).begin();
        var second = first.beside("g1").begin();
        var third = first.beside("g2").begin()) {
      first.createTopic();
      second.createTopic();
      third.createTopic();
      var load = new Load(first);
      for (String node : NODES) {
        second.close(node);
        second.send("without " + node);
        second.open(node);
        second.commonState();
      }
      NODES.forEach(third::close);
      second.send("alone");
      load.end();
    }
  }

  /** The first group on an address opens the port, and the last one closes it. */
  @Test
  void aGroupOpensWhileTheLastOtherOneCloses() throws Exception {
    var groups = new ArrayList<ReplicaCluster>();
    try (var first = new ReplicaCluster(folder, 1).begin()) {
      groups.add(first);
      for (int round = 1; round <= ROUNDS; round++) {
        ReplicaCluster old = groups.getLast();
        ReplicaCluster next = first.beside("g" + round);
        groups.add(next);
        var closing = CompletableFuture.runAsync(old::close);

        next.begin();
        next.createTopic();

        closing.get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);
        next.send("m");
      }
    } finally {
      groups.forEach(ReplicaCluster::close);
    }
    assertTrue(isFree(address(groups.get(0))));
  }

  @Test
  void anAddressInUseIsNamedAndCanBeUsedLater() throws Exception {
    var group = new ReplicaCluster(folder, 1);
    HostPort address = address(group);
    try (var other = new ServerSocket(address.port(), 1, InetAddress.getByName(address.host()))) {
      var failure = assertThrows(Exception.class, group::begin);

      assertTrue(failure.getMessage().contains(":" + other.getLocalPort()), failure.getMessage());
      group.close();
    }

    try (group) {
      group.open("n1");
      group.createTopic();
    }
  }

  @Test
  void aGroupUsesAnAddressOnce() throws Exception {
    try (var group = new ReplicaCluster(folder, 1).begin()) {
      PeerRequests again = RaftServerTest.requests(group.plan().brokerGroup());

      assertThrows(
          IOException.class, () -> RaftServer.join(address(group), Certificates.NONE, again));

      assertFalse(isFree(address(group)));
      group.createTopic();
    }
  }

  private static HostPort address(ReplicaCluster group) {
    return HostPort.parse(group.plan().members().get(0).raftAddress());
  }

  private static boolean isFree(HostPort address) {
    try (var socket = new ServerSocket(address.port(), 1, InetAddress.getByName(address.host()))) {
      return socket.isBound();
    } catch (IOException e) {
      return false;
    }
  }
}
