package io.keelmq.broker.replica.retention;

import static io.keelmq.broker.replica.ReplicaCluster.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.replica.RaftReplica;
import io.keelmq.broker.replica.RaftReplicaOptions;
import io.keelmq.broker.replica.ReplicaCluster;
import io.keelmq.broker.replica.SnapshotCluster;
import io.keelmq.broker.replica.datadir.StorageLimits;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.StateRecords.HeldRun;
import io.keelmq.broker.state.model.StateRecords.QueueBounds;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.Progress;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A group frees disk space: it relocates bodies and trims queues, and loses no retained message.
 */
@Tag("cluster")
class LeaderRetentionTest {

  private static final String KEPT = "kept";
  private static final String LATER = "later";
  private static final StorageLimits MORE_THAN_ANY_DISK_HAS =
      new StorageLimits(Duration.ofMinutes(1), 1L << 60, 0, Duration.ZERO);

  @TempDir Path folder;

  private static RaftReplicaOptions hurried(RaftReplicaOptions options) {
    return SnapshotCluster.smallSegments(options)
        .withRetention(RetentionPolicy.DEFAULT.withRest(Duration.ofMillis(50)));
  }

  private SnapshotCluster begin(UnaryOperator<RaftReplicaOptions> change) throws Exception {
    var cluster = beginBefore(change);
    raise(cluster);
    // The tests read the topic on every replica.
    cluster.group.awaitApplied(cluster.group.leader().state().applied().index());
    return cluster;
  }

  /** Starts a group at the first feature level. */
  private SnapshotCluster beginBefore(UnaryOperator<RaftReplicaOptions> change) throws Exception {
    var cluster = new SnapshotCluster(folder, 3);
    cluster.group.plan().members().forEach(member -> cluster.group.set(member.node(), change));
    return cluster.begin();
  }

  private static void raise(SnapshotCluster cluster) {
    cluster.group.apply(TestCommands.raiseLevel(Feature.RELOCATED_BODIES.level(), "test"));
  }

  private static void sendTo(SnapshotCluster cluster, String topic, int number, Placing placing) {
    ByteBuffer record = ReplicaCluster.record(topic + number);
    cluster.group.apply(
        TestCommands.sendMessages(
            TestCommands.producerSequence("of-" + topic, 1, number),
            List.of(TestCommands.run(topic, 0, 1, 0, record.remaining(), List.of(), placing))),
        record);
  }

  private static List<StoredRun> runs(RaftReplica replica, String topic) {
    long id = replica.state().topic(topic).orElseThrow().id();
    return replica.state().runs(id, 0, replica.state().bounds(id, 0).firstOffset(), 10_000);
  }

  private static List<HeldRun> held(RaftReplica replica) {
    long id = replica.state().topic(LATER).orElseThrow().id();
    return replica.state().held(id, Optional.empty(), 100);
  }

  private static Optional<String> body(RaftReplica replica, StoredRun run) {
    // A replica can apply an entry before it is on its own disk.
    Progress.untilTrue(
        () ->
            replica.log().entry(run.logIndex()).isPresent()
                || replica.status().logFirstIndex() > run.logIndex(),
        replica::status);
    return replica
        .log()
        .entry(run.logIndex())
        .map(entry -> {
          byte[] record = new byte[run.bytes()];
          entry.slice(run.position(), run.bytes()).get(record);
          return new String(record, 1, record.length - 1, StandardCharsets.UTF_8);
        });
  }

  private static void assertBodies(RaftReplica replica, int messages) {
    List<StoredRun> kept = runs(replica, KEPT);
    assertEquals(messages, kept.size());
    for (int i = 0; i < messages; i++) {
      assertEquals(i, kept.get(i).firstOffset());
      assertEquals(Optional.of(KEPT + (i + 1)), body(replica, kept.get(i)));
    }
    assertEquals(
        List.of(Optional.of(LATER + 1)),
        held(replica).stream().map(one -> body(replica, one.run())).toList());
  }

  /** Sends a delayed message, then alternates between a retained and a short-lived topic. */
  private static void fill(SnapshotCluster cluster, int rounds) {
    cluster.group.apply(TestCommands.createTopic(KEPT, TopicType.NORMAL, 1, 0));
    cluster.group.apply(TestCommands.createTopic(LATER, TopicType.DELAY, 1, 0));
    long now = cluster.group.leader().state().applied().timeMillis();
    sendTo(cluster, LATER, 1, Placing.at(now + 3_600_000));
    for (int i = 1; i <= rounds; i++) {
      sendTo(cluster, KEPT, i, Placing.AT_ONCE);
      cluster.send(30);
    }
    cluster.group.apply(TestCommands.alterTopic(TOPIC, OptionalInt.empty(), OptionalLong.of(1)));
  }

