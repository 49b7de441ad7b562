package io.keelmq.chaos.golden;

import com.google.protobuf.ByteString;
import io.keelmq.broker.state.codec.CompressedRecords;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.CheckSchedule;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Command.Candidates;
import io.keelmq.broker.state.model.Command.FromCursor;
import io.keelmq.broker.state.model.Command.Grant;
import io.keelmq.broker.state.model.Command.Placing;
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
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LiteBinding;
import io.keelmq.broker.state.model.LiteStart;
import io.keelmq.broker.state.model.LockOwner;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.local.Waiting;
import io.keelmq.v1.CompressedBody;
import io.keelmq.v1.Message;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Stream;

/**
 * Fills a golden folder: rows of every kind, sealed segments, a snapshot and entries after it. For
 * one thread.
 */
final class GoldenContent {

  private static final long HALF_DAY_MILLIS = 12 * 3_600_000L;
  private static final long THIRTY_DAYS_MILLIS = 60 * HALF_DAY_MILLIS;
  private static final int BODY_BYTES = 1_500;

  /** Replaces queue 3 of the spread topic. */
  private static final int NEW_QUEUE = 4;

  private final GoldenReplica replica;
  private String producer = "golden-producer";
  private long sequence;
  private int messages;

  GoldenContent(GoldenReplica replica) {
    this.replica = replica;
  }

  /** Sends under another producer name, because the first one's sequence numbers are used. */
  GoldenContent as(String otherProducer) {
    producer = otherProducer;
    return this;
  }

  void write() {
    if (!Waiting.until(
        GoldenCheck.RISES_WITHIN,
        () -> replica.replica().state().features().level() == LevelRange.NEWEST)) {
      throw new IllegalStateException("the feature level did not rise");
    }
    replica.apply(
        Reply.TopicSettings.class,
        new Command.CreateTopic("golden-by-size", TopicType.NORMAL, 1, 0, 1 << 20));
    for (TopicType type : EnumSet.range(TopicType.NORMAL, TopicType.MIXED)) {
      replica.apply(
          Reply.TopicSettings.class,
          new Command.CreateTopic(topic(type), type, 2, type == TopicType.NORMAL ? 0 : 86_400_000));
    }
    send(TopicType.NORMAL, 0, 150);
    replica.snapshot();
    sendByMessageId(TopicType.NORMAL, 1, 20);
    send(TopicType.FIFO, 0, 20);
    send(TopicType.PRIORITY, 1, 20);
    hold();
    consume();
    offsets();
    filters();
    catalogue();
    replica.apply(
        Reply.TopicSettings.class, new Command.CreateTopic("gone", TopicType.NORMAL, 1, 0));
    replica.apply(
        Optional.of(new CommandOrigin(77, 1)), Reply.Done.class, new Command.DeleteTopic("gone"));
    replica.apply(
        Reply.Done.class,
        new Command.RecordMembers(
            List.of(
                new Command.Founder("n1", "127.0.0.1:10911", "127.0.0.1:8081", 1_000_000_001))));
    replica.snapshot();
    inherit();
    starts();
    namesAndDeadLetterSettings();
    removeGroup();
    locksAndRetries();
    markedRetries();
    housekeeping();
    continuedQueue();
    startedOffsets();
    deduplicatedTopic();
    compressedBodies();
    changedType();
    liteTopic();
    apply(new Command.SetLimits("topics", 300_000));
    // The only voter keeps its vote, but the command is in the log.
    replica.apply(Reply.Rejected.class, new Command.DemoteReplica("n1"));
    send(TopicType.NORMAL, 0, 30);
    sendByMessageId(TopicType.FIFO, 1, 5);
  }

  static String topic(TopicType type) {
    return "golden-" + type.name().toLowerCase(Locale.ROOT);
  }

  /** Sends messages of a streaming producer. */
  Reply.Stored send(TopicType type, int queue, int count) {
    Reply.Stored last = null;
    for (int i = 0; i < count; i++) {
      last = send(type, queue, Placing.AT_ONCE);
    }
    return last;
  }

