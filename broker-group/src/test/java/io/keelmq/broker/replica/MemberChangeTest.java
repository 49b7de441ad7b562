package io.keelmq.broker.replica;

import static io.keelmq.broker.replica.ReplicaCluster.TOPIC;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.Leadership;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Peer;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.Progress;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.log.LogCommand;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Operators add, promote and remove replicas. */
@Tag("cluster")
class MemberChangeTest {

  private static final int MESSAGES = 30;

  @TempDir Path folder;

  private long changes;

  @Test
  void addsAReplicaAndRemovesTheLeader() throws Exception {
    try (var cluster = withMessages()) {
      Member fourth = cluster.newNode("n4");
      cluster.open("n4");
      done(
          change(
              cluster,
              TestCommands.announceReplica(
                  "n4", fourth.raftAddress(), fourth.clientAddress(), false),
              false));
      cluster.joinUntil(() ->
          cluster
              .memberRecord("n4")
              .filter(memberRecord -> memberRecord.voting() != 0)
              .isPresent());
      String leaving = cluster.leaderNode();

      done(change(cluster, TestCommands.retireReplica(leaving), false));
      cluster.until(() ->
          cluster.replicas().stream()
              .filter(one -> one.leadership().isLeader())
              .anyMatch(one -> one.state().member(leaving).isEmpty()));

      assertNotEquals(leaving, cluster.leaderNode());
      cluster.close(leaving);
      cluster.send("by those who are left");
      cluster.commonState();
      assertEquals(MESSAGES + 1, stored(cluster.replica("n4")));
    }
  }

  @Test
  void aSingleVoterSendsEntriesToItsLearnerAfterARestart() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 1).begin()) {
      cluster.createTopic();
      Member second = cluster.newNode("n2");
      cluster.open("n2");
      var announce =
          TestCommands.announceReplica("n2", second.raftAddress(), second.clientAddress(), true);
      done(change(cluster, announce, false));
      cluster.joinUntil(() -> cluster.phase("n2") == MemberStage.CATCHING_UP);
      cluster.close("n1");
      cluster.open("n1");

      long index = cluster.send("after the restart").index();
      cluster.joinUntil(() -> cluster.replica("n2").state().applied().index() >= index);
      done(change(cluster, TestCommands.promoteReplica("n2"), false));

      cluster.joinUntilVoter("n2");
    }
  }

  @Test
  void keepsALearnerUntilItIsPromoted() throws Exception {
    try (var cluster = withMessages()) {
      Member fourth = cluster.newNode("n4");
      cluster.open("n4");
      done(
          change(
              cluster,
              TestCommands.announceReplica(
                  "n4", fourth.raftAddress(), fourth.clientAddress(), true),
              false));
      cluster.joinUntil(() -> cluster.phase("n4") == MemberStage.CATCHING_UP);
      long index = cluster.send("read at the learner").index();
      cluster.joinUntil(() -> cluster.replica("n4").state().applied().index() >= index);

      // A learner serves reads and knows the leader, but does not vote.
      assertInstanceOf(
          io.keelmq.broker.ReadPoint.Reached.class,
          ReplicaCluster.readPoint(cluster.replica("n4"), 30_000));
      assertEquals(Leadership.Role.LEARNER, cluster.replica("n4").leadership().role());
      assertEquals(
          Optional.of(cluster.leaderNode()), cluster.replica("n4").leadership().leaderNode());
      assertEquals(0, cluster.memberRecord("n4").orElseThrow().voting());
      // The node restarts as a learner, for which JRaft starts no election timer.
      cluster.close("n4");
      cluster.open("n4");
      cluster.joinUntil(() -> cluster.replica("n4").state().applied().index() >= index);
      long term = cluster.leader().leadership().term();
      done(change(cluster, TestCommands.promoteReplica("n4"), false));
      cluster.joinUntilVoter("n4");
      awaitRole(cluster.replica("n4"), Leadership.Role.FOLLOWER, Leadership.Role.LEADER);
      cluster.until(() -> cluster.leader().leadership().term() > term);
    }
  }

  @Test
  void changesMembersOneAtATimeAndKeepsAMajority() throws Exception {
    try (var cluster = withMessages()) {
      Member fourth = cluster.newNode("n4");
      String leader = cluster.leaderNode();
      List<String> followers = others(cluster, leader);
      var announce =
          TestCommands.announceReplica("n4", fourth.raftAddress(), fourth.clientAddress(), false);
      done(change(cluster, announce, false));

      assertTrue(
          rejected(change(cluster, TestCommands.retireReplica(followers.get(0)), false))
              .contains("n4 was added and has not come yet"));
      done(change(cluster, TestCommands.retireReplica("n4"), false));
      cluster.until(() -> cluster.memberRecord("n4").isEmpty());

      cluster.close(followers.get(0));
      cluster.until(
          () -> cluster.leader().status().peers().stream().filter(Peer::alive).count() == 1);
      var refused =
          assertThrows(
              ExecutionException.class,
              () -> change(cluster, TestCommands.retireReplica(followers.get(1)), false));
      assertTrue(refused.getCause().getMessage().contains("no majority"), refused::getMessage);
      // The dead replica can be removed, because the remaining two are a majority of two.
      done(change(cluster, TestCommands.retireReplica(followers.get(0)), false));
      cluster.until(() -> cluster.memberRecord(followers.get(0)).isEmpty());
      cluster.send("with two");
    }
  }

  private ReplicaCluster withMessages() throws Exception {
    var cluster = new ReplicaCluster(folder, 3).begin();
    cluster.createTopic();
    for (int i = 0; i < MESSAGES; i++) {
      cluster.send("m" + i);
    }
    return cluster;
  }

  private ProposalOutcome change(ReplicaCluster cluster, LogCommand change, boolean force)
      throws Exception {
    var origin = new CommandOrigin(77, ++changes);
    return cluster
        .leader()
        .membership()
        .change(origin, change, force)
        .get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);
  }

  private static void done(ProposalOutcome outcome) {
    var applied = assertInstanceOf(ProposalOutcome.Applied.class, outcome);
    assertEquals(new Reply.Done(), applied.reply());
  }

  private static String rejected(ProposalOutcome outcome) {
    var applied = assertInstanceOf(ProposalOutcome.Applied.class, outcome);
    return assertInstanceOf(Reply.Rejected.class, applied.reply()).message();
  }

  private static List<String> others(ReplicaCluster cluster, String node) {
    return cluster.plan().members().stream()
        .map(Member::node)
        .filter(other -> !other.equals(node))
        .toList();
  }

  private static long stored(RaftReplica replica) {
    var topic = replica.state().topic(TOPIC).orElseThrow();
    return replica.state().bounds(topic.id(), 0).endOffset();
  }

  private static void awaitRole(RaftReplica replica, Leadership.Role... roles) {
    Progress.until(replica::leadership, found -> List.of(roles).contains(found.role()));
  }
}