  @Test
  void compressedRunsMoveAsTheyAreStored() throws Exception {
    try (var cluster = begin(LeaderRetentionTest::hurried)) {
      for (int level = 3; level <= Feature.COMPRESSED_BODIES.level(); level++) {
        cluster.group.apply(TestCommands.raiseLevel(level, "test"));
      }
      cluster.group.apply(TestCommands.createTopic(LATER, TopicType.MIXED, 1, 0));
      ByteBuffer record = ReplicaCluster.record("retention inflates nothing");
      for (var placing : List.of(Placing.AT_ONCE, Placing.onCommit(3_600_000))) {
        var run =
            TestCommands.storedAs(
                TestCommands.run(LATER, 0, 1, 0, 4 << 20, List.of(), placing), record.limit());
        cluster.group.apply(
            StateScript.batch("half-" + placing.half(), 1, run).command(), record.duplicate());
      }
      var leader = cluster.group.leader();
      long sent = held(leader).get(0).run().logIndex();
      cluster.send(300);
      cluster.group.apply(TestCommands.alterTopic(TOPIC, OptionalInt.empty(), OptionalLong.of(1)));
      cluster.snapshotTwice(leader);

      cluster.group.until(() -> runs(leader, LATER).get(0).logIndex() > sent);
      cluster.group.until(() -> held(leader).get(0).run().logIndex() > sent);

      for (StoredRun run : List.of(runs(leader, LATER).get(0), held(leader).get(0).run())) {
        assertEquals(4 << 20, run.bytes());
        cluster.group.until(() -> leader.log().stored(run).isPresent());
        assertEquals(Optional.of(record), leader.log().stored(run));
      }
    }
  }

  @Test
  void whatIsKeptMovesSoThatTheOldLogIsDeletedOnEveryReplica() throws Exception {
    try (var cluster = begin(LeaderRetentionTest::hurried)) {
      fill(cluster, 10);
      var leader = cluster.group.leader();
      long first = runs(leader, KEPT).get(0).logIndex();
      long last = runs(leader, KEPT).get(9).logIndex();
      String name = held(leader).get(0).id().toString();
      cluster.group.awaitApplied(leader.state().applied().index());
      for (var replica : cluster.group.replicas()) {
        cluster.snapshotTwice(replica);
      }

      for (var replica : cluster.group.replicas()) {
        cluster.group.until(() -> replica.status().logFirstIndex() > last - 60);
        assertTrue(runs(replica, KEPT).get(0).logIndex() > first);
      }
      cluster.group.awaitApplied(cluster.group.leader().state().applied().index());
      cluster.group.commonState();
      for (var replica : cluster.group.replicas()) {
        assertBodies(replica, 10);
        assertEquals(name, held(replica).get(0).id().toString());
      }

      // The restarted replica gets its rows from an earlier flush and the log, the wiped one from a
      // snapshot.
      String restarted = cluster.followers().get(0);
      cluster.group.close(restarted);
      cluster.send(5);
      cluster.group.open(restarted);
      String wiped = cluster.followers().get(1);
      cluster.group.wipe(wiped);
      cluster.group.joinUntilVoter(wiped);
      cluster.group.awaitApplied(cluster.group.leader().state().applied().index());
      cluster.group.commonState();
      for (var replica : cluster.group.replicas()) {
        assertBodies(replica, 10);
      }
      assertTrue(cluster.group.fatal.isEmpty(), cluster.group.fatal.toString());
    }
  }

