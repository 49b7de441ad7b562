package io.keelmq.broker.replica.jraft;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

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
    try (var cluster = new ReplicaCluster(folder, 3).withSteadyLeader()) {
      cluster.begin();

      await()
          .pollInSameThread()
          .atMost(ReplicaCluster.DEADLINE_SECONDS, SECONDS)
          .until(() -> sleepsOfOneRound(cluster.leader()), sleeps -> sleeps < COMMANDS / 4);

      // The follower whose entries are delayed gets them all.
      cluster.commonState();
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