  private Reply.Stored send(TopicType type, int queue, Placing placing) {
    ByteBuffer record = record();
    var dedup = new Command.ProducerSequence(producer, 1, ++sequence);
    var run = new Run(topic(type), queue, 1, 0, record.remaining(), List.of(), placing);
    return replica.apply(Reply.Stored.class, new Command.SendMessages(dedup, List.of(run)), record);
  }

  /** Sends batches of several messages, whose duplicates are detected by message ID. */
  private void sendByMessageId(TopicType type, int queue, int batches) {
    for (int i = 0; i < batches; i++) {
      var records = new ByteBuffer[] {record(), record(), record()};
      var runs = new ArrayList<Run>();
      for (ByteBuffer record : records) {
        var ids = List.of("id-" + sequence + "-" + i + "-" + runs.size());
        runs.add(new Run(topic(type), queue, 1, 0, record.remaining(), ids));
      }
      replica.apply(
          Reply.Stored.class,
          new Command.SendMessages(new Command.ClientMessageIds("golden-client"), runs),
          records);
    }
  }

  private ByteBuffer record() {
    messages++;
    String body = ("message " + messages + " of a golden folder. ").repeat(BODY_BYTES / 30);
    var message =
        Message.newBuilder()
            .setMessageId("golden-" + messages)
            .addKeys("key-" + messages % 7)
            .setTag(messages % 2 == 0 ? "even" : "odd")
            .setBody(ByteString.copyFromUtf8(body))
            .build();
    var out = new ByteArrayOutputStream();
    try {
      message.writeDelimitedTo(out);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return ByteBuffer.wrap(out.toByteArray());
  }

  /**
   * Stores pending delayed and half messages, and half messages that were committed or rolled back.
   */
  private void hold() {
    long due = replica.replica().state().applied().timeMillis() + THIRTY_DAYS_MILLIS;
    for (int i = 0; i < 3; i++) {
      send(TopicType.DELAY, i % 2, Placing.at(due + i));
    }
    HeldId recalled = held(send(TopicType.DELAY, 0, Placing.at(due)));
    replica.apply(
        Optional.of(new CommandOrigin(77, 2)),
        Reply.Done.class,
        new Command.RecallMessage(topic(TopicType.DELAY), recalled));
    var halves = new ArrayList<HeldId>();
    for (int i = 0; i < 4; i++) {
      halves.add(held(send(TopicType.TRANSACTION, i % 2, Placing.onCommit(HALF_DAY_MILLIS))));
    }
    String topic = topic(TopicType.TRANSACTION);
    replica.apply(Reply.Stored.class, new Command.EndTransaction(topic, halves.get(0), true));
    replica.apply(Reply.Done.class, new Command.EndTransaction(topic, halves.get(1), false));
  }

  private static HeldId held(Reply.Stored stored) {
    return stored.held().get(0).orElseThrow();
  }

  /** Creates leases, batches that wait for redelivery, dead letters, and message groups. */
  private void consume() {
    String topic = topic(TopicType.NORMAL);
    replica.apply(
        Reply.Done.class, new Command.CreateConsumerGroup("golden-leases", ConsumptionKind.LEASE));
    replica.apply(Reply.Done.class, new Command.SubscribeGroup("golden-leases", topic));
    List<LeaseId> leases = new ArrayList<>();
    for (int from = 0; from < 50; from += 10) {
      var grant =
          new FromCursor(from, from + 10, List.of(new Candidates(0, OffsetSet.range(from, 9))));
      leases.add(lease("golden-leases", topic, grant));
    }
    var settlements =
        List.of(
            new Settlement(SettlementKind.ACK, leases.get(0), OffsetSet.range(0, 4), 0),
            new Settlement(SettlementKind.ACK, leases.get(1), OffsetSet.EMPTY, 0),
            new Settlement(SettlementKind.NACK, leases.get(2), OffsetSet.EMPTY, 0),
            new Settlement(SettlementKind.DEAD_LETTER, leases.get(3), OffsetSet.range(30, 3), 0));
    replica.apply(
        Reply.Settled.class, new Command.SettleLeases("golden-leases", topic, 0, 0, settlements));

    String fifo = topic(TopicType.FIFO);
    replica.apply(
        Reply.Done.class,
        new Command.CreateConsumerGroup(
            "golden-fifo", new ConsumerGroupSettings(ConsumptionKind.LEASE, true, 3, false)));
    replica.apply(Reply.Done.class, new Command.SubscribeGroup("golden-fifo", fifo));
    lease(
        "golden-fifo",
        fifo,
        new FromCursor(
            0,
            4,
            List.of(
                new Candidates(11, OffsetSet.range(0, 2)),
                new Candidates(12, OffsetSet.range(2, 2)))));
    // This message's group has a leased message, so it is blocked.
    replica.apply(
        Reply.Leased.class,
        grant(
            "golden-fifo",
            fifo,
            new FromCursor(4, 6, List.of(new Candidates(11, OffsetSet.range(4, 2))))));
  }

  private LeaseId lease(String group, String topic, Grant grant) {
    return replica.apply(Reply.Leased.class, grant(group, topic, grant)).leases().get(0).id();
  }

  private static Command grant(String group, String topic, Grant grant) {
    return new Command.GrantLeases(
        group, topic, 0, 0, "golden-client", "", HALF_DAY_MILLIS, List.of(grant));
  }

  private void filters() {
    var filters = List.of(new FilterText(FilterText.Kind.TAG, "even"));
    apply(
        new Command.UpdateFilters(
            "golden-leases", topic(TopicType.NORMAL), filters, List.of(), List.of()));
  }

  /**
   * Spreads a topic over broker groups, moves a queue from g3 to this group, and drains g2 and g3.
   */
  private void catalogue() {
    String topic = topic(TopicType.MIXED);
    apply(new Command.PutBrokerGroups(List.of("g0", "g1", "g2", "g3"), 0));
    apply(new Command.CreateConsumerGroup("gone", ConsumptionKind.LEASE));
    apply(new Command.DeleteConsumerGroup("gone"));
    List<String> groups = List.of("g0", "g1", "g3");
    List<Integer> homes = List.of(0, 0, 1, 2, 0);
    place(groups, homes.subList(0, 4), List.of(0, 1, 2, 3));
    place(groups, homes, List.of(0, 1, 2, Spread.MOVING));
    long now = replica.replica().state().applied().timeMillis();
    var id = new Command.StoredId("golden-client", "adopted", now, 3, 17, Optional.empty());
    apply(new Command.AdoptMessageIds(topic, List.of(id)));
    apply(new Command.SubscribeGroup("golden-fifo", topic));
    place(groups, homes, List.of(0, 1, 2, NEW_QUEUE));
    send(TopicType.MIXED, NEW_QUEUE, 5);
    apply(new Command.DrainBrokerGroup("g2", true));
    apply(new Command.DrainBrokerGroup("g3", true));
  }

  /**
   * Starts consumer groups in the moved queue before all broker groups have reported theirs: one is
   * inherited and waits for a message group, and the start of the other is undecided.
   */
  private void inherit() {
    StateView state = replica.replica().state();
    Topic topic = state.topic(topic(TopicType.MIXED)).orElseThrow();
    var settings = new ConsumerGroupSettings(ConsumptionKind.LEASE, true, 3, true);
    apply(new Command.CreateConsumerGroup("golden-latest", settings));
    apply(new Command.SubscribeGroup("golden-latest", topic.name()));
    apply(new Command.CreateConsumerGroup("golden-inherited", settings));
    long now = state.applied().timeMillis();
    apply(
        new Command.InheritSubscription(
            topic.id(), "golden-inherited", ConsumptionKind.LEASE, 3, now));
    apply(new Command.InheritSubscription(topic.id(), "golden-offsets", ConsumptionKind.OFFSET, 0));
    long group = state.consumerGroup("golden-inherited").orElseThrow().id();
    var at = new Subscription(topic.id(), group, NEW_QUEUE);
    apply(new Command.AwaitMessageGroups(at, 0, List.of(11L, -13L)));
    // For an earlier version of the topic, so that the rows stay.
    apply(new Command.SubscriptionsInherited(topic.id(), 1));
  }

  /** Leaves a subscription in each stage: tentative, decided, announced, ended, and begun again. */
  private void starts() {
    StateView state = replica.replica().state();
    Topic topic = state.topic(topic(TopicType.NORMAL)).orElseThrow();
    long earlier = state.runs(topic.id(), 0, 100, 1).get(0).timeMillis();
    startAtLatest("golden-tentative", topic, 0);
    startAtLatest("golden-decided", topic, 0, earlier);
    startAtLatest("golden-announced", topic, 0, earlier);
    long announced = state.consumerGroup("golden-announced").orElseThrow().id();
    apply(new Command.SubscriptionAnnounced(topic.id(), announced));
    for (String name : List.of("golden-ended", "golden-again")) {
      startAtLatest(name, topic, earlier);
      apply(new Command.EndSubscription(name, topic.name()));
    }
    apply(new Command.SubscribeGroup("golden-again", topic.name()));
  }

  private void startAtLatest(String group, Topic topic, long... startsMillis) {
    apply(
        new Command.CreateConsumerGroup(
            group, new ConsumerGroupSettings(ConsumptionKind.LEASE, false, 3, true)));
    for (long millis : startsMillis) {
      apply(new Command.StartSubscription(group, topic.name(), millis));
    }
  }

  /** One of the dead letter topics exists, and the other has only its settings. */
  private void namesAndDeadLetterSettings() {
    String wide = "golden|" + "w".repeat(248);
    apply(new Command.CreateConsumerGroup(wide, ConsumptionKind.LEASE));
    replica.apply(
        Reply.TopicSettings.class, new Command.CreateTopic("golden|wide", TopicType.NORMAL, 1, 0));
    replica.apply(
        Reply.TopicSettings.class,
        new Command.CreateTopic("golden-chosen", TopicType.MIXED, 2, 0, 0, true));
    apply(
        new Command.PutDeadLetterSettings(
            new DeadLetterSettings("%DLQ%golden-leases", THIRTY_DAYS_MILLIS, 1)));
    apply(new Command.PutDeadLetterSettings(new DeadLetterSettings("%DLQ%" + wide, 0, 2)));
  }

  /**
   * Leaves a lock, a retry that is due, one that is pending, a dead letter and a converted group.
   */
  private void locksAndRetries() {
    String topic = topic(TopicType.PRIORITY);
    String group = "golden-remoting";
    var records = new ByteBuffer[] {record(), record(), record()};
    int bytes = Stream.of(records).mapToInt(ByteBuffer::remaining).sum();
    var batch = new Run(topic, 1, records.length, 0, bytes, List.of("golden-batch"));
    long first =
        replica
            .apply(
                Reply.Stored.class,
                new Command.SendMessages(
                    new Command.ClientMessageIds("golden-client"), List.of(batch)),
                records)
            .firstOffsets()
            .get(0);
    var owner = new LockOwner("golden-client", "127.0.0.1");
    replica.apply(Reply.Locked.class, new Command.LockQueues(group, topic, owner, List.of(0, 1)));
    apply(new Command.UnlockQueues(group, topic, owner, List.of(0)));
    apply(new Command.OpenGroupTopic(group, false));
    apply(new Command.SendBack(group, topic, 1, first, 16, OptionalLong.empty()));
    apply(new Command.SendBack(group, topic, 1, first + 1, 1, OptionalLong.of(0)));
    apply(new Command.SendBack(group, topic, 1, first + 2, 2, OptionalLong.of(THIRTY_DAYS_MILLIS)));
    apply(new Command.AdvanceTime());
    for (String name : List.of(group, "golden-converted")) {
      apply(new Command.SetOffsets(name, topic, List.of(new Command.Commit(1, 7, 0))));
    }
    apply(
        new Command.ConvertConsumerGroup(
            "golden-converted", ConsumerGroupSettings.of(ConsumptionKind.LEASE), List.of()));
  }

  /** Leaves a closed retry and a reserved one. */
  private void markedRetries() {
    String group = "golden-marked";
    for (int offset = 0; offset < 2; offset++) {
      apply(new Command.SendBack(group, topic(TopicType.NORMAL), 0, offset, 1, OptionalLong.of(0)));
    }
    apply(new Command.AdvanceTime());
    apply(new Command.MarkRetries(group, List.of(0L), true));
    apply(new Command.MarkRetries(group, List.of(1L), false));
  }

  /**
   * Leaves a purged run, a paused group, and dead letters with an error: open, discarded and
   * redelivered.
   */
  private void housekeeping() {
    String topic = "golden-purged";
    String group = "golden-paused";
    replica.apply(
        Reply.TopicSettings.class, new Command.CreateTopic(topic, TopicType.NORMAL, 1, 0));
    var records = new ByteBuffer[] {record(), record(), record(), record()};
    var run =
        new Run(
            topic,
            0,
            records.length,
            0,
            Stream.of(records).mapToInt(ByteBuffer::remaining).sum(),
            List.of());
    replica.apply(
        Reply.Stored.class,
        new Command.SendMessages(
            new Command.ProducerSequence(producer, 1, ++sequence), List.of(run)),
        records);
    long id = replica.replica().state().topic(topic).orElseThrow().id();
    apply(new Command.TrimQueues(List.of(new Command.Trim(id, 0, 1, new Command.ByPurge()))));
    apply(new Command.CreateConsumerGroup(group, ConsumptionKind.LEASE));
    apply(new Command.SubscribeGroup(group, topic));
    LeaseId lease =
        lease(
            group, topic, new FromCursor(1, 4, List.of(new Candidates(0, OffsetSet.range(1, 3)))));
    var failure =
        new Settlement(SettlementKind.DEAD_LETTER, lease, OffsetSet.EMPTY, 0, "golden error");
    replica.apply(
        Reply.Settled.class, new Command.SettleLeases(group, topic, 0, 0, List.of(failure)));
    for (int letter = 1; letter <= 2; letter++) {
      apply(
          new Command.FinishDeadLetters(
              group, 0, List.of(new Candidates(0, OffsetSet.of(letter))), letter == 2));
    }
    apply(new Command.PauseConsumerGroup(group, true));
  }

  /** Removes g3, whose queue is consumed. */
  private void removeGroup() {
    StateView state = replica.replica().state();
    long topic = state.topic(topic(TopicType.MIXED)).orElseThrow().id();
    long group = state.consumerGroup("golden-fifo").orElseThrow().id();
    apply(new Command.EarlierQueuesConsumed(new Subscription(topic, group, NEW_QUEUE), 0));
    apply(new Command.RemoveBrokerGroup("g3", state.catalogueVersion()));
    place(List.of("g0", "g1"), List.of(0, 0, 1, -1, 0), List.of(0, 1, 2, NEW_QUEUE));
    apply(new Command.RemoveBrokerGroup("g3", state.catalogueVersion()));
  }

  private void place(List<String> groups, List<Integer> homes, List<Integer> heads) {
    List<Integer> follows = homes.size() > NEW_QUEUE ? List.of(-1, -1, -1, -1, 3) : List.of();
    int opening = heads.contains(Spread.MOVING) ? NEW_QUEUE : -1;
    var moves = new Spread.Moves(follows, List.of(0, 1), opening, true);
    place(TopicType.MIXED, new Spread(0, groups, homes, heads, 0, moves));
  }

  private void startedOffsets() {
    Topic topic = replica.replica().state().topic(topic(TopicType.NORMAL)).orElseThrow();
    apply(
        new Command.CreateConsumerGroup(
            "golden-popping", ConsumerGroupSettings.of(ConsumptionKind.LEASE)));
    apply(
        new Command.StartSubscription("golden-popping", topic.name(), 1_234, OptionalLong.of(600)));
    apply(new Command.AssignPops("golden-popping"));
    apply(new Command.StartOffsets("golden-started", topic.name(), 0));
    apply(new Command.NotePull("golden-seeking", topic.name(), 0, 1, 0));
    apply(
        new Command.CreateConsumerGroup(
            "golden-imported", ConsumerGroupSettings.of(ConsumptionKind.LEASE)));
    long end = replica.replica().state().bounds(topic.id(), 0).endOffset();
    apply(
        new Command.ImportOffsets(
            "golden-imported", topic.name(), List.of(new Command.QueueOffset(0, end))));
    apply(
        new Command.ImportRetries(
            "golden-imported",
            topic.name(),
            0,
            List.of(new Command.ImportedRetry(end - 1, 2, 0, 0))));
    apply(
        new Command.SetOffsets(
            "golden-started", topic.name(), List.of(new Command.Commit(0, 1, 0, topic.id()))));
  }

  /** Seals a queue with two half messages. One stays in the outbox after its commit. */
  private void continuedQueue() {
    TopicType type = TopicType.TRANSACTION;
    HeldId forwarded = send(type, 0, Placing.onCommit(0)).held().get(0).orElseThrow();
    HeldId waiting = send(type, 0, Placing.onCommit(0)).held().get(0).orElseThrow();
    long topicId = replica.replica().state().topic(topic(type)).orElseThrow().id();
    long end = replica.replica().state().bounds(topicId, 0).endOffset();
    var moves = new Spread.Moves(List.of(-1, -1, 0), List.of(), -1, true, List.of(-1L, -1L, end));
    place(type, new Spread(0, List.of("g0"), List.of(0, 0, 0), List.of(2, 1), 0, moves));
    for (HeldId id : List.of(forwarded, waiting)) {
      replica.apply(Reply.Stored.class, new Command.EndTransaction(topic(type), id, true));
    }
    apply(new Command.HeldForwarded(topicId, List.of(forwarded)));
  }

  /** A topic with the setting, a growth, a send that is bound, and runs of two clients. */
  private void deduplicatedTopic() {
    String name = "golden-once";
    replica.apply(
        Reply.TopicSettings.class,
        new Command.CreateTopic(name, TopicType.NORMAL, 1, 0, 0, false, Deduplication.ON));
    Topic grown =
        replica
            .apply(
                Reply.TopicSettings.class,
                new Command.PlaceTopic(
                    name,
                    TopicType.NORMAL,
                    0,
                    0,
                    Spread.ofWhole("g0", 2),
                    OptionalLong.of(Command.PlaceTopic.WHOLE),
                    false,
                    Deduplication.ON,
                    List.of()))
            .topic();
    replica.apply(
        Reply.Stored.class, new Command.LocateSend(name, 0, 2, "a", "m", OptionalInt.of(1)));
    ByteBuffer record = record();
    var run = new Run(name, 1, 1, 0, record.remaining(), List.of("m"));
    var ids = new Command.ClientMessageIds("a", List.of("b"), OptionalLong.of(grown.version()));
    replica.apply(
        Reply.Stored.class,
        new Command.SendMessages(ids, List.of(run, run)),
        record,
        record.duplicate());
  }

  /** A normal topic takes a half message that has a schedule, and then becomes mixed. */
  private void changedType() {
    String name = "golden-changed";
    replica.apply(Reply.TopicSettings.class, new Command.CreateTopic(name, TopicType.NORMAL, 1, 0));
    ByteBuffer record = record();
    var placing = new Placing(0, true, 86_400_000, new CheckSchedule(60_000, 300), true);
    var run = new Run(name, 0, 1, 0, record.remaining(), List.of("scheduled"), placing);
    replica.apply(
        Reply.Stored.class,
        new Command.SendMessages(new Command.ClientMessageIds("golden-client"), List.of(run)),
        record);
    replica.apply(Reply.TopicSettings.class, new Command.AlterTopic(name, TopicType.MIXED));
  }

  /** A name with a subscriber and a suspended lease. */
  private void liteTopic() {
    String name = topic(TopicType.LITE);
    replica.apply(
        Reply.TopicSettings.class,
        new Command.CreateTopic(
            name,
            TopicType.LITE,
            1,
            0,
            0,
            false,
            Deduplication.DEFAULT,
            Limits.MAX_LITE_EXPIRY_MILLIS));
    apply(
        new Command.CreateConsumerGroup(
            name, ConsumerGroupSettings.of(ConsumptionKind.LEASE).boundTo(LiteBinding.to(name))));
    apply(
        new Command.SubscribeNames(
            name, name, "c", List.of("a"), List.of(), false, LiteStart.FIRST));
    ByteBuffer record = record();
    Run run = new Run(name, 0, 1, 0, record.remaining(), List.of("m")).withLiteNames(List.of("a"));
    replica.apply(
        Reply.Stored.class,
        new Command.SendMessages(new Command.ClientMessageIds("a"), List.of(run)),
        record);
    var grant = new Command.FromNames(List.of(new Command.Candidates(1, OffsetSet.of(0))));
    Reply.Leased leased =
        replica.apply(
            Reply.Leased.class,
            new Command.GrantLeases(
                name, name, 0, 0, "c", "", Limits.MAX_INVISIBLE_MILLIS, List.of(grant)));
    var suspend =
        new Command.Settlement(
            Command.SettlementKind.SUSPEND,
            leased.leases().get(0).id(),
            OffsetSet.EMPTY,
            Limits.MAX_INVISIBLE_MILLIS);
    replica.apply(
        Reply.Settled.class, new Command.SettleLeases(name, name, 0, 0, List.of(suspend)));
  }

  /** Stores a body of each method in a queue, and as a half message. */
  private void compressedBodies() {
    String name = "golden-compressed";
    replica.apply(Reply.TopicSettings.class, new Command.CreateTopic(name, TopicType.MIXED, 1, 0));
    byte[] plain =
        Message.newBuilder()
            .setMessageId("compressed")
            .setBody(ByteString.copyFromUtf8("a".repeat(100)))
            .build()
            .toByteArray();
    // By the number of the method. Other versions of the libraries would write other bytes.
    List<String> bodies =
        List.of(
            "789c4b4ca43d00007a4725e5",
            "04224d186040820b0000001f6101004b50616161616100000000",
            "28b52ffd206423030061");
    for (int method = 0; method < bodies.size(); method++) {
      var body =
          CompressedBody.newBuilder()
              .setMethodValue(method)
              .setData(ByteString.fromHex(bodies.get(method)));
      byte[] stored = CompressedRecords.smallest(plain, body.build());
      for (Placing placing : List.of(Placing.AT_ONCE, Placing.onCommit(86_400_000))) {
        var run =
            new Run(name, 0, 1, 0, 1 + plain.length, List.of(), placing)
                .storedAs(1 + stored.length);
        replica.apply(
            Reply.Stored.class,
            new Command.SendMessages(
                new Command.ProducerSequence(producer, 1, ++sequence), List.of(run)),
            ByteBuffer.allocate(run.storedBytes()).put((byte) stored.length).put(stored).flip());
      }
    }
  }

  /** Changes how the topic of a type is spread. */
  void place(TopicType type, Spread spread) {
    Topic topic = replica.replica().state().topic(topic(type)).orElseThrow();
    long version = topic.spread().map(Spread::version).orElse(Command.PlaceTopic.WHOLE);
    replica.apply(
        Reply.TopicSettings.class,
        new Command.PlaceTopic(
            topic.name(),
            type,
            topic.retentionMillis(),
            topic.retentionBytes(),
            spread,
            OptionalLong.of(version)));
  }

  private void apply(Command command) {
    replica.apply(Reply.Done.class, command);
  }

  /** Creates committed offsets, and a group whose offset was reset. */
  private void offsets() {
    String topic = topic(TopicType.NORMAL);
    replica.apply(
        Reply.Done.class,
        new Command.CommitOffsets(
            "golden-offsets", topic, 0, List.of(new QueueOffset(0, 40), new QueueOffset(1, 7))));
    replica.apply(
        Optional.of(new CommandOrigin(77, 3)),
        Reply.Epoch.class,
        new Command.SeekOffsets("golden-offsets", topic, List.of(new QueueOffset(0, 10))));
  }
}