  /** Relocation frees the disk space whose lack makes the leader refuse sends. */
  @Test
  void relocatesWhileDisksAreLowAndSendsAreRefused() throws Exception {
    try (var cluster =
        begin(options ->
            SnapshotCluster.smallSegments(options)
                .withRetention(
                    RetentionPolicy.DEFAULT
                        .with(0, 0, 0, Duration.ZERO)
                        .withRest(Duration.ofMillis(50))))) {
      fill(cluster, 10);
      long last = runs(cluster.group.leader(), KEPT).get(9).logIndex();
      cluster.group.awaitApplied(cluster.group.leader().state().applied().index());
      for (var replica : cluster.group.replicas()) {
        cluster.snapshotTwice(replica);
      }
      cluster.group.awaitApplied(cluster.group.leader().state().applied().index());
      restartOnLowDisks(cluster);

      for (var replica : cluster.group.replicas()) {
        cluster.group.until(() -> replica.status().logFirstIndex() > last - 60);
      }
      ByteBuffer record = ReplicaCluster.record("more");
      var refused =
          ReplicaCluster.propose(
                  cluster.group.leader(),
                  ReplicaCluster.sendCommand("another", 1, record.remaining()),
                  record)
              .join();
      assertEquals(
          ProposalOutcome.Reason.DISK_FULL,
          assertInstanceOf(ProposalOutcome.NotProposed.class, refused).reason());
      for (var replica : cluster.group.replicas()) {
        assertBodies(replica, 10);
      }
    }
  }

  private static void restartOnLowDisks(SnapshotCluster cluster) throws Exception {
    for (var member : cluster.group.plan().members()) {
      cluster.group.set(
          member.node(), options -> hurried(options).withStorage(MORE_THAN_ANY_DISK_HAS));
      cluster.group.close(member.node());
    }
    for (var member : cluster.group.plan().members()) {
      cluster.group.open(member.node());
    }
    cluster.group.elect("n3");
  }

  /** No entry comes from a client, and the oldest segment has a message that stays. */
  @Test
  void aGroupThatRefusesSendsTakesTheSnapshotsThatRelocationNeeds() throws Exception {
    try (var cluster = begin(LeaderRetentionTest::hurried)) {
      fill(cluster, 10);
      long last = runs(cluster.group.leader(), KEPT).get(9).logIndex();
      cluster.group.awaitApplied(cluster.group.leader().state().applied().index());
      restartOnLowDisks(cluster);

      cluster.group.until(() -> cluster.group.leader().status().logFirstIndex() > last - 60);
      assertBodies(cluster.group.leader(), 10);
    }
  }

  @Test
  void theNextLeaderContinuesWithWhatTheLastOneLeft() throws Exception {
    // Relocation is so slow that each leader copies only part of the bodies. It waits for the
    // snapshots, during which the first leader could copy them all.
    var ready = new AtomicBoolean();
    try (var cluster =
        begin(options ->
            hurried(options)
                .withRetention(
                    RetentionPolicy.DEFAULT
                        .with(8, 0, 0, Duration.ZERO)
                        .withAllowed(state -> ready.get())
                        .withRest(Duration.ofMillis(50))))) {
      fill(cluster, 10);
      cluster.group.awaitApplied(cluster.group.leader().state().applied().index());
      for (var replica : cluster.group.replicas()) {
        cluster.snapshotTwice(replica);
      }
      ready.set(true);
      var copied = new HashSet<String>();
      for (int i = 0; i < 3; i++) {
        String leader = cluster.group.leaderNode();
        var replica = cluster.group.replica(leader);
        cluster.group.until(() ->
            ReplicaCluster.metric(replica, "keelmq_relocated_rows_total") > 0
                || !replica.leadership().isLeader());
        if (ReplicaCluster.metric(replica, "keelmq_relocated_rows_total") > 0) {
          copied.add(leader);
        }
        String next = cluster.followers().get(0);
        if (replica.leadership().isLeader()) {
          replica.transferLeadership(Optional.of(next)).handle((done, failed) -> done).join();
        }
      }

      assertTrue(!copied.isEmpty());
      cluster.group.commonState();
      for (var replica : cluster.group.replicas()) {
        assertBodies(replica, 10);
      }
    }
  }

  @Test
  void nothingIsProposedThatTheGroupDoesNotUnderstand() throws Exception {
    var asked = new AtomicInteger();
    try (var cluster =
        beginBefore(options ->
            SnapshotCluster.smallSegments(options)
                .withRetention(
                    RetentionPolicy.DEFAULT
                        .withRest(Duration.ofMillis(50))
                        .withAllowed(state -> {
                          asked.incrementAndGet();
                          return RetentionPolicy.DEFAULT.allowed().test(state);
                        })))) {
      fill(cluster, 5);
      var leader = cluster.group.leader();
      assertTrue(!leader.state().features().allows(Feature.RETENTION_BY_SIZE));
      for (var replica : cluster.group.replicas()) {
        cluster.group.awaitApplied(cluster.group.leader().state().applied().index());
        cluster.snapshotTwice(replica);
      }
      int askedBefore = asked.get();
      cluster.group.until(() -> asked.get() > askedBefore + 5);
      for (var replica : cluster.group.replicas()) {
        assertEquals(0, ReplicaCluster.metric(replica, "keelmq_relocated_rows_total"));
        assertBodies(replica, 5);
      }

      raise(cluster);

      cluster.group.until(
          () -> ReplicaCluster.metric(cluster.group.leader(), "keelmq_relocated_rows_total") > 0);
    }
  }

