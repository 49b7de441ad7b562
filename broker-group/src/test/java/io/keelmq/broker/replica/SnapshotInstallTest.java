package io.keelmq.broker.replica;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.NodeManager;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaControl.Plan;
import io.keelmq.broker.replica.datadir.ReplicaIdentity;
import io.keelmq.broker.replica.snapshot.SnapshotPolicy;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.common.HostPort;
import io.keelmq.raftlog.PoisonedLogException;
import io.keelmq.server.Scheduler;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Replicas that catch up by installing the leader's snapshot. */
@Tag("cluster")
class SnapshotInstallTest {

  @TempDir Path folder;

  private static void awaitInstalls(SnapshotCluster cluster, RaftReplica replica, long count) {
    cluster.group.until(
        () -> ReplicaCluster.metric(replica, "keelmq_snapshot_installs_total") >= count);
  }

  /** Stops a follower until the others' logs begin after the end of its log. */
  private static String leaveBehind(SnapshotCluster cluster, int together) throws Exception {
    cluster.send(together);
    cluster.assertAllEqual();
    String away = cluster.followers().get(0);
    cluster.group.close(away);
    cluster.send(60);
    for (RaftReplica replica : cluster.group.replicas()) {
      cluster.awaitApplied(replica);
      cluster.snapshotTwice(replica);
    }
    return away;
  }

  @Test
  void bringsAFarFollowerBackWithoutCopyingWhatItHas() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = leaveBehind(cluster, 100);

      var back = cluster.group.open(away);
      awaitInstalls(cluster, back, 1);

