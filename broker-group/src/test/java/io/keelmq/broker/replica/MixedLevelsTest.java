package io.keelmq.broker.replica;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.ReplicaControl.Member;
import io.keelmq.broker.ReplicaVersion;
import io.keelmq.broker.replica.datadir.Damage;
import io.keelmq.broker.replica.datadir.UnsupportedLevelException;
import io.keelmq.broker.replica.datadir.UnusableFolderException;
import io.keelmq.broker.state.codec.LogEntryBytes;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.CommandLevels;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.LiteBinding;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.TimerOptions;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.LevelFive;
import io.keelmq.broker.state.testing.LiteScript;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.raftlog.LogRecord;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.SegmentedLogOptions;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.v1.LiteStart;
import io.keelmq.v1.log.AlterConsumerGroup;
import io.keelmq.v1.log.ArchivedObject;
import io.keelmq.v1.log.ChangeArchive;
import io.keelmq.v1.log.GrantLeases;
import io.keelmq.v1.log.KeepObjects;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.RecordStore;
import io.keelmq.v1.log.SettleLeases;
import io.keelmq.v1.log.StoreRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/**
 * Goal: replicas of two versions form one group that uses only the features that both support. A
 * replica that would have to apply an unsupported feature stops first. Method: the older version is
 * this version with a smaller range of feature levels, so that it refuses everything that a real
 * older version would not know.
 */
@Tag("cluster")
class MixedLevelsTest {

  private static final ReplicaVersion OLD = new ReplicaVersion("0.1.0", new LevelRange(1, 1));
  private static final ReplicaVersion NEW = new ReplicaVersion("0.2.0", new LevelRange(1, 2));

  @TempDir Path folder;