  /** Options of a replica whose disk use is always above the limit. */
  private static RaftReplicaOptions onFullDisk(RaftReplicaOptions options, Duration keep) {
    return SnapshotCluster.smallSegments(options)
        .withRetention(
            RetentionPolicy.DEFAULT
                .with(0, Long.MAX_VALUE, 0, keep)
                .withRest(Duration.ofMillis(500)));
  }

  @Test
  void theOldestMessagesGoForWantOfDiskAndNobodyHasToAskForSnapshots() throws Exception {
    try (var cluster = begin(options -> onFullDisk(options, Duration.ZERO))) {
      cluster.send(400);
      // The entries that trim must not fill the segment of the last message, or it is deleted too.
      int sent = 400;
      while (!isLastMessageEarlyInItsSegment(cluster)) {
        cluster.send(1);
        sent++;
      }

      for (var replica : cluster.group.replicas()) {
        long id = replica.state().topic(TOPIC).orElseThrow().id();
        cluster.group.until(() ->
            replica.state().bounds(id, 0).firstOffset() > 300
                && replica.status().logFirstIndex() > 300);
      }
      var leader = cluster.group.leader();
      List<StoredRun> left = runs(leader, TOPIC);
      assertEquals(sent - 1, left.getLast().firstOffset(), "what is not sealed stays");
      assertTrue(body(leader, left.getLast()).isPresent());
      cluster.group.awaitApplied(leader.state().applied().index());
      cluster.group.commonState();
    }
  }

  private static boolean isLastMessageEarlyInItsSegment(SnapshotCluster cluster)
      throws IOException {
    String leader = cluster.group.leaderNode();
    long active;
    try (Stream<Path> files = Files.list(cluster.group.dataFolder(leader).resolve("log"))) {
      active =
          files
              .map(file -> file.getFileName().toString())
              .filter(name -> name.endsWith(".seg"))
              .mapToLong(name -> Long.parseLong(name.substring(0, name.indexOf('.'))))
              .max()
              .orElseThrow();
    }
    long last =
        runs(cluster.group.replica(leader), TOPIC).stream()
            .mapToLong(StoredRun::logIndex)
            .max()
            .orElse(0);
    return last >= active && last < active + 5;
  }

  @Test
  void nothingThatIsYoungGoesForWantOfDisk() throws Exception {
    var asked = new AtomicInteger();
    try (var cluster =
        begin(options -> {
          var full = onFullDisk(options, Duration.ofHours(1));
          return full.withRetention(
              full.retention()
                  .withAllowed(state -> {
                    asked.incrementAndGet();
                    return RetentionPolicy.DEFAULT.allowed().test(state);
                  }));
        })) {
      cluster.send(200);
      int before = asked.get();
      cluster.group.until(() -> asked.get() > before + 5);

      for (var replica : cluster.group.replicas()) {
        long id = replica.state().topic(TOPIC).orElseThrow().id();
        assertEquals(0, replica.state().bounds(id, 0).firstOffset());
      }
    }
  }

  @Test
  void queuesKeepTheirSize() throws Exception {
    try (var cluster = begin(LeaderRetentionTest::hurried)) {
      cluster.send(50);
      int bytes = runs(cluster.group.leader(), TOPIC).get(0).bytes() + 1;

      cluster.group.apply(
          TestCommands.alterTopic(
              TOPIC, OptionalInt.empty(), OptionalLong.empty(), OptionalLong.of(10L * bytes)));

      for (var replica : cluster.group.replicas()) {
        long id = replica.state().topic(TOPIC).orElseThrow().id();
        cluster.group.until(() -> replica.state().bounds(id, 0).equals(new QueueBounds(40, 50)));
      }
      cluster.group.commonState();
    }
  }
}
