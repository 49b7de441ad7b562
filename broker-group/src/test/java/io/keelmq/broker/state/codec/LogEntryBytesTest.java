package io.keelmq.broker.state.codec;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.UnknownFieldSet;
import io.keelmq.broker.state.codec.LogEntryBytes.Placed;
import io.keelmq.broker.state.model.CheckSchedule;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Command.Candidates;
import io.keelmq.broker.state.model.Command.QueueOffset;
import io.keelmq.broker.state.model.Command.Run;
import io.keelmq.broker.state.model.Command.Settlement;
import io.keelmq.broker.state.model.Command.SettlementKind;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.DeadLetterSettings;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.Growth;
import io.keelmq.broker.state.model.Guard;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.LiteBinding;
import io.keelmq.broker.state.model.LiteStart;
import io.keelmq.broker.state.model.LockOwner;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.LiteScript;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.log.GrantLeases;
import io.keelmq.v1.log.JoinReplica;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.LogEntryHeader;
import io.keelmq.v1.log.LogOffsets;
import io.keelmq.v1.log.PlaceTopic;
import io.keelmq.v1.log.PutTopic;
import io.keelmq.v1.log.RaiseFeatureLevel;
import io.keelmq.v1.log.RecordMembers;
import io.keelmq.v1.log.RunHeader;
import io.keelmq.v1.log.SendMessages;
import io.keelmq.v1.log.SettleLeases;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class LogEntryBytesTest {

  private static final Optional<CommandOrigin> ORIGIN = Optional.of(new CommandOrigin(-5, 9));

  private static final Spread SPREAD =
      new Spread(8, List.of("g0", "g1"), List.of(0, 1, -1), List.of(2, -1), -1);

  private static final List<Command> COMMANDS =
      List.of(
          new Command.CreateTopic("t", TopicType.FIFO, 4, 0),
          new Command.AlterTopic("t", TopicType.MIXED),
          new Command.AlterTopic("t", OptionalInt.of(8), OptionalLong.empty()),
          new Command.AlterTopic("t", OptionalInt.empty(), OptionalLong.of(0)),
          new Command.DeleteTopic("t"),
          new Command.DeleteTopic("t", OptionalLong.of(0)),
          new Command.Guarded(new Guard(7, "t", "g"), new Command.DeleteTopic("t")),
          new Command.PlaceTopic("t", TopicType.DELAY, 9, 7, SPREAD, OptionalLong.of(0)),
          new Command.PlaceTopic("t", TopicType.NORMAL, 0, 0, SPREAD, OptionalLong.empty()),
          new Command.PutBrokerGroups(List.of("g0", "g1"), 1),
          new Command.PlaceTopic(
              "t",
              TopicType.NORMAL,
              0,
              0,
              new Spread(
                  8,
                  List.of("g0", "g1"),
                  List.of(0, 1),
                  List.of(-1),
                  0,
                  new Spread.Moves(List.of(-1, 0), List.of(1), 1, true)),
              OptionalLong.of(Command.PlaceTopic.WHOLE)),
          new Command.PlaceTopic(
              "t",
              TopicType.NORMAL,
              0,
              0,
              SPREAD.withMoves(SPREAD.moves().withStarts(List.of(-1L, 1L << 40, -2L))),
              OptionalLong.empty()),
          new Command.MarkRetries("billing", List.of(3L, 1L << 40), true),
          new Command.SetMemberFilters(
              "billing", "orders", List.of(new FilterText(FilterText.Kind.SQL, "a = 1"))),
          new Command.HandOver("billing", 3, 2, List.of(3L, 1L << 40), "it has left"),
          new Command.PauseConsumerGroup("billing", true, true),
          new Command.HeldForwarded(3, List.of(new HeldId(4, 5))),
          new Command.CatalogueFollowed(Long.MAX_VALUE),
          new Command.DrainBrokerGroup("g1", true),
          new Command.SetLimits("topics", 7),
          new Command.FollowClocks(3, -7, OptionalLong.empty()),
          new Command.FollowClocks(0, 1L << 40, OptionalLong.of(0)),
          new Command.ConfirmTime(),
          LiteScript.createTopic(1, 2),
          LiteScript.alterExpiry(0),
          LiteScript.createGroup("g", new LiteBinding("t", true, false, 7, true, false), 3),
          LiteScript.rebind("g", new LiteBinding("t", false, true, 7, false, true)),
          new Command.SubscribeNames(
              "g",
              "t",
              "c",
              List.of("a", "b"),
              List.of("c"),
              true,
              new LiteStart(LiteStart.Kind.BACK, 5)),
          new Command.GrantLeases(
              "g",
              "t",
              0,
              1,
              "c",
              "",
              1_000,
              List.of(
                  new Command.FromNames(List.of(new Command.Candidates(3, OffsetSet.of(2, 9)))))),
          new Command.PutAccess(0, "user anna", ByteBuffer.wrap(new byte[] {1, 2, 3})),
          new Command.RemoveBrokerGroup("g1", 77),
          new Command.EarlierQueuesConsumed(new Subscription(3, 4, 5), 6),
          new Command.AwaitMessageGroups(new Subscription(3, 4, 5), 6, List.of(-7L, 8L)),
          new Command.InheritSubscription(3, "billing", ConsumptionKind.LEASE, 4),
          new Command.InheritSubscription(3, "billing", ConsumptionKind.LEASE, 4, 1_234),
          new Command.StartSubscription("g", "t", 1_234),
          new Command.StartSubscription("g", "t", 0, OptionalLong.of(0)),
          new Command.AssignPops("g"),
          new Command.StartOffsets("g", "t", 1),
          new Command.NotePull("g", "t", 1, 2, 3),
          new Command.ImportOffsets("g", "t", List.of(new Command.QueueOffset(1, 2))),
          new Command.ImportRetries("g", "t", 1, List.of(new Command.ImportedRetry(2, 3, 4, -5))),
          new Command.SetOffsets("g", "t", List.of(new Command.Commit(1, 2, 3, 4))),
          new Command.SubscriptionAnnounced(3, 4),
          new Command.EndSubscription("g", "t"),
          new Command.SetOffsets(
              "g", "t", List.of(new Command.Commit(1, 2, 3), new Command.Commit(4, 5, -1))),
          new Command.LockQueues("g", "t", new LockOwner("c", "10.0.0.1"), List.of(0, 3)),
          new Command.UnlockQueues("g", "t", new LockOwner("c", "10.0.0.1"), List.of(3)),
          new Command.SendBack("g", "t", 1, 2, 3, OptionalLong.of(0)),
          new Command.SendBack("g", "t", 1, 2, 3, OptionalLong.empty()),
          new Command.OpenGroupTopic("g", true),
          new Command.FinishDeadLetters(
              "g", 2, List.of(new Command.Candidates(-7, OffsetSet.of(3, 5))), true),
          new Command.PauseConsumerGroup("g", true),
          new Command.BindNamespace("t", "ns", true),
          new Command.TrimQueues(List.of(new Command.Trim(1, 2, 3, new Command.ByPurge()))),
          new Command.SettleLeases(
              "g",
              "t",
              1,
              2,
              List.of(
                  new Command.Settlement(
                      SettlementKind.NACK, new LeaseId(3, 4), OffsetSet.EMPTY, 5, "größe"))),
          new Command.ConvertConsumerGroup(
              "g",
              new ConsumerGroupSettings(ConsumptionKind.LEASE, true, 3, false),
              List.of("t", "u")),
          new Command.PutDeadLetterSettings(new DeadLetterSettings("%DLQ%g", 5_000, 2)),
          new Command.SubscriptionsInherited(3, 77),
          new Command.LocateSend("t", 1, 4, "c", "m", OptionalInt.of(0)),
          new Command.LocateSend("t", 1, 4, "c", "m", OptionalInt.empty()),
          new Command.SendMessages(
              new Command.ClientMessageIds("c", List.of("d"), OptionalLong.of(0)), List.of()),
          new Command.CreateTopic("t", TopicType.NORMAL, 1, 0, 0, false, Deduplication.ON),
          new Command.PlaceTopic(
              "t",
              TopicType.NORMAL,
              0,
              0,
              Spreads.even(0, 7, 3),
              OptionalLong.empty(),
              false,
              Deduplication.OFF,
              List.of(new Growth(2, 1_234))),
          new Command.AdoptMessageIds(
              "t",
              List.of(
                  new Command.StoredId("c", "m1", 1_234, 2, Long.MAX_VALUE, Optional.empty()),
                  new Command.StoredId(
                      "c", "m2", -1, 0, Reply.Stored.HELD, Optional.of(new HeldId(5, 3))))),
          new Command.CreateConsumerGroup("g", ConsumptionKind.LEASE),
          new Command.DeleteConsumerGroup("g"),
          new Command.DeleteConsumerGroup("g", OptionalLong.of(5)),
          new Command.CommitOffsets(
              "g", "t", 3, List.of(new QueueOffset(0, 7), new QueueOffset(2, Long.MAX_VALUE))),
          new Command.SeekOffsets("g", "t", List.of(new QueueOffset(1, 0))),
          new Command.RecallMessage("t", new HeldId(Long.MAX_VALUE, 7)),
          new Command.EndTransaction("t", new HeldId(5, 0), true),
          new Command.EndTransaction("t", new HeldId(-5, -1), false),
          new Command.HeardChecks(List.of()),
          new Command.HeardChecks(
              List.of(
                  new Command.HeardCheck(7, new HeldId(5, 3), 1),
                  new Command.HeardCheck(-1, new HeldId(-5, -1), Integer.MAX_VALUE))),
          new Command.CreateConsumerGroup(
              "f", new ConsumerGroupSettings(ConsumptionKind.LEASE, true, 3, true)),
          new Command.CreateConsumerGroup(
              "k", new ConsumerGroupSettings(ConsumptionKind.LEASE, false, 3, false, 0)),
          new Command.AlterConsumerGroup("k", 7),
          new Command.AlterConsumerGroup(
              "k", OptionalLong.empty(), OptionalInt.of(3), Optional.of(List.of(1_000L, 5_000L))),
          new Command.SubscribeGroup("g", "t"),
          new Command.UpdateFilters(
              "g",
              "t",
              List.of(
                  new FilterText(FilterText.Kind.TAG, "a||b"),
                  new FilterText(FilterText.Kind.SQL, "price > 9")),
              List.of(3, 1),
              List.of(Integer.MAX_VALUE)),
          new Command.GrantLeases(
              "g",
              "t",
              1,
              2,
              "client",
              "",
              30_000,
              List.of(
                  new Command.FromCursor(
                      4,
                      9,
                      List.of(),
                      List.of(new Command.Waits(-7, OffsetSet.of(4, 8), List.of(1, 4)))),
                  new Command.FromReady(
                      new LeaseId(77, 3),
                      List.of(),
                      OffsetSet.EMPTY,
                      List.of(new Command.Waits(0, OffsetSet.of(9), List.of())))),
              4),
          new Command.GrantLeases(
              "g",
              "t",
              1,
              2,
              "client",
              "attempt",
              30_000,
              List.of(
                  new Command.FromCursor(
                      4,
                      9,
                      List.of(
                          new Candidates(0, OffsetSet.of(4, 6, 7)),
                          new Candidates(-77, OffsetSet.of(8)))),
                  new Command.FromCursor(9, 9, List.of()),
                  new Command.FromReady(
                      new LeaseId(77, 3),
                      List.of(new Candidates(5, OffsetSet.range(0, 3))),
                      OffsetSet.of(3)),
                  new Command.FromReady(new LeaseId(0, 0), List.of(), OffsetSet.EMPTY))),
          new Command.SettleLeases(
              "g",
              "t",
              1,
              2,
              Arrays.stream(SettlementKind.values())
                  .map(
                      kind ->
                          new Settlement(
                              kind,
                              new LeaseId(Long.MAX_VALUE, Integer.MAX_VALUE),
                              kind == SettlementKind.ACK
                                  ? OffsetSet.EMPTY
                                  : OffsetSet.range(Long.MAX_VALUE - 5, 3),
                              // A different value for each kind.
                              kind.name().length() * 1_000L))
                  .toList()),
          new Command.AdvanceTime(),
          new Command.RecordMembers(
              List.of(new Command.Founder("n1", "h:1", "h:2", Integer.MAX_VALUE))),
          new Command.JoinReplica("n1", "h:1", "h:2", -7),
          new Command.AnnounceReplica("n4", "h:1", "h:2", true),
          new Command.PromoteReplica("n4"),
          new Command.DemoteReplica("n4"),
          new Command.RetireReplica("n4"),
          new Command.ReplicaVotes("n4", 1_000_000_000),
          new Command.ReplicaLeft("n4", 0),
          new Command.RaiseLevel(2, "0.2.0"),
          new Command.RaiseLevel(Integer.MAX_VALUE, ""),
          new Command.SendMessages(new Command.ClientMessageIds("c"), List.of()),
          new Command.RelocateBodies(List.of()),
          new Command.TrimQueues(List.of()));

  /**
   * Java 17 has no switch over sealed types, so the compiler does not notice a command that the
   * encoder or the state machine forgot.
   */
  @Test
  void everyCommandIsListedHereAndTheStateMachineHasARuleForIt() {
    var listed = COMMANDS.stream().map(Object::getClass).collect(Collectors.toSet());
    assertEquals(records(Command.class).collect(Collectors.toSet()), listed);

    // A command without a rule throws; the reply to the others does not matter here.
    var script = new StateScript().raised();
    COMMANDS.forEach(script::apply);
  }

  private static Stream<Class<?>> records(Class<?> type) {
    return type.isSealed()
        ? Arrays.stream(type.getPermittedSubclasses()).flatMap(LogEntryBytesTest::records)
        : Stream.of(type);
  }

  @Test
  void reportsTheTimeOfAnEntryWithoutReadingTheRest() {
    for (long time : new long[] {1, 1_700_000_000_000L, Long.MAX_VALUE}) {
      ByteBuffer entry = LogEntryBytes.encode(time, List.of(), List.of());
      assertEquals(OptionalLong.of(time), LogEntryBytes.timeMillis(entry));
      assertEquals(0, entry.position());
    }
    assertEquals(
        OptionalLong.empty(), LogEntryBytes.timeMillis(ByteBuffer.wrap(new byte[] {9, 0, 0, 0})));
    ByteBuffer cut = LogEntryBytes.encode(1_700_000_000_000L, List.of(), List.of());
    for (int length = 0; length < cut.remaining(); length++) {
      assertEquals(OptionalLong.empty(), LogEntryBytes.timeMillis(cut.slice(0, length)));
    }
  }

  @Test
  void givesBackEveryCommand() {
    for (Optional<CommandOrigin> origin : List.of(ORIGIN, Optional.<CommandOrigin>empty())) {
      List<LogCommand> logged =
          COMMANDS.stream().map(command -> CommandEncoder.encode(origin, command)).toList();

      var decoded = LogEntryBytes.decode(1, LogEntryBytes.encode(1_234, logged, List.of()));

      assertEquals(1_234, decoded.timeMillis());
      assertEquals(
          COMMANDS.stream().map(command -> new Placed(origin, command)).toList(),
          decoded.commands());
    }
  }

  /** A log is read for as long as it exists, so these bytes never change. */
  @Test
  void commandsOfTheCatalogueStayAsTheyAre() {
    var spread = new Spread(8, List.of("g0", "g1"), List.of(0, 1), List.of(1, -1), 1);
    assertEquals(
        "a2012a0a01741001180920072a1b080812026730120267311a020001220b01ffffffffffffffffff01"
            + "30013800",
        hex(new Command.PlaceTopic("t", TopicType.NORMAL, 9, 7, spread, OptionalLong.of(0))));
    assertEquals(
        "aa010a0a0267300a0267311001", hex(new Command.PutBrokerGroups(List.of("g0", "g1"), 1)));
    assertEquals("b2010308ac02", hex(new Command.CatalogueFollowed(300)));
    assertEquals(
        "ba01130a0174120e0a0163120269641864200228ac02",
        hex(
            new Command.AdoptMessageIds(
                "t", List.of(new Command.StoredId("c", "id", 100, 2, 300, Optional.empty())))));
    assertEquals("22030a0174", hex(new Command.DeleteTopic("t")));
    assertEquals("22050a01741009", hex(new Command.DeleteTopic("t", OptionalLong.of(9))));
    assertEquals("32050a01671009", hex(new Command.DeleteConsumerGroup("g", OptionalLong.of(9))));
  }

  private static String hex(Command command) {
    return HexFormat.of().formatHex(CommandEncoder.encode(Optional.empty(), command).toByteArray());
  }

  @Test
  void readsARiseToALevelOfALaterVersionAlsoWithWhatThatAdded() {
    var added =
        UnknownFieldSet.newBuilder()
            .addField(9, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    var rise =
        RaiseFeatureLevel.newBuilder().setSoftwareVersion("9.9.9").setUnknownFields(added).build();

    assertEquals(new Command.RaiseLevel(9, "9.9.9"), decoded(rise.toBuilder().setLevel(9).build()));
    assertThrows(
        UnreadableEntryException.class, () -> decoded(rise.toBuilder().setLevel(2).build()));
    assertThrows(
        UnreadableEntryException.class,
        () -> decoded(RaiseFeatureLevel.newBuilder().setLevel(1).build()));
  }

  private static Command decoded(RaiseFeatureLevel rise) {
    var logged = LogCommand.newBuilder().setRaiseFeatureLevel(rise).build();
    ByteBuffer entry = LogEntryBytes.encode(1, List.of(logged), List.of());
    return LogEntryBytes.decode(1, entry).commands().get(0).command();
  }

  @Test
  void placesRunsWhereTheirRecordsAre() {
    var first =
        new Command.SendMessages(
            new Command.ProducerSequence("p", 1, 2),
            List.of(new Run("a", 0, 1, 0, 3, List.of()), new Run("b", 1, 2, 0, 4, List.of())));
    var second =
        new Command.SendMessages(
            new Command.ClientMessageIds("c"), List.of(new Run("a", 2, 1, 0, 2, List.of("id"))));
    var logged =
        List.of(
            CommandEncoder.encode(Optional.empty(), first), CommandEncoder.encode(ORIGIN, second));

    ByteBuffer entry =
        LogEntryBytes.encode(
            1, logged, List.of(bytes("xxx"), bytes("yyyy"), bytes("-zz-").slice(1, 2)));
    var decoded = LogEntryBytes.decode(1, entry);

    var runs = new ArrayList<Run>();
    decoded.commands().forEach(one -> runs.addAll(((Command.SendMessages) one.command()).runs()));
    assertEquals("xxx", textAt(entry, runs.get(0)));
    assertEquals("yyyy", textAt(entry, runs.get(1)));
    assertEquals("zz", textAt(entry, runs.get(2)));
    assertEquals(List.of("id"), runs.get(2).messageIds());
    assertEquals(0, entry.position());
    assertEquals(
        LogEntryBytes.encode(1, logged, List.of(bytes("xxx"), bytes("yyyy"), bytes("zz"))), entry);
  }

  @Test
  void givesBackWhenRunsGetTheirOffsets() {
    var placings =
        List.of(
            Command.Placing.AT_ONCE,
            Command.Placing.at(1_700_000_000_000L),
            Command.Placing.onCommit(0),
            Command.Placing.onCommit(90_000),
            new Command.Placing(0, true, 1, new CheckSchedule(2_000, 300), true),
            new Command.Placing(-1, true, -1));
    var runs = placings.stream().map(one -> new Run("a", 0, 1, 0, 0, List.of(), one)).toList();
    var send = new Command.SendMessages(new Command.ProducerSequence("p", 1, 2), runs);

    var decoded =
        LogEntryBytes.decode(
            1,
            LogEntryBytes.encode(
                1, List.of(CommandEncoder.encode(Optional.empty(), send)), List.of()));

    var back = (Command.SendMessages) decoded.commands().get(0).command();
    assertEquals(placings, back.runs().stream().map(Run::placing).toList());
  }

  @Test
  void writesRunsThatGetTheirOffsetsAtOnceAsBefore() {
    var send =
        new Command.SendMessages(
            new Command.ProducerSequence("p", 1, 2), List.of(new Run("a", 0, 1, 0, 3, List.of())));

    RunHeader run = CommandEncoder.encode(Optional.empty(), send).getSendMessages().getRuns(0);

    assertEquals(RunHeader.newBuilder().setTopic("a").setCount(1).setRecordBytes(3).build(), run);
  }

  @Test
  void storesNonsenseForTheStateMachineToRefuse() {
    var nonsense = new Command.AlterTopic("t", OptionalInt.of(0), OptionalLong.of(-1));

    var decoded =
        LogEntryBytes.decode(
            1,
            LogEntryBytes.encode(
                1, List.of(CommandEncoder.encode(Optional.empty(), nonsense)), List.of()));

    var altered = (Command.AlterTopic) decoded.commands().get(0).command();
    assertTrue(altered.queues().getAsInt() < 1);
    assertTrue(altered.retentionMillis().getAsLong() < 0);
  }

  @Test
  void refusesANewerFormat() {
    ByteBuffer entry = LogEntryBytes.encode(1, List.of(), List.of());
    entry.put(0, (byte) 2);

    assertUnreadable(entry, "format 2");
  }

  @Test
  void refusesCommandsAndFieldsItDoesNotKnow() {
    var future =
        UnknownFieldSet.newBuilder()
            .addField(77, UnknownFieldSet.Field.newBuilder().addVarint(1).build())
            .build();
    var send = CommandEncoder.encode(Optional.empty(), COMMANDS.get(0));

    assertUnreadable(entry(LogCommand.newBuilder().setUnknownFields(future)), "77");
    assertUnreadable(entry(LogCommand.newBuilder()), "without content");
    assertUnreadable(
        entry(
            send.toBuilder().setPutTopic(send.getPutTopic().toBuilder().setUnknownFields(future))),
        "PutTopic");
    assertUnreadable(
        entry(
            LogCommand.newBuilder()
                .setJoinReplica(JoinReplica.newBuilder().setUnknownFields(future))),
        "JoinReplica");
    assertUnreadable(
        entry(
            LogCommand.newBuilder()
                .setRecordMembers(
                    RecordMembers.newBuilder()
                        .addFounders(RecordMembers.Founder.newBuilder().setUnknownFields(future)))),
        "Founder");
    assertUnreadable(
        entry(
            LogCommand.newBuilder()
                .setPutTopic(PutTopic.newBuilder().setTopic("t").setTypeValue(99))),
        "99");
    assertUnreadable(
        entry(LogCommand.newBuilder().setPlaceTopic(PlaceTopic.newBuilder().setTypeValue(98))),
        "98");
    assertUnreadable(
        entry(
            LogCommand.newBuilder()
                .setPlaceTopic(
                    PlaceTopic.newBuilder()
                        .setTypeValue(1)
                        .setSpread(io.keelmq.v1.Spread.newBuilder().setUnknownFields(future)))),
        "Spread");
    assertUnreadable(entry(LogCommand.newBuilder().setSettleLeases(settlement(98, 1))), "kind 98");
    assertUnreadable(entry(LogCommand.newBuilder().setSettleLeases(settlement(1, -1))), "offsets");
    assertUnreadable(
        entry(
            LogCommand.newBuilder()
                .setGrantLeases(
                    GrantLeases.newBuilder()
                        .addGrants(GrantLeases.Grant.newBuilder().setUnknownFields(future)))),
        "77");
    assertUnreadable(
        entry(LogCommand.newBuilder().setSendMessages(SendMessages.getDefaultInstance())),
        "repeats");
    assertUnreadable(encoded(LogEntryHeader.newBuilder().setUnknownFields(future).build()), "77");
    assertUnreadable(encoded(LogEntryHeader.newBuilder().setTimeMillis(-1).build()), "-1");
  }

  @Test
  void refusesPayloadThatTheHeaderDoesNotAccountFor() {
    var command =
        CommandEncoder.encode(
            Optional.empty(),
            new Command.SendMessages(
                new Command.ClientMessageIds("c"),
                List.of(new Run("a", 0, 1, 0, 3, List.of("id")))));

    assertUnreadable(LogEntryBytes.encode(1, List.of(command), List.of()), "accounts for");
    assertUnreadable(
        LogEntryBytes.encode(1, List.of(command), List.of(bytes("xxxx"))), "accounts for");
  }

  @Test
  void refusesRandomBytesWithItsOwnExceptionOnly() {
    var random = Seeds.random(20_261_122);
    byte[] whole =
        LogEntryBytes.encode(
                1,
                COMMANDS.stream().map(one -> CommandEncoder.encode(ORIGIN, one)).toList(),
                List.of())
            .array();
    int unreadable = 0;
    int rounds = 5_000;
    for (int i = 0; i < rounds; i++) {
      byte[] bytes = i % 2 == 0 ? whole.clone() : new byte[random.nextInt(64)];
      if (i % 2 == 0) {
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
      } else {
        random.nextBytes(bytes);
        if (bytes.length > 4) {
          // A valid format byte and header length, so that decoding gets past the first check.
          ByteBuffer.wrap(bytes).put(LogEntryBytes.FORMAT).putInt(random.nextInt(bytes.length));
        }
      }
      try {
        LogEntryBytes.decode(1, ByteBuffer.wrap(bytes).asReadOnlyBuffer());
      } catch (UnreadableEntryException e) {
        unreadable++;
      }
    }
    assertTrue(unreadable > rounds / 2, unreadable + " of " + rounds);
  }

  private static SettleLeases settlement(int kind, long gap) {
    return SettleLeases.newBuilder()
        .addSettlements(
            SettleLeases.Settlement.newBuilder()
                .setKindValue(kind)
                .setOffsets(LogOffsets.newBuilder().addGapsAndCounts(gap).addGapsAndCounts(1)))
        .build();
  }

  private static ByteBuffer entry(LogCommand.Builder command) {
    return LogEntryBytes.encode(1, List.of(command.build()), List.of());
  }

  private static ByteBuffer encoded(LogEntryHeader header) {
    byte[] bytes = header.toByteArray();
    return ByteBuffer.allocate(LogEntryBytes.PREFIX_BYTES + bytes.length)
        .put(LogEntryBytes.FORMAT)
        .putInt(bytes.length)
        .put(bytes)
        .flip();
  }

  private static void assertUnreadable(ByteBuffer entry, String reported) {
    var refusal =
        assertThrows(UnreadableEntryException.class, () -> LogEntryBytes.decode(5, entry));
    assertTrue(refusal.getMessage().contains("entry 5"), refusal.getMessage());
    assertTrue(refusal.getMessage().contains(reported), refusal.getMessage());
  }

  private static ByteBuffer bytes(String text) {
    return ByteBuffer.wrap(text.getBytes(StandardCharsets.UTF_8));
  }

  private static String textAt(ByteBuffer entry, Run run) {
    return StandardCharsets.UTF_8.decode(entry.slice(run.position(), run.bytes())).toString();
  }
}
