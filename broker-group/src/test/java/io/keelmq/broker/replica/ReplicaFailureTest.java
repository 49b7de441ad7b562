package io.keelmq.broker.replica;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.entity.Task;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReadPoint;
import io.keelmq.broker.ReplicaControl.DiskTrouble;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.replica.datadir.StorageLimits;
import io.keelmq.broker.state.codec.UnreadableEntryException;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.server.SystemScheduler;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Failures of single members of a group. */
@Tag("cluster")
class ReplicaFailureTest {

  @TempDir Path folder;

  @Test
  void leavesWhenItsDiskFailsAndTheOthersContinue() throws Exception {
    var disk = new FailingDisk();
    try (var cluster = new ReplicaCluster(folder, 3)) {
      cluster.set("n1", options -> options.withDisk(disk));
      cluster.begin();
      cluster.createTopic();
      cluster.leader();
      cluster.send("before");
      leadWith(cluster, "n1");

      disk.failForces();
      List<CompletableFuture<ProposalOutcome>> pending = new ArrayList<>();
      for (int i = 1; i <= 20; i++) {
        ByteBuffer record = ReplicaCluster.record("lost" + i);
        pending.add(
            ReplicaCluster.propose(
                cluster.replica("n1"),
                ReplicaCluster.sendCommand("p2", i, record.remaining()),
                record));
      }

      cluster.until(() -> cluster.fatal.containsKey("n1"));
      assertFalse(cluster.replica("n1").status().ready());
      cluster.close("n1");
      var after = cluster.send("after");
      assertInstanceOf(Reply.Stored.class, after.reply());
      cluster.commonState();
      assertEquals(1, cluster.fatal.size());
      assertTruthful(pending, cluster);
    }
  }