  @Test
  void staysAtTheLevelOfTheOldestAndRisesOnceWhenThatIsUpgraded() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 3)) {
      begin(cluster);
      for (String leader : new String[] {"n1", "n3", "n2", "n1"}) {
        cluster.lead(leader);
        cluster.send("led by " + leader);
        hear(cluster);
        cluster.send("after all were heard");
      }
      long upgradedFrom = cluster.commonState().index();
      assertEquals(1, cluster.leader().state().features().level());

      cluster.close("n3");
      cluster.set("n3", options -> options.withVersion(NEW));
      cluster.open("n3");
      hearUntil(cluster, () -> cluster.leader().state().features().level() == 2);
      cluster.lead("n3");
      cluster.send("at the new level");
      hear(cluster);
      cluster.commonState();

      for (RaftReplica replica : cluster.replicas()) {
        assertEquals(2, replica.state().features().level());
        assertEquals("0.2.0", replica.state().features().raisedBy());
        assertTrue(replica.state().features().raisedAt() > upgradedFrom);
      }
      assertTrue(cluster.fatal.isEmpty(), cluster.fatal::toString);
      refusesAFourthOfBefore(cluster);
      List.of("n1", "n2", "n3", "n4").forEach(cluster::close);
      for (Member member : cluster.plan().members()) {
        assertEquals(1, rises(cluster.dataFolder(member.node())), member.node());
        // Versions without feature levels refuse this store format.
        assertEquals(2, storeFormat(cluster.dataFolder(member.node())), member.node());
      }
      refusesToOpenWhatItDoesNotSupport(cluster);
    }
  }

  /** Goal: the group uses the rows and commands of level 5 only when all replicas support them. */
  @Test
  void usesLevelFiveOnlyWhenAllReplicasSupportIt() throws Exception {
    var level4 = new ReplicaVersion("0.4.0", new LevelRange(1, 4));
    var level5 = new ReplicaVersion("0.5.0", new LevelRange(1, 5));
    try (var cluster = new ReplicaCluster(folder, 3)) {
      List.of("n1", "n2")
          .forEach(node -> cluster.set(node, options -> options.withVersion(level5)));
      cluster.set("n3", options -> options.withVersion(level4));
      cluster.begin();
      hearUntil(cluster, () -> cluster.leader().state().features().level() == 4);
      cluster.apply(TestCommands.createTopic("grows", TopicType.NORMAL, 1, 0));
      cluster.apply(
          TestCommands.commitOffsets(
              "reader", "grows", 0, List.of(TestCommands.queueOffset(0, 0))));

      assertEquals(List.of(0), queuesWithOffsetsAfterGrowth(cluster, 2));
      var end = TestCommands.endSubscription("reader", "grows");
      assertFalse(cluster.leader().state().features().reaches(CommandLevels.needed(end)));
      cluster.apply(TestCommands.createTopic("t", TopicType.NORMAL, 1, 0));
      proposesNone(cluster, LevelFive.COMMANDS);
      cluster.apply(TestCommands.createTopic("ids", TopicType.NORMAL, 1, 0));
      var byId =
          TestCommands.sendMessages(
              TestCommands.clientMessageIds("c"),
              List.of(TestCommands.run("ids", 0, 1, 0, 1, List.of("before the raise"))));
      cluster.apply(byId, ByteBuffer.allocate(1));
      cluster.commonState();
      cluster.close("n3");
      cluster.set("n3", options -> options.withVersion(level5));
      cluster.open("n3");
      hearUntil(cluster, () -> cluster.leader().state().features().level() == 5);

      assertEquals(List.of(0, 2), queuesWithOffsetsAfterGrowth(cluster, 3));
      cluster.apply(end);
      assertEquals(List.of(), queuesWithOffsetsAfterGrowth(cluster, 4));
      LevelFive.COMMANDS.forEach(command -> cluster.apply(command, LevelFive.records(command)));
      assertTrue(((Reply.Stored) cluster.apply(byId, ByteBuffer.allocate(1)).reply()).duplicate());
      cluster.commonState();
      assertTrue(cluster.replica("n3").state().topic("a|b").isPresent());
      assertTrue(cluster.replica("n3").state().topic("%DLQ%r").isPresent());
      assertTrue(cluster.fatal.isEmpty(), cluster.fatal::toString);
    }
  }

  @Test
  void usesLevelSixOnlyWhenAllReplicasSupportIt() throws Exception {
    var level6 = new ReplicaVersion("0.6.0", new LevelRange(1, 6));
    var moves = new Spread.Moves(List.of(-1, 0), List.of(), -1, false, List.of(-1L, 7L));
    var place =
        Spreads.place("t", new Spread(0, List.of("g0"), List.of(0, 0), List.of(1), 0, moves), 0);
    try (var cluster = new ReplicaCluster(folder, 3)) {
      List.of("n1", "n2")
          .forEach(node -> cluster.set(node, options -> options.withVersion(level6)));
      cluster.set(
          "n3", options -> options.withVersion(new ReplicaVersion("0.5.0", new LevelRange(1, 5))));
      cluster.begin();
      hearUntil(cluster, () -> cluster.leader().state().features().level() == 5);
      List<LogCommand> commands =
          List.of(
              place,
              TestCommands.markRetries("g", List.of(0L), true),
              TestCommands.setLimits("topics", 300_000),
              TestCommands.demoteReplica("n9"),
              LiteScript.createTopic(0, 0),
              LiteScript.createGroup("lite", LiteBinding.to(LiteScript.TOPIC), 3),
              TestCommands.subscribeNames(
                  "lite",
                  LiteScript.TOPIC,
                  "c",
                  List.of("a"),
                  List.of(),
                  false,
                  LiteStart.getDefaultInstance()),
              TestCommands.createTopic("once", TopicType.NORMAL, 1, 0, 0, false, Deduplication.ON),
              TestCommands.alterTopic("once", TopicType.MIXED),
              TestCommands.startSubscription("popping", "t", 0, OptionalLong.of(0)),
              TestCommands.assignPops("popping"),
              TestCommands.startOffsets("started", "once", 0),
              TestCommands.notePull("started", "once", 0, 0, 0),
              TestCommands.importOffsets("started", "t", List.of()),
              TestCommands.importRetries("started", "once", 0, List.of()),
              TestCommands.setOffsets("started", "once", List.of(TestCommands.commit(0, 0, 0, 1))),
              TestCommands.locateSend("once", 0, 1, "c", "m", OptionalInt.of(0)));
      proposesNone(cluster, commands);

      assertEquals(ConsumptionKind.LEASE, kindAfterAMove(cluster, "before"));

      assertFalse(storesAChecksum(cluster, "unsummed"));
      var compressed =
          StateScript.batch(
                  "zip",
                  1,
                  TestCommands.storedAs(TestCommands.run("unsummed", 0, 1, 0, 90, List.of()), 10))
              .command();
      assertInstanceOf(
          ProposalOutcome.NotProposed.class,
          ReplicaCluster.propose(cluster.leader(), compressed, ByteBuffer.allocate(10))
              .get(ReplicaCluster.DEADLINE_SECONDS, SECONDS));
      cluster.close("n3");
      cluster.set("n3", options -> options.withVersion(level6));
      cluster.open("n3");
      hearUntil(cluster, () -> cluster.leader().state().features().level() == 6);
      commands.forEach(cluster::apply);
      assertEquals(ConsumptionKind.OFFSET, kindAfterAMove(cluster, "after"));
      assertTrue(storesAChecksum(cluster, "summed"));
      assertInstanceOf(
          Reply.Stored.class, cluster.apply(compressed, ByteBuffer.allocate(10)).reply());

      cluster.commonState();
      assertTrue(cluster.replica("n3").state().topic("t").orElseThrow().isSealed(0));
      assertTrue(cluster.fatal.isEmpty(), cluster.fatal::toString);
    }
  }

  @Test
  void usesLevelSevenOnlyWhenAllReplicasSupportIt() throws Exception {
    var level6 = new ReplicaVersion("1.0.0", new LevelRange(1, 6));
    var level7 = new ReplicaVersion("1.1.0", new LevelRange(1, 7));
    try (var cluster = new ReplicaCluster(folder, 3)) {
      List.of("n1", "n2")
          .forEach(node -> cluster.set(node, options -> options.withVersion(level7)));
      cluster.set("n3", options -> options.withVersion(level6));
      cluster.begin().createTopic();
      hearUntil(cluster, () -> cluster.leader().state().features().level() == 6);

      proposesNone(cluster, commandsOfLevelSeven());

      cluster.close("n3");
      cluster.set("n3", options -> options.withVersion(level7));
      cluster.open("n3");
      hearUntil(cluster, () -> cluster.leader().state().features().level() == 7);
      commandsOfLevelSeven().forEach(cluster::apply);

      cluster.commonState();
      assertEquals(1, cluster.replica("n3").archiveStatus().orElseThrow().getObjects());
      assertTrue(cluster.fatal.isEmpty(), cluster.fatal::toString);
    }
  }

  @Test
  void usesLevelEightOnlyWhenAllReplicasSupportIt() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 3)) {
      cluster.set(
          "n3", options -> options.withVersion(new ReplicaVersion("1.1.0", new LevelRange(1, 7))));
      cluster.begin().createTopic();
      hearUntil(cluster, () -> cluster.leader().state().features().level() == 7);
      cluster.send("lost");
      StateView state = cluster.leader().state();
      long topicId = state.topic(ReplicaCluster.TOPIC).orElseThrow().id();
      List<LogCommand> commands =
          List.of(
              TestCommands.giveUp(topicId, 0, state.runs(topicId, 0, 0, 1)),
              Commands.of(
                  RecordStore.newBuilder().setRecord(StoreRecord.newBuilder().setMarker(7))),
              Commands.of(KeepObjects.getDefaultInstance()));
      proposesNone(cluster, commands);

      cluster.close("n3");
      cluster.set(
          "n3", options -> options.withVersion(new ReplicaVersion("1.2.0", new LevelRange(1, 8))));
      cluster.open("n3");
      hearUntil(cluster, () -> cluster.leader().state().features().level() == 8);
      commands.forEach(cluster::apply);

      cluster.commonState();
      assertEquals(1, cluster.replica("n3").state().holes(topicId, 0).count(0, 1));
      assertTrue(cluster.fatal.isEmpty(), cluster.fatal::toString);
    }
  }

  /** One for each branch of {@link CommandLevels} that leads to level 7. */
  private static List<LogCommand> commandsOfLevelSeven() {
    String topic = ReplicaCluster.TOPIC;
    var object = ArchivedObject.newBuilder().setName("a").setToIndex(2);
    var group = ConsumerGroupSettings.of(ConsumptionKind.LEASE).toProto("g").toBuilder();
    var grant = GrantLeases.newBuilder().setConsumerGroup("g").setTopic(topic).build();
    var settle = SettleLeases.newBuilder().setConsumerGroup("g").setTopic(topic);
    settle.addSettlementsBuilder().setKind(SettleLeases.Kind.ABANDON);
    var forwarded = TestCommands.producerSequence("broker", 1, 1).toBuilder();
    forwarded.addIdsBuilder();
    var timer = Placing.at(1).with(new TimerOptions("key", false, 0));
    return List.of(
        Commands.of(
            ChangeArchive.newBuilder().setAdd(object.setStoredBytes(70).setFooterBytes(30))),
        TestCommands.followClocks(0, 1, OptionalLong.empty()),
        TestCommands.confirmTime(),
        TestCommands.bindNamespace(topic, "shop", true),
        Commands.of(group.setCanary(true)),
        Commands.of(AlterConsumerGroup.newBuilder().setConsumerGroup("g").setCanary(false)),
        Commands.of(grant.toBuilder().setPrefetched(true)),
        Commands.of(grant.toBuilder().addGrants(TestCommands.nextMessages(1))),
        Commands.of(settle),
        Commands.of(TestCommands.park("g", topic, 0)),
        TestCommands.pauseConsumerGroup("g", true, true),
        TestCommands.setMemberFilters("pulling", topic, List.of()),
        TestCommands.handOver("pulling", 1, 0, List.of(0L), ""),
        TestCommands.sendMessages(forwarded.build(), List.of()),
        TestCommands.sendMessages(
            TestCommands.producerSequence("p", 1, 1),
            List.of(TestCommands.run(topic, 0, 1, 0, 0, List.of(), timer))),
        TestCommands.guarded(TestCommands.guard(9, topic, ""), TestCommands.deleteTopic(topic)));
  }

  private static ConsumptionKind kindAfterAMove(ReplicaCluster cluster, String name)
      throws Exception {
    Spreads.conversionDuringAMove(name).forEach(cluster::apply);
    cluster.commonState();
    return cluster.replica("n3").state().consumerGroup(name).orElseThrow().kind();
  }

  private static boolean storesAChecksum(ReplicaCluster cluster, String topic) throws Exception {
    cluster.apply(TestCommands.createTopic(topic, TopicType.NORMAL, 1, 0));
    cluster.apply(StateScript.byId("c", topic, 0, "m").command(), ByteBuffer.allocate(10));
    cluster.commonState();
    var state = cluster.replica("n3").state();
    return state.runs(state.topic(topic).orElseThrow().id(), 0, 0, 1).get(0).checksum().isPresent();
  }

  /** A replica that has just lost its leadership refuses for another reason. */
  private static void proposesNone(ReplicaCluster cluster, List<LogCommand> commands) {
    await()
        .atMost(ReplicaCluster.DEADLINE_SECONDS, SECONDS)
        .untilAsserted(() -> {
          for (LogCommand command : commands) {
            ProposalOutcome outcome =
                ReplicaCluster.propose(cluster.leader(), command, LevelFive.records(command))
                    .get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);
            var refused =
                assertInstanceOf(ProposalOutcome.NotProposed.class, outcome, command::toString);
            assertEquals(ProposalOutcome.Reason.FEATURE_LEVEL, refused.reason());
          }
        });
  }

  private static List<Integer> queuesWithOffsetsAfterGrowth(ReplicaCluster cluster, int queues)
      throws Exception {
    cluster.apply(TestCommands.alterTopic("grows", OptionalInt.of(queues), OptionalLong.empty()));
    cluster.commonState();
    return cluster.replica("n3").state().progress("reader").stream()
        .map(StateRecords.Progress::queue)
        .toList();
  }

  private static void refusesAFourthOfBefore(ReplicaCluster cluster) throws Exception {
    Member fourth = cluster.newNode("n4");
    cluster.set("n4", options -> options.withVersion(OLD));
    cluster.open("n4");
    cluster.apply(
        TestCommands.recordMembers(
            cluster.plan().members().stream()
                .map(one ->
                    TestCommands.founder(
                        one.node(), one.raftAddress(), one.clientAddress(), one.incarnation()))
                .toList()));
    cluster.apply(
        TestCommands.announceReplica("n4", fourth.raftAddress(), fourth.clientAddress(), false));

    cluster.joinUntil(() ->
        cluster
            .replica("n4")
            .status()
            .reason()
            .startsWith(
                "n4 has version 0.1.0, which supports feature levels 1; the group runs at level"
                    + " 2, to which version 0.2.0 raised it"));
    assertFalse(cluster.replica("n4").status().started());

    cluster.close("n4");
    cluster.set("n4", options -> options.withVersion(NEW));
    cluster.open("n4");
    cluster.joinUntilVoter("n4");
    cluster.commonState();
  }

  private static void refusesToOpenWhatItDoesNotSupport(ReplicaCluster cluster) {
    cluster.set("n1", options -> options.withVersion(OLD));

    var refused = assertThrows(UnusableFolderException.class, () -> cluster.open("n1"));

    assertTrue(
        refused
            .getMessage()
            .endsWith(
                "this group runs at feature level 2, feature.level.max lets this replica support 1:"
                    + " take that option out"),
        refused::getMessage);
    assertTrue(Damage.in(refused).isEmpty(), "nothing is thrown away for it");
  }

  /** The fault: a leader raises the level without checking the other replicas. */
  @Test
  void aLeaderThatDoesNotAskIsFoundOutByTheReplicaThatWouldNotUnderstand() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 3)) {
      begin(cluster);
      cluster.lead("n1");
      cluster.commonState();

      long raised = cluster.apply(TestCommands.raiseLevel(2, "0.2.0")).index();

      cluster.until(() -> cluster.fatal.containsKey("n3"));
      var why = assertInstanceOf(UnsupportedLevelException.class, cluster.fatal.get("n3"));
      assertTrue(
          why.getMessage()
              .startsWith("log entry " + raised + ": this group runs at feature level 2"),
          why::getMessage);
      assertEquals(1, cluster.replica("n3").state().features().level());
      assertTrue(cluster.replica("n3").state().applied().index() < raised);
      cluster.close("n3");
      cluster.send("the others go on");

      cluster.set("n3", options -> options.withVersion(NEW));
      cluster.open("n3");
      cluster.commonState();
      assertEquals(2, cluster.replica("n3").state().features().level());
    }
  }

  @Test
  void aReplicaThatIsSentASnapshotOfALevelItDoesNotSupportStops() throws Exception {
    try (var cluster = new ReplicaCluster(folder, 3)) {
      begin(cluster);
      cluster.send("for the log of n3");
      cluster.commonState();
      cluster.close("n3");
      cluster.lead("n1");
      cluster.apply(TestCommands.raiseLevel(2, "0.2.0"));
      // Raft discards the log up to the second-newest snapshot.
      for (int i = 0; i < 3; i++) {
        cluster.send("between snapshots");
        cluster.awaitApplied(cluster.leader().state().applied().index());
        for (RaftReplica replica : cluster.replicas()) {
          replica.snapshotNow().get(ReplicaCluster.DEADLINE_SECONDS, SECONDS);
        }
      }

      cluster.open("n3");

      cluster.until(() -> cluster.fatal.containsKey("n3"));
      Throwable why = cluster.fatal.get("n3");
      assertTrue(
          why.getMessage().startsWith("the snapshot in ")
              && why.getMessage().contains("this group runs at feature level 2"),
          why::toString);
      assertEquals(1, cluster.replica("n3").state().features().level());
    }
  }

  private static void begin(ReplicaCluster cluster) throws Exception {
    for (String node : new String[] {"n1", "n2"}) {
      cluster.set(node, options -> options.withVersion(NEW));
    }
    cluster.set("n3", options -> options.withVersion(OLD));
    cluster.begin().createTopic();
  }

  /** Exchanges the levels as a leader's broker does every second, but without the network. */
  private static void hear(ReplicaCluster cluster) {
    RaftReplica leader = cluster.leader();
    for (RaftReplica other : cluster.replicas()) {
      leader.heardLevels(other.status().peerId(), other.status().levels());
    }
  }

  private static void hearUntil(ReplicaCluster cluster, Callable<Boolean> condition) {
    cluster.until(() -> {
      hear(cluster);
      return condition.call();
    });
  }

  private static int storeFormat(Path dataFolder) throws RocksDBException {
    try (var rows = RocksDB.openReadOnly(dataFolder.resolve("store").toString())) {
      return ByteBuffer.wrap(rows.get("format".getBytes(StandardCharsets.US_ASCII))).getInt();
    }
  }

  /** How often the log of a stopped replica raises the level. */
  private static long rises(Path dataFolder) {
    var options = SegmentedLogOptions.in(dataFolder.resolve("log"));
    try (var log = SegmentedLog.open(options, new RealDisk())) {
      long rises = 0;
      for (long index = log.physicalFirst(); index <= log.last(); index++) {
        LogRecord record = log.reader().read(index).orElseThrow();
        if (record.type() == LogRecord.Type.DATA) {
          rises +=
              LogEntryBytes.decode(index, record.data()).commands().stream()
                  .map(PlacedCommand::command)
                  .filter(LogCommand::hasRaiseFeatureLevel)
                  .count();
        }
      }
      return rises;
    }
  }
}
