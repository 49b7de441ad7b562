package io.keelmq.broker.replica.jraft;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.NodeManager;
import com.alipay.sofa.jraft.ReplicatorGroup;
import com.alipay.sofa.jraft.core.NodeImpl;
import com.alipay.sofa.jraft.entity.PeerId;
import com.alipay.sofa.jraft.util.ThreadId;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.broker.replica.ReplicaCluster;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.server.Timing;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: a single command passes no more threads than it has to. Method: count how often the threads
 * that it should not need go to sleep. A stall only adds work for them, so the best round counts.
 */
@Tag("cluster")
class DirectAppendTest {

  private static final int COMMANDS = 20;

  /**
   * JRaft's queue of entries, the threads that wake replicators, the reply thread, and the
   * followers' threads for entries.
   */
  private static final List<String> SPARED =
      List.of("JRaft-NodeImpl-Disruptor", "raft-pool-", "raft-replies-", "raft-appends-");

  @TempDir private Path folder;

  @Test
  void aSingleCommandSkipsThreeThreadsOfTheLeaderAndOneOfAFollower() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 3, ReplicaCluster.PATIENT)) {
      cluster.begin();

      await()
          .pollInSameThread()
          .atMost(ReplicaCluster.DEADLINE_SECONDS, SECONDS)
          .until(() -> sleepsOfOneRound(cluster.leader()), sleeps -> sleeps < COMMANDS / 4);

      // The follower whose entries are delayed gets them all.
      cluster.commonState();
    }
  }

  @Test
  void followersWithReadersLearnOfEachCommitWithoutAnotherEntry() throws Exception {
    var waits = new AtomicBoolean(true);
    Timing silent = ReplicaCluster.TIMING.withElectionTimeout(Duration.ofMinutes(1));
    try (var cluster = new ReplicaCluster(folder, 3, silent)) {
      for (var member : cluster.plan().members()) {
        cluster.set(member.node(), options -> options.withReaderWaits(waits::get));
      }
      cluster.begin().createTopic();

      cluster.until(() -> appliesBeforeRegularHeartbeats(cluster));
      assertEquals(2, followersWithReaders(cluster));

      waits.set(false);
      cluster.until(() -> cluster.send("small").index() > 0 && followersWithReaders(cluster) == 0);

      long last = cluster.send("last").index();
      cluster.awaitApplied(last);
      assertTrue(cluster.commonState().index() >= last);
    }
  }

  private static boolean appliesBeforeRegularHeartbeats(ReplicaCluster cluster) throws Exception {
    var timers = new ArrayList<Future<?>>();
    for (ThreadId one : JRaftInternals.replicators(leader(cluster)).listReplicators()) {
      timers.add((Future<?>) FieldUtils.readField(one.getData(), "heartbeatTimer", true));
    }
    for (int i = 0; i < 3; i++) {
      // After a large entry, FollowerSends sends no heartbeat.
      cluster.awaitApplied(cluster.send("x".repeat(64 << 10)).index());
    }
    return timers.stream().noneMatch(Future::isDone);
  }

  private static Node leader(ReplicaCluster cluster) {
    PeerId leader = PeerId.parsePeer(cluster.leader().status().peerId());
    return NodeManager.getInstance().get(cluster.plan().brokerGroup(), leader);
  }

  private static long followersWithReaders(ReplicaCluster cluster) {
    Node node = leader(cluster);
    ReplicatorGroup group = JRaftInternals.replicators(node);
    var raft = new ReplicatorsOfNode((NodeImpl) node, JRaftInternals.log(node), group);
    FollowersWithReaders readers = ((RaftTransport.OfNode) node.getOptions()).readers;
    return group.listReplicators().stream().filter(one -> readers.include(one, raft)).count();
  }

  private static long sleepsOfOneRound(RaftReplica leader) {
    long before = sleeps();
    for (int i = 0; i < COMMANDS; i++) {
      var done = new CompletableFuture<ProposalOutcome>();
      leader.propose(
          new Proposal(Optional.empty(), TestCommands.advanceTime(), List.of(), done::complete));
      assertInstanceOf(ProposalOutcome.Applied.class, done.join());
    }
    return Math.abs(sleeps() - before);
  }

  private static long sleeps() {
    return Stream.of(ManagementFactory.getThreadMXBean().dumpAllThreads(false, false, 0))
        .filter(thread -> SPARED.stream().anyMatch(thread.getThreadName()::startsWith))
        .mapToLong(ThreadInfo::getWaitedCount)
        .sum();
  }
}