  /** A repair would open the data folder again, while its next owner starts. */
  @Test
  void asksForNoRepairWhenClosingInterruptsAWrite() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 1).begin()) {
      RaftReplica replica = cluster.leader();

      cluster.close("n1");
      replica.leave(new ClosedByInterruptException());

      assertEquals(Map.of(), cluster.fatal);
    }
  }

  @Test
  void transfersLeadershipWhenAForceStallsAndDoesNotVoteForItself() throws Exception {
    var disk = new FailingDisk();
    try (var cluster = new ReplicaCluster(folder, 3)) {
      cluster.set(
          "n1",
          options ->
              options
                  .withDisk(disk)
                  .withStorage(new StorageLimits(Duration.ofSeconds(5), 1, 0, Duration.ZERO)));
      cluster.begin();
      cluster.createTopic();
      cluster.send("before");
      leadWith(cluster, "n1");
      var stalled = cluster.replica("n1");

      disk.stallForces();
      try {
        cluster.send("during");
        cluster.until(
            () -> cluster.replicas().stream().anyMatch(one -> leads(one) && one != stalled));
        cluster.until(() -> ReplicaCluster.metric(stalled, "keelmq_may_lead") == 0);
        cluster.leader().transferLeadership(Optional.of("n1"));
        assertInstanceOf(Reply.Stored.class, cluster.send("after").reply());
      } finally {
        disk.endStall();
      }

      cluster.until(() -> ReplicaCluster.metric(stalled, "keelmq_may_lead") == 1);
      leadWith(cluster, "n1");
      cluster.commonState();
      assertTrue(cluster.fatal.isEmpty());
      assertEquals(1, ReplicaCluster.metric(stalled, "keelmq_disk_stalls_total"));
    }
  }

  // JRaft alone would choose n2, the first of two replicas with the complete log.
  @Test
  void passesOverWhoDoesNotStandWhenAForceStalls() throws Exception {
    var disk = new FailingDisk();
    // With this slow clock, no other force of n1 stalls, and the report of n2 does not expire.
    var nanos = new AtomicLong();
    try (var cluster = new ReplicaCluster(folder, 3)) {
      var limits = new StorageLimits(Duration.ofSeconds(1), 1, 0, Duration.ZERO);
      var probation = new StorageLimits(Duration.ofMinutes(1), 1, 0, Duration.ofHours(1));
      cluster.set(
          "n1",
          options ->
              withClock(options, () -> nanos.get() + System.nanoTime() / 100)
                  .withDisk(disk)
                  .withStorage(limits));
      cluster.set("n2", options -> options.withStorage(probation));
      cluster.begin();
      cluster.createTopic();
      cluster.awaitApplied(cluster.send("before").index());
      leadWith(cluster, "n1");
      // After a slow first election, n2 stands until it notices the leader.
      cluster.until(
          () -> cluster.replica("n2").diskTroubles().equals(Set.of(DiskTrouble.ON_PROBATION)));
      cluster.replica("n1").heard("n2", DiskTrouble.ON_PROBATION);

      disk.beforeNextForce(() -> {
        disk.stallForces();
        nanos.addAndGet(SECONDS.toNanos(2));
      });
      try {
        cluster.send("during");
        cluster.until(() -> leads(cluster.replica("n3")));
        assertInstanceOf(Reply.Stored.class, cluster.send("after").reply());
      } finally {
        disk.endStall();
      }
      cluster.commonState();
      assertTrue(cluster.fatal.isEmpty());
    }
  }

  @Test
  void transfersLeadershipToOneOnProbationWhenTheOthersAllAre() throws Exception {
    var disk = new FailingDisk();
    try (var cluster = new ReplicaCluster(folder, 3)) {
      var limits = new StorageLimits(Duration.ofMillis(300), 1, 0, Duration.ZERO);
      var probation = limits.withStandAfter(Duration.ofHours(1));
      cluster.set("n1", options -> options.withDisk(disk).withStorage(limits));
      cluster.set("n2", options -> options.withStorage(probation));
      cluster.set("n3", options -> options.withStorage(probation));
      cluster.begin();
      cluster.createTopic();
      leadWith(cluster, "n1");
      cluster.replica("n1").heard("n2", DiskTrouble.ON_PROBATION);
      cluster.replica("n1").heard("n3", DiskTrouble.ON_PROBATION);

      disk.stallForces();
      try {
        cluster.send("during");
        cluster.until(() -> leads(cluster.replica("n2")) || leads(cluster.replica("n3")));
        assertInstanceOf(Reply.Stored.class, cluster.send("after").reply());
      } finally {
        disk.endStall();
      }
      cluster.commonState();
      assertTrue(cluster.fatal.isEmpty());
    }
  }

  private static RaftReplicaOptions withClock(RaftReplicaOptions options, LongSupplier nanos) {
    return RaftReplicaOptions.of(
            options.node(),
            options.brokerGroup(),
            options.dataFolder(),
            options.raftListen(),
            new SystemScheduler(options.wall(), nanos),
            options.onFatal())
        .withTiming(options.timing());
  }

  private static boolean leads(RaftReplica replica) {
    return replica.leadership().isLeader();
  }

  /** The log must contain every message reported as applied, and none reported as not proposed. */
  private static void assertTruthful(
      List<CompletableFuture<ProposalOutcome>> outcomes, ReplicaCluster cluster) throws Exception {
    long last =
        cluster.leader().state().producer("p2").map(StateRecords.Producer::lastSequence).orElse(0L);
    for (int i = 0; i < outcomes.size(); i++) {
      long sequence = i + 1L;
      var outcome = outcomes.get(i).get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);
      if (outcome instanceof ProposalOutcome.Applied) {
        assertTrue(sequence <= last, sequence + " was told as applied, the last is " + last);
      } else if (outcome instanceof ProposalOutcome.NotProposed) {
        assertTrue(sequence > last, sequence + " was told as not proposed, the last is " + last);
      }
    }
  }

  @Test
  void stopsAtACommandItDoesNotKnow() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 1).begin()) {
      cluster.createTopic();
      // An entry of a newer version, passed to Raft without the proposer.
      var future = ByteBuffer.wrap(new byte[] {9, 0, 0, 0, 0});
      cluster.leader();
      NodeManager.getInstance()
          .get(
              cluster.plan().brokerGroup(), ReplicaIdentity.peerId(cluster.plan().members().get(0)))
          .apply(new Task(future, status -> {}));

      cluster.until(() -> cluster.fatal.containsKey("n1"));

      assertInstanceOf(UnreadableEntryException.class, cluster.fatal.get("n1"));
      var replica = cluster.replica("n1");
      cluster.until(() -> !replica.leadership().isLeader());
      long applied = replica.state().applied().index();
      var outcome =
          ReplicaCluster.propose(replica, TestCommands.createTopic("more", TopicType.NORMAL, 1, 0))
              .get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);
      assertFalse(outcome instanceof ProposalOutcome.Applied);
      assertEquals(applied, replica.state().applied().index());
    }
  }

  @Test
  void notifiesAReaderThatNoLeaderAnswers() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 3).begin()) {
      cluster.createTopic();
      String leader = cluster.leaderNode();
      List<String> others =
          cluster.plan().members().stream()
              .map(member -> member.node())
              .filter(node -> !node.equals(leader))
              .toList();
      cluster.close(leader);
      cluster.close(others.get(0));

      var point = ReplicaCluster.readPoint(cluster.replica(others.get(1)), 500);

      assertInstanceOf(ReadPoint.NotReached.class, point);
    }
  }

  @Test
  void waitsOutAnElectionForAReader() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 3).begin()) {
      cluster.createTopic();
      long acknowledged = cluster.send("m").index();
      String leader = cluster.leaderNode();

      cluster.close(leader);
      var follower = cluster.replicas().get(0);
      var point = ReplicaCluster.readPoint(follower, 120_000);

      assertTrue(assertInstanceOf(ReadPoint.Reached.class, point).index() >= acknowledged);
    }
  }

  private static void leadWith(ReplicaCluster cluster, String node) throws Exception {
    cluster.until(() -> {
      if (!cluster.leaderNode().equals(node)) {
        cluster.leader().transferLeadership(Optional.of(node));
      }
      return cluster.replica(node).leadership().isLeader();
    });
  }
}
