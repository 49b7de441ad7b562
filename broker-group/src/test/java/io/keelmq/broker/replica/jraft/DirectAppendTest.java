package io.keelmq.broker.replica.jraft;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.broker.replica.ReplicaCluster;
import io.keelmq.broker.state.model.Command;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;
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

  /** JRaft's queue of entries, the threads that wake replicators, and the reply thread. */
  private static final List<String> SPARED =
      List.of("JRaft-NodeImpl-Disruptor", "raft-pool-", "raft-replies-");

  @TempDir private Path folder;

  @Test
  void aSingleCommandSkipsThreeThreadsOfTheLeader() throws Exception {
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

  /** A step of replication asks for the load once it has run without a gap for a while. */
  @Test
  void everyReplicaGetsAllEntriesWhileTheCpusAreBusy() throws Exception {
    var asked = new AtomicInteger();
    DoubleSupplier busy =
        () -> {
          asked.incrementAndGet();
          return 1;
        };
    try (var cluster = new ReplicaCluster(folder, 3)) {
      for (var member : cluster.plan().members()) {
        cluster.set(member.node(), options -> options.withCpuLoad(busy));
      }
      cluster.begin().createTopic();

      long last = 0;
      while (asked.get() < COMMANDS) {
        last = cluster.send("busy").index();
      }

      cluster.awaitApplied(last);
      assertTrue(cluster.commonState().index() >= last);
    }
  }

  private static long sleepsOfOneRound(RaftReplica leader) {
    long before = sleeps();
    for (int i = 0; i < COMMANDS; i++) {
      var done = new CompletableFuture<ProposalOutcome>();
      leader.propose(
          new Proposal(Optional.empty(), new Command.AdvanceTime(), List.of(), done::complete));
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