      cluster.assertAllEqual();
      assertTrue(ReplicaCluster.metric(back, "keelmq_snapshot_skipped_segments_total") >= 4);
      assertTrue(ReplicaCluster.metric(back, "keelmq_snapshot_copied_segments_total") >= 2);
      assertTrue(ReplicaCluster.metric(back, "keelmq_snapshot_copied_bytes_total") > 0);
      assertEquals(1, back.status().logFirstIndex());
      long inherited = back.snapshotStatus().index();
      assertEquals(inherited, back.rowEvidence().inheritedUpTo());
      cluster.send(10);
      cluster.assertAllEqual();
      // After a restart, the member continues from the installed snapshot.
      cluster.group.close(away);
      cluster.send(3);
      var again = cluster.group.open(away);
      cluster.send(1);
      cluster.assertAllEqual();
      assertEquals(0, ReplicaCluster.metric(again, "keelmq_snapshot_installs_total"));
      assertEquals(inherited, again.rowEvidence().inheritedUpTo());
      again.rowEvidence().confirm(inherited - 1);
      assertEquals(inherited, again.rowEvidence().inheritedUpTo());
      again.rowEvidence().confirm(inherited);
      assertEquals(0, again.rowEvidence().inheritedUpTo());
    }
  }

  @Test
  void aRebuiltReplicaCopiesRecentRowsInsteadOfApplyingTheirEntries() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3)) {
      var policy = new SnapshotPolicy(1L << 30, Duration.ofDays(1), 1 << 10);
      for (var member : cluster.group.plan().members()) {
        cluster.group.set(
            member.node(), options -> SnapshotCluster.smallSegments(options).withSnapshots(policy));
      }
      cluster.begin().send(10);
      for (RaftReplica replica : cluster.group.replicas()) {
        cluster.awaitApplied(replica);
        cluster.snapshotTwice(replica);
      }
      cluster.send(40);
      long sent = cluster.group.leader().state().applied().index();
      String wiped = cluster.followers().get(0);

      RaftReplica rebuilt = cluster.group.wipe(wiped);
      cluster.group.joinUntilVoter(wiped);

      cluster.assertAllEqual();
      assertTrue(rebuilt.snapshotStatus().index() >= sent, rebuilt.snapshotStatus()::toString);
    }
  }

  @Test
  void deletesAnInstalledSnapshotAfterTheNextOne() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = leaveBehind(cluster, 10);
      var back = cluster.group.open(away);
      awaitInstalls(cluster, back, 1);
      cluster.assertAllEqual();
      Path installed = cluster.published(away).get(0);

      cluster.snapshotTwice(back);

      assertFalse(cluster.published(away).contains(installed));
    }
  }

  @Test
  void servesReadersWhileItIsReplaced() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = leaveBehind(cluster, 40);
      var mayRestore = new CountDownLatch(1);
      var back = openHeld(cluster, away, mayRestore);
      long before = back.state().applied().index();
      var failures = new ArrayList<RuntimeException>();
      var reading =
          CompletableFuture.runAsync(() -> {
            long last = before;
            mayRestore.countDown();
            while (last == before
                || ReplicaCluster.metric(back, "keelmq_snapshot_installs_total") == 0) {
              try {
                var topic = back.state().topic(ReplicaCluster.TOPIC).orElseThrow();
                back.state().runs(topic.id(), 0, 0, 100);
                long now = back.state().applied().index();
                if (now < last) {
                  throw new IllegalStateException("went back from " + last + " to " + now);
                }
                last = now;
              } catch (RuntimeException e) {
                failures.add(e);
                return;
              }
            }
          });

      reading.get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);

      assertEquals(List.of(), failures);
      cluster.assertAllEqual();
    }
  }

  @Test
  void knowsWhoLeadsWhileItsApplyThreadIsBusy() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = leaveBehind(cluster, 60);
      String old = cluster.group.leaderNode();
      String other = followerBeside(cluster, away);
      var begun = new CountDownLatch(1);
      var proceed = new CountDownLatch(1);
      var back =
          cluster.group.open(
              away,
              (store, checkpoint) -> {
                begun.countDown();
                await("the test lets the replica proceed")
                    .atMost(ReplicaCluster.DEADLINE_SECONDS, SECONDS)
                    .until(() -> proceed.getCount() == 0);
                store.restore(checkpoint);
              });
      assertTrue(begun.await(ReplicaCluster.DEADLINE_SECONDS, SECONDS));
      assertEquals(Optional.of(old), back.leadership().leaderNode());

      awaitLead(cluster, old, other);

      cluster.group.until(() -> back.leadership().leaderNode().equals(Optional.of(other)));
      assertEquals(0, ReplicaCluster.metric(back, "keelmq_snapshot_installs_total"));
      proceed.countDown();
      awaitInstalls(cluster, back, 1);
      cluster.assertAllEqual();
    }
  }

  /** Opens a node that restores no snapshot before the latch opens. */
  private static RaftReplica openHeld(SnapshotCluster cluster, String node, CountDownLatch latch)
      throws Exception {
    return cluster.group.open(
        node,
        (store, checkpoint) -> {
          await("the latch opens")
              .atMost(ReplicaCluster.DEADLINE_SECONDS, SECONDS)
              .until(() -> latch.getCount() == 0);
          store.restore(checkpoint);
        });
  }

  @Test
  void wakesListenersWhenItsRowsWereReplaced() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = leaveBehind(cluster, 10);
      var mayRestore = new CountDownLatch(1);
      var back = openHeld(cluster, away, mayRestore);
      var reported = new CompletableFuture<Boolean>();
      back.onApplied(effects -> {
        if (effects.contains(new Effect.StateReplaced())) {
          reported.complete(true);
        }
      });

      mayRestore.countDown();
      awaitInstalls(cluster, back, 1);

      assertTrue(reported.get(ReplicaCluster.DEADLINE_SECONDS, SECONDS));
    }
  }

  /**
   * Goal: an empty learner receives every message ever sent. Method: a fourth node with its own
   * plan, which the others do not follow. The leader adds it without the membership calls.
   */
  @Test
  void givesABrandNewReplicaEverything() throws Exception {
    try (var cluster = new SnapshotCluster(folder.resolve("group"), 3).begin();
        var strangers = new ReplicaCluster(folder.resolve("strangers"), 2)) {
      cluster.send(80);
      for (RaftReplica replica : cluster.group.replicas()) {
        cluster.awaitApplied(replica);
        cluster.snapshotTwice(replica);
      }
      var plan = cluster.group.plan();
      var members = new ArrayList<>(plan.members());
      var self = renamed(strangers.plan().members().get(0), "n4", 1_000_000_004);
      members.add(self);
      members.add(renamed(strangers.plan().members().get(1), "n5", 1_000_000_005));
      var options =
          SnapshotCluster.smallSegments(
              RaftReplicaOptions.of(
                      "n4",
                      plan.brokerGroup(),
                      folder.resolve("n4"),
                      HostPort.parse(self.raftAddress()),
                      Scheduler.SYSTEM,
                      cause -> cluster.group.fatal.putIfAbsent("n4", cause))
                  .withTiming(ReplicaCluster.TIMING));
      RaftReplica learner = RaftReplica.open(options);
      try {
        learner.prepare(new Plan(plan.clusterId(), plan.brokerGroup(), members));
        learner.start(plan.clusterId());
        addLearner(cluster, self);

        awaitInstalls(cluster, learner, 1);
        cluster.awaitApplied(learner);

        cluster.assertBodies(learner);
        assertEquals(1, learner.status().logFirstIndex());
        assertEquals(0, ReplicaCluster.metric(learner, "keelmq_snapshot_skipped_segments_total"));
        cluster.send(10);
        cluster.awaitApplied(learner);
        assertEquals(cluster.group.commonState().digest(), learner.state().applied().digest());
        cluster.assertBodies(learner);
        assertTrue(cluster.group.fatal.isEmpty());
      } finally {
        learner.close();
      }
    }
  }

  private static Member renamed(Member member, String node, int incarnation) {
    return new Member(node, member.raftAddress(), incarnation, "127.0.0.1:2" + incarnation % 1_000);
  }

  private static void addLearner(SnapshotCluster cluster, Member learner) {
    cluster.group.until(() -> {
      String leader = cluster.group.leaderNode();
      var plan = cluster.group.plan();
      var peer =
          plan.members().stream()
              .filter(one -> one.node().equals(leader))
              .map(ReplicaIdentity::peerId)
              .findFirst()
              .orElseThrow();
      var added = new CompletableFuture<Boolean>();
      NodeManager.getInstance()
          .get(plan.brokerGroup(), peer)
          .addLearners(
              List.of(ReplicaIdentity.peerId(learner)), status -> added.complete(status.isOk()));
      return added.get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);
    });
  }

  private void refusesAndRetries(String inFolder, String suffix) throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = leaveBehind(cluster, 10);
      String leader = cluster.group.leaderNode();
      Path file = cluster.fileOfSnapshot(leader, inFolder, suffix);
      byte[] sound = SnapshotCluster.damage(file);

      var back = cluster.group.open(away);
      long before = back.state().applied().index();
      cluster.group.until(
          () -> ReplicaCluster.metric(back, "keelmq_snapshot_failed_downloads_total") >= 2);

      // Nothing was published, and the old state is unchanged.
      assertEquals(List.of(), cluster.published(away));
      assertEquals(0, ReplicaCluster.metric(back, "keelmq_snapshot_installs_total"));
      assertEquals(before, back.state().applied().index());
      assertTrue(cluster.group.fatal.isEmpty());
      SnapshotCluster.replace(file, sound);
      awaitInstalls(cluster, back, 1);
      cluster.assertAllEqual();
      // Intact files from earlier attempts were not copied again.
      assertTrue(
          ReplicaCluster.metric(back, "keelmq_snapshot_copied_bytes_total")
              < 2 * back.snapshotStatus().bytes() + sound.length * 100L);
    }
  }

  @Test
  void refusesADamagedTableAndTakesASoundOne() throws Exception {
    refusesAndRetries("db", ".sst");
  }

  @Test
  void refusesADamagedSegmentAndTakesASoundOne() throws Exception {
    refusesAndRetries("log", ".seg");
  }

  @Test
  void copiesASegmentThatHasRottedHere() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = leaveBehind(cluster, 60);
      Path rotten = cluster.group.dataFolder(away).resolve("log/%020d.seg".formatted(1));
      SnapshotCluster.damage(rotten);

      var back = cluster.group.open(away);
      awaitInstalls(cluster, back, 1);

      cluster.assertAllEqual();
    }
  }

  @Test
  void finishesAfterACrashInTheMiddleOfTakingOverTheLog() throws Exception {
    var disk = new FailingDisk();
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = leaveBehind(cluster, 60);
      // The first link is a probe. The third link fails, after the old entries are deleted.
      disk.failLinksAfter(2);
      cluster.group.set(away, options -> SnapshotCluster.smallSegments(options).withDisk(disk));
      cluster.group.open(away);
      cluster.group.until(() -> cluster.group.fatal.containsKey(away));
      assertInstanceOf(PoisonedLogException.class, cluster.group.fatal.get(away));
      cluster.group.close(away);
      assertTrue(cluster.published(away).size() >= 1);

      cluster.group.set(away, SnapshotCluster::smallSegments);
      var back = cluster.group.open(away);

      assertEquals(1, ReplicaCluster.metric(back, "keelmq_snapshot_installs_total"));
      cluster.send(1);
      cluster.assertAllEqual();
    }
  }

  @Test
  void takesUpAPublishedSnapshotThatWasNotLoaded() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = leaveBehind(cluster, 40);
      String leader = cluster.group.leaderNode();
      // The state after a crash between publishing and loading.
      SnapshotCluster.copyTree(
          cluster.published(leader).get(0),
          cluster.snapshotFolder(away).resolve(cluster.published(leader).get(0).getFileName()));

      var back = cluster.group.open(away);

      assertEquals(1, ReplicaCluster.metric(back, "keelmq_snapshot_installs_total"));
      assertEquals(0, ReplicaCluster.metric(back, "keelmq_snapshot_copied_bytes_total"));
      cluster.send(1);
      cluster.assertAllEqual();
    }
  }

  /**
   * Goal: a new leader's snapshot replaces an unfinished download from the old leader. Method: the
   * old leader's snapshot is damaged, so that the download continues until the leader changes.
   */
  @Test
  void continuesWithANewLeadersSnapshot() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = leaveBehind(cluster, 60);
      String old = cluster.group.leaderNode();
      String other = followerBeside(cluster, away);
      SnapshotCluster.damage(cluster.fileOfSnapshot(old, "db", ".sst"));
      var back = cluster.group.open(away);
      cluster.group.until(
          () -> ReplicaCluster.metric(back, "keelmq_snapshot_failed_downloads_total") >= 1);
      assertFalse(ReplicaCluster.metric(back, "keelmq_snapshot_installs_total") > 0);

      awaitLead(cluster, old, other);

      awaitInstalls(cluster, back, 1);
      cluster.send(5);
      cluster.assertAllEqual();
      assertTrue(cluster.group.fatal.isEmpty());
    }
  }

  @Test
  void freesSpaceWhileAFollowerInstallsAndKeepsTheLogThatItNeeds() throws Exception {
    try (var cluster = new SnapshotCluster(folder, 3).begin()) {
      String away = leaveBehind(cluster, 10);
      RaftReplica leader = cluster.group.leader();
      String node = cluster.group.leaderNode();
      Path oldest = cluster.fileOfSnapshot(node, "log", ".seg");
      var mayRestore = new CountDownLatch(1);
      var back = openHeld(cluster, away, mayRestore);
      cluster.group.until(() -> !cluster.published(away).isEmpty());
      long sent = leader.snapshotStatus().index();

      sendAndTrimAll(cluster);
      cluster.snapshotTwice(leader);
      cluster.group.until(() -> leader.status().logFirstIndex() > 1);
      cluster.snapshotTwice(leader);

      assertTrue(leader.snapshotStatus().sending());
      assertFalse(Files.exists(oldest));
      assertTrue(leader.status().logFirstIndex() <= sent);
      mayRestore.countDown();
      cluster.awaitApplied(back);
      cluster.group.commonState();
      assertEquals(1, ReplicaCluster.metric(back, "keelmq_snapshot_installs_total"));

      cluster.snapshotTwice(leader);
      cluster.group.until(() -> leader.status().logFirstIndex() > sent);
      assertEquals(1, cluster.published(node).size());
    }
  }

  @Test
  void givesUpTheLogOfASlowFollowerAtItsBoundAndSendsANewerSnapshot() throws Exception {
    var policy = new SnapshotPolicy(1L << 30, Duration.ofDays(1), 1L << 30, 1_000);
    try (var cluster = new SnapshotCluster(folder, 3)) {
      for (Member member : cluster.group.plan().members()) {
        cluster.group.set(
            member.node(), options -> SnapshotCluster.smallSegments(options).withSnapshots(policy));
      }
      String away = leaveBehind(cluster.begin(), 10);
      RaftReplica leader = cluster.group.leader();
      var mayRestore = new CountDownLatch(1);
      var back = openHeld(cluster, away, mayRestore);
      cluster.group.until(() -> !cluster.published(away).isEmpty());
      long sent = leader.snapshotStatus().index();

      sendAndTrimAll(cluster);
      int trimmed = cluster.sent();
      cluster.group.until(() -> {
        cluster.send(1);
        SnapshotCluster.snapshot(leader);
        return leader.status().logFirstIndex() > sent + 1;
      });

      assertTrue(leader.snapshotStatus().sending());
      mayRestore.countDown();
      cluster.send(10);
      awaitInstalls(cluster, back, 2);
      cluster.awaitApplied(back);
      cluster.group.commonState();
      for (int offset = trimmed; offset < cluster.sent(); offset++) {
        assertEquals(cluster.bodyAt(leader, offset), cluster.bodyAt(back, offset));
      }
      assertEquals(2, ReplicaCluster.metric(back, "keelmq_snapshot_installs_total"));
      assertTrue(cluster.group.fatal.isEmpty());
    }
  }

  /** Fills some segments, and leaves no message that needs them. */
  private static void sendAndTrimAll(SnapshotCluster cluster) {
    RaftReplica leader = cluster.group.leader();
    long topic = leader.state().topic(ReplicaCluster.TOPIC).orElseThrow().id();
    cluster.send(40);
    cluster.group.apply(TestCommands.raiseLevel(2, "test"));
    cluster.group.apply(
        TestCommands.trimQueues(
            List.of(TestCommands.trim(topic, 0, cluster.sent(), TestCommands.byDisk(0)))));
    assertEquals(List.of(), leader.state().runs(topic, 0, 0, 1));
  }

  private static String followerBeside(SnapshotCluster cluster, String away) {
    return cluster.followers().stream()
        .filter(node -> !node.equals(away))
        .findFirst()
        .orElseThrow();
  }

  /** Repeats the transfer, because a busy cluster may refuse it. */
  private static void awaitLead(SnapshotCluster cluster, String old, String other) {
    cluster.group.until(() -> {
      if (cluster.group.leaderNode().equals(old)) {
        cluster.group.replica(old).transferLeadership(Optional.of(other));
      }
      return cluster.group.replica(other).leadership().isLeader();
    });
  }
}
