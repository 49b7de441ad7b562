package io.keelmq.broker.state.model;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * A change to the replicated state that the leader proposed. Immutable.
 *
 * <p>The records are not validated. {@code BrokerState#apply} checks each command. It answers an
 * invalid one with {@link Reply.Rejected} and changes nothing.
 *
 * <p>A new command does not compile until each {@link Visitor} handles it.
 */
public sealed interface Command {

  /** A reader of all commands. */
  interface Visitor<R> {
    R visit(SendMessages send);

    R visit(AdoptMessageIds adopt);

    R visit(LocateSend locate);

    R visit(CreateTopic create);

    R visit(AlterTopic alter);

    R visit(DeleteTopic delete);

    R visit(Guarded guarded);

    R visit(PlaceTopic place);

    R visit(PutBrokerGroups put);

    R visit(DrainBrokerGroup drain);

    R visit(SetLimits set);

    R visit(RemoveBrokerGroup remove);

    R visit(PutAccess put);

    R visit(EarlierQueuesConsumed consumed);

    R visit(AwaitMessageGroups await);

    R visit(InheritSubscription inherit);

    R visit(SubscriptionsInherited inherited);

    R visit(CatalogueFollowed followed);

    R visit(CreateConsumerGroup create);

    R visit(DeleteConsumerGroup delete);

    R visit(CommitOffsets commit);

    R visit(SetOffsets set);

    R visit(LockQueues lock);

    R visit(UnlockQueues unlock);

    R visit(SendBack back);

    R visit(OpenGroupTopic open);

    R visit(ConvertConsumerGroup convert);

    R visit(SeekOffsets seek);

    R visit(SubscribeGroup subscribe);

    R visit(StartSubscription start);

    R visit(StartOffsets start);

    R visit(NotePull note);

    R visit(ImportOffsets offsets);

    R visit(ImportRetries retries);

    R visit(SubscriptionAnnounced announced);

    R visit(EndSubscription end);

    R visit(PutDeadLetterSettings put);

    R visit(GrantLeases grant);

    R visit(UpdateFilters update);

    R visit(SubscribeNames subscribe);

    R visit(AlterConsumerGroup alter);

    R visit(PauseConsumerGroup pause);

    R visit(BindNamespace bind);

    R visit(AssignPops assign);

    R visit(FinishDeadLetters finish);

    R visit(SettleLeases settle);

    R visit(RecallMessage recall);

    R visit(EndTransaction end);

    R visit(HeardChecks heard);

    R visit(HeldForwarded command);

    R visit(MarkRetries mark);

    R visit(SetMemberFilters set);

    R visit(HandOver handOver);

    R visit(AdvanceTime advance);

    R visit(FollowClocks follow);

    R visit(ConfirmTime confirm);

    R visit(RelocateBodies relocate);

    R visit(TrimQueues trim);

    R visit(Membership change);

    R visit(RaiseLevel raise);
  }

  <R> R accept(Visitor<R> visitor);

  /**
   * The feature level that a group must have reached before its log may contain this command. A
   * command that uses a {@link Feature} needs the level of that feature.
   */
  default int neededLevel() {
    return LevelRange.FIRST;
  }

  /** The lowest feature level that a replica must support to understand this command. */
  default int understoodFrom() {
    return neededLevel();
  }

  /** How repeats of a send are recognized. */
  sealed interface SendDedup permits ProducerSequence, ClientMessageIds {}

  /**
   * The batch number of a streaming producer.
   *
   * @param sequence 1 for the first batch, then one higher for each batch
   */
  record ProducerSequence(String producerId, long epoch, long sequence) implements SendDedup {}

  /**
   * Each run has its own id, unique for the client and topic.
   *
   * @param laterClientIds those of the runs after the first; empty if all have the same
   * @param topicVersion the {@link Topic#version} with which the leader has ruled out a copy in
   *     another broker group. With any other, the command is rejected
   */
  record ClientMessageIds(String clientId, List<String> laterClientIds, OptionalLong topicVersion)
      implements SendDedup {

    public ClientMessageIds {
      laterClientIds = List.copyOf(laterClientIds);
    }

    public ClientMessageIds(String clientId) {
      this(clientId, List.of(), OptionalLong.empty());
    }

    public String clientOf(int run) {
      return run == 0 || laterClientIds.isEmpty() ? clientId : laterClientIds.get(run - 1);
    }
  }

  /**
   * Asks where a send is stored, or is to be stored. Reply: {@link Reply.Stored} as a duplicate if
   * it is stored. Otherwise {@link Reply.Stored} whose queue is the position to which the send is
   * bound, or {@link Reply.Done} if the command has no position.
   *
   * @param queue must be a head in this broker group, so that a move takes the answer along
   * @param heads the topic must have at least so many here
   * @param position among the heads; the first one that is named for a send holds
   */
  record LocateSend(
      String topic, int queue, int heads, String clientId, String messageId, OptionalInt position)
      implements Command {

    @Override
    public int neededLevel() {
      return Feature.DEDUPLICATED_TOPICS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Consecutive messages of one queue.
   *
   * @param count number of messages, from 1
   * @param position of the first record, in bytes from the start of the entry
   * @param bytes size of all plain records, including the length in front of each
   * @param storedBytes their size in the entry, which is less if bodies are compressed
   * @param messageIds one id for the whole run with {@link ClientMessageIds}; otherwise empty
   * @param placing when the run gets its offsets
   * @param checksum the {@link RunChecksum}; computed when the entry is decoded, like the position
   * @param liteNames for a lite topic, the name of each message; otherwise empty
   */
  record Run(
      String topic,
      int queue,
      int count,
      int position,
      int bytes,
      int storedBytes,
      List<String> messageIds,
      Placing placing,
      OptionalInt checksum,
      List<String> liteNames) {

    public Run {
      messageIds = List.copyOf(messageIds);
      liteNames = List.copyOf(liteNames);
    }

    public Run(
        String topic,
        int queue,
        int count,
        int position,
        int bytes,
        int storedBytes,
        List<String> messageIds,
        Placing placing,
        OptionalInt checksum) {
      this(
          topic,
          queue,
          count,
          position,
          bytes,
          storedBytes,
          messageIds,
          placing,
          checksum,
          List.of());
    }

    public Run(
        String topic,
        int queue,
        int count,
        int position,
        int bytes,
        List<String> messageIds,
        Placing placing) {
      this(topic, queue, count, position, bytes, bytes, messageIds, placing, OptionalInt.empty());
    }

    /** A run that gets its offsets when it is stored. */
    public Run(
        String topic, int queue, int count, int position, int bytes, List<String> messageIds) {
      this(topic, queue, count, position, bytes, messageIds, Placing.AT_ONCE);
    }

    public Run withoutChecksum() {
      return new Run(
          topic,
          queue,
          count,
          position,
          bytes,
          storedBytes,
          messageIds,
          placing,
          OptionalInt.empty(),
          liteNames);
    }

    public Run withLiteNames(List<String> names) {
      return new Run(
          topic, queue, count, position, bytes, storedBytes, messageIds, placing, checksum, names);
    }

    /** This run, if its records take that many bytes of the entry. */
    public Run storedAs(int entryBytes) {
      return entryBytes == storedBytes
          ? this
          : new Run(
              topic,
              queue,
              count,
              position,
              bytes,
              entryBytes,
              messageIds,
              placing,
              checksum,
              liteNames);
    }
  }

  /**
   * When a run gets its offsets.
   *
   * @param deliverAtMillis log time at which the run gets its offsets; 0: when it is stored
   * @param half whether the run gets its offsets when its transaction is committed
   * @param firstCheckMillis for half messages, the time from storing the run to its first
   *     transaction check; 0: {@link Limits#FIRST_CHECK_MILLIS}
   * @param schedule of the later checks
   * @param anyTopicType whether the run may be delayed or half whatever type its topic has
   */
  record Placing(
      long deliverAtMillis,
      boolean half,
      long firstCheckMillis,
      CheckSchedule schedule,
      boolean anyTopicType) {

    public static final Placing AT_ONCE = new Placing(0, false, 0);

    /** One that every feature level has. */
    public Placing(long deliverAtMillis, boolean half, long firstCheckMillis) {
      this(deliverAtMillis, half, firstCheckMillis, CheckSchedule.DEFAULT, false);
    }

    public static Placing at(long deliverAtMillis) {
      return new Placing(deliverAtMillis, false, 0);
    }

    public static Placing onCommit(long firstCheckMillis) {
      return new Placing(0, true, firstCheckMillis);
    }
  }

  /** Stores all runs or none. Reply: {@link Reply.Stored}. */
  record SendMessages(SendDedup dedup, List<Run> runs) implements Command {

    public SendMessages {
      runs = List.copyOf(runs);
    }

    @Override
    public int neededLevel() {
      for (int i = 0; i < runs.size(); i++) {
        if (runs.get(i).storedBytes() != runs.get(i).bytes()) {
          return Feature.COMPRESSED_BODIES.level();
        }
        Placing placing = runs.get(i).placing();
        if (placing.anyTopicType()) {
          return Feature.ANY_TOPIC_TYPE.level();
        }
        if (!placing.schedule().isDefault()) {
          return Feature.CHECK_SCHEDULES.level();
        }
        if (!runs.get(i).liteNames().isEmpty()) {
          return Feature.LITE_TOPICS.level();
        }
      }
      if (dedup instanceof ClientMessageIds ids) {
        if (!ids.laterClientIds().isEmpty() || ids.topicVersion().isPresent()) {
          return Feature.DEDUPLICATED_TOPICS.level();
        }
        for (Run run : runs) {
          if (run.count() > 1 && run.messageIds().size() == 1) {
            return Feature.BATCH_IDS.level();
          }
        }
      }
      return LevelRange.FIRST;
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Reply: {@link Reply.TopicSettings}. Creating the same topic again succeeds.
   *
   * @param brokerChoosesQueue false also accepts an existing topic that has the setting, because
   *     earlier programs cannot name it
   */
  record CreateTopic(
      String topic,
      TopicType type,
      int queues,
      long retentionMillis,
      long retentionBytes,
      boolean brokerChoosesQueue,
      Deduplication deduplication,
      long liteExpiryMillis)
      implements Command {

    /** A topic without names that expire. */
    public CreateTopic(
        String topic,
        TopicType type,
        int queues,
        long retentionMillis,
        long retentionBytes,
        boolean brokerChoosesQueue,
        Deduplication deduplication) {
      this(
          topic,
          type,
          queues,
          retentionMillis,
          retentionBytes,
          brokerChoosesQueue,
          deduplication,
          0);
    }

    /** A topic with the default deduplication. */
    public CreateTopic(
        String topic,
        TopicType type,
        int queues,
        long retentionMillis,
        long retentionBytes,
        boolean brokerChoosesQueue) {
      this(
          topic,
          type,
          queues,
          retentionMillis,
          retentionBytes,
          brokerChoosesQueue,
          Deduplication.DEFAULT);
    }

    /** A topic whose producers choose their queues. */
    public CreateTopic(
        String topic, TopicType type, int queues, long retentionMillis, long retentionBytes) {
      this(topic, type, queues, retentionMillis, retentionBytes, false);
    }

    /** A topic whose queues have no size limit. */
    public CreateTopic(String topic, TopicType type, int queues, long retentionMillis) {
      this(topic, type, queues, retentionMillis, 0);
    }

    @Override
    public int neededLevel() {
      if (liteExpiryMillis != 0) {
        return Feature.LITE_TOPICS.level();
      }
      if (deduplication != Deduplication.DEFAULT) {
        return Feature.DEDUPLICATED_TOPICS.level();
      }
      int level =
          Math.max(
              Math.max(type.neededLevel(), Names.levelOfTopic(topic)),
              retentionBytes == 0 ? LevelRange.FIRST : Feature.RETENTION_BY_SIZE.level());
      return brokerChoosesQueue ? Math.max(level, Feature.BROKER_CHOOSES_QUEUE.level()) : level;
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** Absent settings do not change. Reply: {@link Reply.TopicSettings}. */
  record AlterTopic(
      String topic,
      OptionalInt queues,
      OptionalLong retentionMillis,
      OptionalLong retentionBytes,
      Optional<Boolean> brokerChoosesQueue,
      Optional<Deduplication> deduplication,
      Optional<TopicType> type,
      OptionalLong liteExpiryMillis)
      implements Command {

    /** Does not change the expiry of names. */
    public AlterTopic(
        String topic,
        OptionalInt queues,
        OptionalLong retentionMillis,
        OptionalLong retentionBytes,
        Optional<Boolean> brokerChoosesQueue,
        Optional<Deduplication> deduplication,
        Optional<TopicType> type) {
      this(
          topic,
          queues,
          retentionMillis,
          retentionBytes,
          brokerChoosesQueue,
          deduplication,
          type,
          OptionalLong.empty());
    }

    /** Changes only the type. */
    public AlterTopic(String topic, TopicType type) {
      this(
          topic,
          OptionalInt.empty(),
          OptionalLong.empty(),
          OptionalLong.empty(),
          Optional.empty(),
          Optional.empty(),
          Optional.of(type));
    }

    /** Changes neither the type nor the settings for Remoting sends. */
    public AlterTopic(
        String topic,
        OptionalInt queues,
        OptionalLong retentionMillis,
        OptionalLong retentionBytes) {
      this(
          topic,
          queues,
          retentionMillis,
          retentionBytes,
          Optional.empty(),
          Optional.empty(),
          Optional.empty());
    }

    /** Does not change the size limit of queues. */
    public AlterTopic(String topic, OptionalInt queues, OptionalLong retentionMillis) {
      this(topic, queues, retentionMillis, OptionalLong.empty());
    }

    @Override
    public int neededLevel() {
      if (type.isPresent()) {
        return Feature.CHANGED_TYPES.level();
      }
      if (liteExpiryMillis.isPresent()) {
        return Feature.LITE_TOPICS.level();
      }
      if (deduplication.isPresent()) {
        return Feature.DEDUPLICATED_TOPICS.level();
      }
      if (brokerChoosesQueue.isPresent()) {
        return Feature.BROKER_CHOOSES_QUEUE.level();
      }
      return retentionBytes.isEmpty() ? LevelRange.FIRST : Feature.RETENTION_BY_SIZE.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Deletes a topic. Reply: {@link Reply.Done}. Later steps delete the rows.
   *
   * @param catalogueVersion in the log of a broker group that follows the catalogue: the version in
   *     which the topic was deleted. The command changes nothing if the group has followed this
   *     version, or if its topic is not older
   */
  record DeleteTopic(String topic, OptionalLong catalogueVersion) implements Command {

    public DeleteTopic(String topic) {
      this(topic, OptionalLong.empty());
    }

    @Override
    public int neededLevel() {
      return catalogueVersion.isPresent() ? Feature.SPREAD_TOPICS.level() : LevelRange.FIRST;
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Makes a change that an operator has confirmed, unless its topic or consumer group is newer than
   * the preview. Reply: that of the change.
   *
   * @param change a command without message bodies
   */
  record Guarded(Guard guard, Command change) implements Command {
    @Override
    public int neededLevel() {
      return Math.max(Feature.GUARDED_CHANGES.level(), change.neededLevel());
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Creates or changes a topic that is spread over broker groups. Reply: {@link
   * Reply.TopicSettings}.
   *
   * @param spread its version is ignored if {@code replaces} is present
   * @param replaces in the log of the first broker group: the version that this one replaces, 0 for
   *     a new topic, {@link #WHOLE} for one without a spread. The log index becomes the version.
   *     Empty in the logs of other groups, which copy the topic and ignore versions that are not
   *     newer than theirs; the reply is {@link Reply.Done} if the topic was deleted since
   * @param growths ignored if {@code replaces} is present
   */
  record PlaceTopic(
      String topic,
      TopicType type,
      long retentionMillis,
      long retentionBytes,
      Spread spread,
      OptionalLong replaces,
      boolean brokerChoosesQueue,
      Deduplication deduplication,
      List<Growth> growths)
      implements Command {

    /** Replaces a topic that is whole in the first broker group. */
    public static final long WHOLE = -1;

    public PlaceTopic {
      growths = List.copyOf(growths);
    }

    /** A topic whose producers choose their queues. */
    public PlaceTopic(
        String topic,
        TopicType type,
        long retentionMillis,
        long retentionBytes,
        Spread spread,
        OptionalLong replaces) {
      this(
          topic,
          type,
          retentionMillis,
          retentionBytes,
          spread,
          replaces,
          false,
          Deduplication.DEFAULT,
          List.of());
    }

    @Override
    public int neededLevel() {
      if (!spread.moves().starts().isEmpty()) {
        return Feature.CONTINUED_QUEUES.level();
      }
      if (deduplication != Deduplication.DEFAULT || !growths.isEmpty()) {
        return Feature.DEDUPLICATED_TOPICS.level();
      }
      return Math.max(
          Math.max(type.neededLevel(), Names.levelOfTopic(topic)),
          (brokerChoosesQueue ? Feature.BROKER_CHOOSES_QUEUE : Feature.SPREAD_TOPICS).level());
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Sets the list of the cluster's broker groups. Groups can be added at its end. A list that
   * contains less than the current one changes nothing. Reply: {@link Reply.Done}.
   *
   * @param names by number
   * @param self number of the group whose log this is; 0: it is the first group, which has the
   *     catalogue
   */
  record PutBrokerGroups(List<String> names, int self) implements Command {

    public PutBrokerGroups {
      names = List.copyOf(names);
    }

    @Override
    public int neededLevel() {
      return Feature.SPREAD_TOPICS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * This broker group has copied all changes of the catalogue up to a version. Reply: {@link
   * Reply.Done}, also if it had followed a later one.
   */
  record CatalogueFollowed(long version) implements Command {

    @Override
    public int neededLevel() {
      return Feature.SPREAD_TOPICS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * @param name the label of a {@link Capacity}
   */
  record LimitValue(String name, long value) {}

  /**
   * Sets limits of this broker group, all or none. A limit below the present use deletes nothing.
   * Reply: {@link Reply.Done}.
   */
  record SetLimits(List<LimitValue> limits) implements Command {

    public SetLimits {
      limits = List.copyOf(limits);
    }

    public SetLimits(String name, long value) {
      this(List.of(new LimitValue(name, value)));
    }

    @Override
    public int neededLevel() {
      return Feature.SET_LIMITS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Sets whether a broker group is to take no new messages, so that the queues of all topics move
   * to the others. Only the first group has this. Reply: {@link Reply.Done}, also for a repeat.
   */
  record DrainBrokerGroup(String brokerGroup, boolean drained) implements Command {

    @Override
    public int neededLevel() {
      return Feature.SPREAD_TOPICS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Lets a drained broker group leave the cluster, which cannot be undone. The group is removed if
   * no topic names it; otherwise repeat the command when none does. Only the first group has this.
   * Reply: {@link Reply.Done}, also if nothing was changed.
   *
   * @param checkedVersion of the catalogue when the leader found that the group is not needed. With
   *     another version, a group does not begin to leave
   */
  record RemoveBrokerGroup(String brokerGroup, long checkedVersion) implements Command {

    @Override
    public int neededLevel() {
      return Feature.SPREAD_TOPICS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Stores or deletes the row of a user or a quota, which the state machine does not interpret.
   * Only the first group has this. Reply: {@link Reply.Done}.
   *
   * @param readVersion of all these rows when the leader read them. With another version, the
   *     command is rejected
   * @param value read-only; empty deletes the row
   */
  record PutAccess(long readVersion, String name, ByteBuffer value) implements Command {

    @Override
    public int neededLevel() {
      return Feature.ACCESS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * A FIFO consumer group has consumed the queues that a queue replaced. This holds until its
   * offsets are reset. Reply: {@link Reply.Done}, also if they were reset meanwhile.
   *
   * @param generation of the group's cursor in the queue
   */
  record EarlierQueuesConsumed(Subscription at, int generation) implements Command {

    @Override
    public int neededLevel() {
      return Feature.SPREAD_TOPICS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Names all message groups that a FIFO consumer group has not finished in the queues that a queue
   * replaced. The first such command of a generation locks them in the queue. Later ones only
   * unlock those that they leave out, {@link Limits#AWAITED_FREED_PER_STEP} at a time, so a late
   * one does no harm. Reply: {@link Reply.Done}, also if the offsets were reset meanwhile.
   *
   * @param generation of the group's cursor in the queue
   * @param hashes at most {@link Limits#MAX_AWAITED_MESSAGE_GROUPS}
   */
  record AwaitMessageGroups(Subscription at, int generation, List<Long> hashes) implements Command {

    public AwaitMessageGroups {
      hashes = List.copyOf(hashes);
    }

    @Override
    public int neededLevel() {
      return Feature.AWAITED_MESSAGE_GROUPS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Subscribes a consumer group that consumes a topic in another broker group, so that it starts at
   * the first message of the queues that this group has just got. Reply: {@link Reply.Done}, also
   * for a repeat, and if the topic has nothing to inherit.
   *
   * @param kind of the consumer group in the other broker group
   * @param startQueues the number of queues that the topic had when the consumer group started; 0
   *     if that is not known
   * @param startMillis the log time at which it started; 0 if that is not known
   */
  record InheritSubscription(
      long topicId, String consumerGroup, ConsumptionKind kind, int startQueues, long startMillis)
      implements Command {
    public InheritSubscription(
        long topicId, String consumerGroup, ConsumptionKind kind, int startQueues) {
      this(topicId, consumerGroup, kind, startQueues, 0);
    }

    @Override
    public int neededLevel() {
      return Feature.INHERITED_SUBSCRIPTIONS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * All other broker groups of a topic have reported their subscriptions, and these are inherited.
   * Reply: {@link Reply.Done}.
   *
   * @param version of the topic when the groups were asked. With another one, nothing changes
   */
  record SubscriptionsInherited(long topicId, long version) implements Command {

    @Override
    public int neededLevel() {
      return Feature.INHERITED_SUBSCRIPTIONS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * A message that another broker group has stored.
   *
   * @param timeMillis log time of that group when it stored the message
   * @param offset {@link Reply.Stored#HELD} if {@code held} is present
   * @param held the id of a pending message in that group
   */
  record StoredId(
      String clientId,
      String messageId,
      long timeMillis,
      int queue,
      long offset,
      Optional<HeldId> held) {}

  /**
   * Remembers messages that another broker group has stored, so that this group recognizes their
   * repeats when it gets the queue that takes them. Reply: {@link Reply.Done}, also for a repeat,
   * which changes nothing.
   */
  record AdoptMessageIds(String topic, List<StoredId> ids) implements Command {

    public AdoptMessageIds {
      ids = List.copyOf(ids);
    }

    @Override
    public int neededLevel() {
      return Feature.SPREAD_TOPICS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** Reply: {@link Reply.Done}. Creating the same consumer group again succeeds. */
  record CreateConsumerGroup(String consumerGroup, ConsumerGroupSettings settings)
      implements Command {

    /** A consumer group with the default settings of its kind. */
    public CreateConsumerGroup(String consumerGroup, ConsumptionKind kind) {
      this(consumerGroup, ConsumerGroupSettings.of(kind));
    }

    @Override
    public int neededLevel() {
      if (settings.lite().isPresent()) {
        return Feature.LITE_TOPICS.level();
      }
      return Math.max(
          Names.levelOfConsumerGroup(consumerGroup),
          settings.isOfFirstLevel() ? LevelRange.FIRST : Feature.GROUP_FILTERS.level());
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** Reply: {@link Reply.Done}. */
  record AlterConsumerGroup(
      String consumerGroup,
      OptionalLong filterKeepMillis,
      OptionalInt maxAttempts,
      Optional<List<Long>> retryDelaysMillis,
      Optional<LiteBinding> lite)
      implements Command {
    public AlterConsumerGroup {
      retryDelaysMillis = retryDelaysMillis.map(List::copyOf);
    }

    /** Does not change the binding. */
    public AlterConsumerGroup(
        String consumerGroup,
        OptionalLong filterKeepMillis,
        OptionalInt maxAttempts,
        Optional<List<Long>> retryDelaysMillis) {
      this(consumerGroup, filterKeepMillis, maxAttempts, retryDelaysMillis, Optional.empty());
    }

    /** Changes only how long filters are kept. */
    public AlterConsumerGroup(String consumerGroup, long filterKeepMillis) {
      this(consumerGroup, OptionalLong.of(filterKeepMillis), OptionalInt.empty(), Optional.empty());
    }

    @Override
    public int neededLevel() {
      return (lite.isPresent() ? Feature.LITE_TOPICS : Feature.GROUP_FILTERS).level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Reply: {@link Reply.Done}.
   *
   * @param catalogueVersion as in {@link DeleteTopic}
   */
  record DeleteConsumerGroup(String consumerGroup, OptionalLong catalogueVersion)
      implements Command {

    public DeleteConsumerGroup(String consumerGroup) {
      this(consumerGroup, OptionalLong.empty());
    }

    @Override
    public int neededLevel() {
      return catalogueVersion.isPresent() ? Feature.SPREAD_TOPICS.level() : LevelRange.FIRST;
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** The offset of the next message that a consumer group reads from a queue. */
  record QueueOffset(int queue, long offset) {}

  /** Reply: {@link Reply.Done}. An offset below the committed one is ignored. */
  record CommitOffsets(String consumerGroup, String topic, long epoch, List<QueueOffset> offsets)
      implements Command {

    public CommitOffsets {
      offsets = List.copyOf(offsets);
    }

    @Override
    public int neededLevel() {
      return Names.levelOfConsumerGroup(consumerGroup);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * The offset of the next message that a consumer reads from a queue.
   *
   * @param epoch in which the consumer got its position, or {@link #ANY_EPOCH}
   * @param topicId of the topic that the consumer has read, or {@link #ANY_TOPIC}
   */
  record Commit(int queue, long offset, long epoch, long topicId) {
    public static final long ANY_EPOCH = -1;
    public static final long ANY_TOPIC = 0;

    public Commit(int queue, long offset, long epoch) {
      this(queue, offset, epoch, ANY_TOPIC);
    }
  }

  /**
   * Subscribes a consumer group of kind offset to a topic, and records the entry's time as its
   * start. Creates the group as {@link SetOffsets} does. A group that is subscribed keeps its
   * start. Without a commit, the queue then {@linkplain StateRecords.QueueStart awaits a pull}.
   * Reply: {@link Reply.Done}.
   */
  record StartOffsets(String consumerGroup, String topic, int queue) implements Command {
    @Override
    public int neededLevel() {
      return Feature.OFFSET_START.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Records a pull in the queue's {@link StateRecords.QueueStart}, unless the epoch has changed.
   * Creates the group as {@link SetOffsets} does, but does not subscribe it. Reply: {@link
   * Reply.Done}.
   */
  record NotePull(String consumerGroup, String topic, int queue, long offset, long epoch)
      implements Command {
    @Override
    public int neededLevel() {
      return Feature.OFFSET_START.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Sets where a consumer group will begin in a topic. It is not a use of the group, so the first
   * consumer still decides the kind. Rejected once the group is subscribed. Reply: {@link
   * Reply.Done}.
   *
   * @param offsets may be empty. A queue that no command names begins at its first message
   */
  record ImportOffsets(String consumerGroup, String topic, List<QueueOffset> offsets)
      implements Command {
    public ImportOffsets {
      offsets = List.copyOf(offsets);
    }

    @Override
    public int neededLevel() {
      return Feature.IMPORTED_GROUPS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Delivers messages again to a consumer group, as soon as it is subscribed and they are due.
   * Reply: {@link Reply.Done}.
   */
  record ImportRetries(String consumerGroup, String topic, int queue, List<ImportedRetry> retries)
      implements Command {
    public ImportRetries {
      retries = List.copyOf(retries);
    }

    @Override
    public int neededLevel() {
      return Feature.IMPORTED_GROUPS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * @param failedAttempts from 1
   * @param messageGroupHash 0 without a message group
   */
  record ImportedRetry(long offset, int failedAttempts, long dueMillis, long messageGroupHash) {}

  /**
   * Commits offsets, also lower ones. Creates the consumer group, or makes an unused one a group of
   * kind offset. A commit of another epoch or beyond the end of its queue is skipped, so that it
   * does not hold up the others. Reply: {@link Reply.Done}.
   */
  record SetOffsets(String consumerGroup, String topic, List<Commit> commits) implements Command {
    public SetOffsets {
      commits = List.copyOf(commits);
    }

    @Override
    public int neededLevel() {
      return commits.stream().allMatch(commit -> commit.topicId() == Commit.ANY_TOPIC)
          ? Feature.LOCKS_AND_RETRIES.level()
          : Feature.OFFSET_START.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Locks the queues that no other owner has, or renews their locks, for {@link
   * Limits#LOCK_MILLIS}. Takes the consumer group as {@link SetOffsets} does. Reply: {@link
   * Reply.Locked}.
   */
  record LockQueues(String consumerGroup, String topic, LockOwner owner, List<Integer> queues)
      implements Command {
    public LockQueues {
      queues = List.copyOf(queues);
    }

    @Override
    public int neededLevel() {
      return Feature.LOCKS_AND_RETRIES.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** Reply: {@link Reply.Done}. The locks of other owners stay. */
  record UnlockQueues(String consumerGroup, String topic, LockOwner owner, List<Integer> queues)
      implements Command {
    public UnlockQueues {
      queues = List.copyOf(queues);
    }

    @Override
    public int neededLevel() {
      return Feature.LOCKS_AND_RETRIES.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Adds a stored message to the retry topic or the dead letter topic of a consumer group. Takes
   * the group as {@link SetOffsets} does. Reply: {@link Reply.Done}, also for a repeat, which
   * changes nothing.
   *
   * @param reconsumeTimes the count with which the message is delivered next
   * @param delayMillis until it gets its offset in the retry topic; empty: it becomes a dead letter
   */
  record SendBack(
      String consumerGroup,
      String topic,
      int queue,
      long offset,
      int reconsumeTimes,
      OptionalLong delayMillis)
      implements Command {

    @Override
    public int neededLevel() {
      return Feature.LOCKS_AND_RETRIES.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Creates this broker group's part of the retry topic or the dead letter topic of a consumer
   * group, for clients that send a copy there. Takes the group as {@link SetOffsets} does. Reply:
   * {@link Reply.Done}, also for a repeat.
   */
  record OpenGroupTopic(String consumerGroup, boolean deadLetters) implements Command {

    @Override
    public int neededLevel() {
      return Feature.LOCKS_AND_RETRIES.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Changes the kind of a consumer group, which continues at its first message that is not consumed
   * in each queue. Reply: {@link Reply.Done}, also for a repeat.
   *
   * @param topics that the group consumes in any broker group. Where it is not subscribed here, it
   *     starts at the first message
   */
  record ConvertConsumerGroup(
      String consumerGroup, ConsumerGroupSettings settings, List<String> topics)
      implements Command {
    public ConvertConsumerGroup {
      topics = List.copyOf(topics);
    }

    @Override
    public int neededLevel() {
      return (settings.lite().isPresent() ? Feature.LITE_TOPICS : Feature.CONVERTED_GROUPS).level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** Resets the offsets of a consumer group and raises its epoch. Reply: {@link Reply.Epoch}. */
  record SeekOffsets(String consumerGroup, String topic, List<QueueOffset> offsets)
      implements Command {

    public SeekOffsets {
      offsets = List.copyOf(offsets);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Subscribes a consumer group of kind lease to a topic. Creates the group if it does not exist.
   * The first subscription sets the start offset of each queue. Reply: {@link Reply.Done}.
   */
  record SubscribeGroup(String consumerGroup, String topic) implements Command {
    @Override
    public int neededLevel() {
      return Names.levelOfConsumerGroup(consumerGroup);
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * As {@link SubscribeGroup}, for a topic that has queues in several broker groups. The consumer
   * group has one start time in all of them.
   *
   * @param startMillis the earliest log time at which the consumer group started in any broker
   *     group; such a command creates no consumer group, and decides a tentative start. 0: it
   *     starts with this entry, tentatively if at the latest message, and this broker group
   *     announces that to the others
   * @param youngMillis if present, a group from the earliest message starts at the latest one in
   *     this topic, except in a queue whose offset 0 was stored less than this before the start
   */
  record StartSubscription(
      String consumerGroup, String topic, long startMillis, OptionalLong youngMillis)
      implements Command {
    public StartSubscription(String consumerGroup, String topic, long startMillis) {
      this(consumerGroup, topic, startMillis, OptionalLong.empty());
    }

    @Override
    public int neededLevel() {
      return (youngMillis.isPresent() ? Feature.POP_START : Feature.SHARED_START).level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * All other broker groups of a topic know a subscription that started in this one. Reply: {@link
   * Reply.Done}, also for a repeat.
   */
  record SubscriptionAnnounced(long topicId, long groupId) implements Command {
    @Override
    public int neededLevel() {
      return Feature.SHARED_START.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Removes a topic from a consumer group of either kind: deletes its offsets, voids its leases and
   * raises its epoch. Reply: {@link Reply.Done}, also if there is no such subscription.
   */
  record EndSubscription(String consumerGroup, String topic) implements Command {
    @Override
    public int neededLevel() {
      return Feature.ENDED_SUBSCRIPTIONS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Sets the settings of a dead letter topic, for this broker group's part of it and for a part
   * that it creates later. Reply: {@link Reply.Done}.
   */
  record PutDeadLetterSettings(DeadLetterSettings settings) implements Command {
    @Override
    public int neededLevel() {
      return Feature.DEAD_LETTER_SETTINGS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Messages of one message group, or without a message group, that a planner found deliverable.
   *
   * @param messageGroupHash 0 if the messages have no message group or the consumer group is not
   *     FIFO
   */
  record Candidates(long messageGroupHash, OffsetSet offsets) {}

  /**
   * Messages that do not match the consumer's filter, but filters of other members of its group.
   *
   * @param messageGroupHash as in {@link Candidates}. Later messages of the message group wait too,
   *     whichever filters they match
   * @param filters numbers of the matching filters; in a message group, of those that match its
   *     first message. Empty if messages of an unclaimed batch still match no filter
   */
  record Waits(long messageGroupHash, OffsetSet offsets, List<Integer> filters) {

    public Waits {
      filters = List.copyOf(filters);
    }
  }

  /** The source of candidates. */
  sealed interface Grant permits FromCursor, FromReady, FromNames {
    List<Candidates> candidates();

    List<Waits> waits();
  }

  /**
   * Grants messages from {@code fromOffset} (inclusive) to {@code toOffset} (exclusive). The
   * planner has inspected all of them: a message that is neither a candidate nor waits matches no
   * filter of the group. Offsets that other grants have taken are skipped. Offsets between the
   * cursor and {@code fromOffset} become ready, because the grant that planned them was lost.
   *
   * <p>Grants nothing and does not move the cursor if the group has too many outstanding messages
   * in the queue ({@link Limits#MAX_BATCHES_PER_QUEUE}, {@link Limits#MAX_BLOCKED_PER_QUEUE},
   * {@link Limits#MAX_WAITING_BATCHES_PER_QUEUE}), or if more than {@link Limits#MAX_GRANT_SPAN}
   * offsets lie between the cursor and {@code fromOffset}. In a FIFO group a single such offset is
   * too many, because it could be an earlier message of a message group. The same applies if a
   * message would be skipped that was not compared with all filters of the group. A planner that
   * gets less than it planned reads the cursor again.
   */
  record FromCursor(long fromOffset, long toOffset, List<Candidates> candidates, List<Waits> waits)
      implements Grant {

    public FromCursor {
      candidates = List.copyOf(candidates);
      waits = List.copyOf(waits);
    }

    /** For a group whose members all use the same filter. */
    public FromCursor(long fromOffset, long toOffset, List<Candidates> candidates) {
      this(fromOffset, toOffset, candidates, List.of());
    }
  }

  /**
   * Grants messages from a batch that is ready for redelivery or waits for consumers with other
   * filters. Messages of the batch that are not named do not change. If the batch locks a message
   * group, only its first messages can be leased, without a gap. The later ones wait until these
   * are settled.
   *
   * @param done messages that match no filter or are not retained
   */
  record FromReady(LeaseId batch, List<Candidates> candidates, OffsetSet done, List<Waits> waits)
      implements Grant {

    public FromReady {
      candidates = List.copyOf(candidates);
      waits = List.copyOf(waits);
    }

    /** For a group whose members all use the same filter. */
    public FromReady(LeaseId batch, List<Candidates> candidates, OffsetSet done) {
      this(batch, candidates, done, List.of());
    }
  }

  /**
   * Grants the next messages of names in a lite topic. A group that selects names gets only this
   * kind of grant, and no other group gets it. A name is skipped if the client has not subscribed
   * to it, if it has a lease, or if other messages are its next ones.
   *
   * @param candidates each has the id of a name as its hash
   */
  record FromNames(List<Candidates> candidates) implements Grant {

    public FromNames {
      candidates = List.copyOf(candidates);
    }

    @Override
    public List<Waits> waits() {
      return List.of();
    }
  }

  /**
   * Changes the names of a lite topic that a client gets, and renews all its subscriptions for
   * {@link Limits#LITE_CLIENT_MILLIS}. Reply: {@link Reply.Done}, also for a repeat.
   *
   * @param restores whether the changes only restore the client's set. They then take no name from
   *     another client, and move no position
   * @param start for the added names that the client does not have yet
   */
  record SubscribeNames(
      String consumerGroup,
      String topic,
      String clientId,
      List<String> added,
      List<String> removed,
      boolean restores,
      LiteStart start)
      implements Command {

    public SubscribeNames {
      added = List.copyOf(added);
      removed = List.copyOf(removed);
    }

    @Override
    public int neededLevel() {
      return Feature.LITE_TOPICS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Leases messages that a planner found deliverable. Each offset is checked separately. Reply:
   * {@link Reply.Leased}, with fewer messages than requested if some are not available.
   *
   * @param generation of the queue, see {@code StateRecords.Cursor}; nothing is leased unless it is
   *     the current one
   * @param attemptId identifies repeats of a receive; may be empty
   * @param judgedUpTo number of the newest filter of the group that the messages were compared
   *     with; 0 if the group has no filter
   * @param prefetched whether the messages may wait in the client before the application sees them.
   *     If such a lease expires, that does not count as an attempt
   */
  record GrantLeases(
      String consumerGroup,
      String topic,
      int queue,
      int generation,
      String clientId,
      String attemptId,
      long invisibleMillis,
      List<Grant> grants,
      int judgedUpTo,
      boolean prefetched)
      implements Command {

    public GrantLeases {
      grants = List.copyOf(grants);
    }

    /** For a consumer that does not prefetch. */
    public GrantLeases(
        String consumerGroup,
        String topic,
        int queue,
        int generation,
        String clientId,
        String attemptId,
        long invisibleMillis,
        List<Grant> grants,
        int judgedUpTo) {
      this(
          consumerGroup,
          topic,
          queue,
          generation,
          clientId,
          attemptId,
          invisibleMillis,
          grants,
          judgedUpTo,
          false);
    }

    /** For a group without filters. */
    public GrantLeases(
        String consumerGroup,
        String topic,
        int queue,
        int generation,
        String clientId,
        String attemptId,
        long invisibleMillis,
        List<Grant> grants) {
      this(
          consumerGroup, topic, queue, generation, clientId, attemptId, invisibleMillis, grants, 0);
    }

    @Override
    public int neededLevel() {
      if (prefetched) {
        return Feature.FAILED_ATTEMPTS.level();
      }
      for (Grant grant : grants) {
        if (grant instanceof FromNames) {
          return Feature.LITE_TOPICS.level();
        }
      }
      return judgedUpTo != 0 || grants.stream().anyMatch(grant -> !grant.waits().isEmpty())
          ? Feature.GROUP_FILTERS.level()
          : LevelRange.FIRST;
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Updates the filters with which the clients of a consumer group consume a topic. Reply: {@link
   * Reply.Done}, also for a repeat.
   *
   * @param joined filters that have a client; new filters get the next numbers
   * @param left filters whose last client has left. From this entry's time on, messages still wait
   *     for them for as long as the group keeps filters
   * @param expired filters whose time is over; one whose time is not over stays
   */
  record UpdateFilters(
      String consumerGroup,
      String topic,
      List<FilterText> joined,
      List<Integer> left,
      List<Integer> expired)
      implements Command {

    public UpdateFilters {
      joined = List.copyOf(joined);
      left = List.copyOf(left);
      expired = List.copyOf(expired);
    }

    @Override
    public int neededLevel() {
      return Feature.GROUP_FILTERS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** How leased messages are settled. The codes are stored in the log and never change. */
  enum SettlementKind {
    ACK,
    /**
     * The message becomes ready again after {@code millis}, or is dead-lettered if this was the
     * last attempt. In a message group, this applies to the first of the offsets. The later
     * messages of the batch are redelivered after it, and this delivery does not count as an
     * attempt for them.
     */
    NACK,
    /**
     * The lease expires {@code millis} from now. In a message group, this applies to the whole
     * lease. It is shortened only if all its remaining messages are named.
     */
    EXTEND,
    /**
     * The message becomes ready at once, under a new lease id, and the delivery does not count as
     * an attempt. In a message group, as for {@link #NACK}.
     */
    RELEASE,
    DEAD_LETTER,
    /**
     * Abandons a lease that its client may not know of. The whole lease expires {@code millis} from
     * now, unless it expires sooner, and cannot be extended. A client that knows of it can still
     * settle it.
     */
    DISOWN,

    /**
     * Like {@link #RELEASE}, but only after {@code millis}. Until then the message can be settled,
     * but not extended. In a message group, this applies to the whole lease.
     */
    SUSPEND,

    /**
     * The consumer has gone away without an answer. Like {@link #NACK} without a pause, but the
     * delivery counts as {@link Unanswered}, and not as an attempt.
     */
    ABANDON,

    /** Like {@link #ABANDON}, but the message is held responsible, so it uses up an attempt. */
    CRASH;

    public boolean isForGoneConsumer() {
      return this == ABANDON || this == CRASH;
    }
  }

  /**
   * @param offsets empty: all remaining messages of the lease
   * @param millis with {@link SettlementKind#NACK}, {@link SettlementKind#SUSPEND}, {@link
   *     SettlementKind#EXTEND} and {@link SettlementKind#DISOWN}
   * @param error for the messages that become dead letters; may be empty
   */
  record Settlement(
      SettlementKind kind, LeaseId lease, OffsetSet offsets, long millis, String error) {
    /** Without an error. */
    public Settlement(SettlementKind kind, LeaseId lease, OffsetSet offsets, long millis) {
      this(kind, lease, offsets, millis, "");
    }
  }

  /**
   * Settles leases of one queue, in order. Reply: {@link Reply.Settled}. An expired lease can still
   * be settled until its messages are granted again.
   */
  record SettleLeases(
      String consumerGroup, String topic, int queue, int generation, List<Settlement> settlements)
      implements Command {

    public SettleLeases {
      settlements = List.copyOf(settlements);
    }

    @Override
    public int neededLevel() {
      int level = LevelRange.FIRST;
      for (Settlement settlement : settlements) {
        if (settlement.kind().isForGoneConsumer()) {
          return Feature.FAILED_ATTEMPTS.level();
        }
        if (settlement.kind() == SettlementKind.SUSPEND) {
          level = Feature.LITE_TOPICS.level();
        } else if (!settlement.error().isEmpty()) {
          level = Math.max(level, Feature.FINISHED_DEAD_LETTERS.level());
        }
      }
      return level;
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Finishes the dead letters that are open. A letter that cannot be delivered again stays open.
   * Reply: {@link Reply.Done}, also for a repeat, which changes nothing.
   *
   * @param queue of the dead letter topic
   * @param letters their offsets in it, by message group
   * @param redeliver whether the consumer group gets them again; if not, they are discarded
   */
  record FinishDeadLetters(
      String consumerGroup, int queue, List<Candidates> letters, boolean redeliver)
      implements Command {
    public FinishDeadLetters {
      letters = List.copyOf(letters);
    }

    @Override
    public int neededLevel() {
      return Feature.FINISHED_DEAD_LETTERS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Lets the Remoting consumers of a lease group pop although it is unused. That ends when its kind
   * changes. Reply: {@link Reply.Done}, also for a repeat.
   */
  record AssignPops(String consumerGroup) implements Command {
    @Override
    public int neededLevel() {
      return Feature.POP_START.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Records that the clients of a namespace use a topic without that namespace. Reply: {@link
   * Reply.Done}, also for a repeat.
   *
   * @param bound false: forgets which topic they have used
   */
  record BindNamespace(String topic, String namespace, boolean bound) implements Command {
    @Override
    public int neededLevel() {
      return Feature.NAMESPACE_BINDINGS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * A paused group gets no leases. Reply: {@link Reply.Done}, also for a repeat.
   *
   * @param ofUpdate whether it is part of an update of all settings, whose sender may have filled
   *     in a default. Such a command ends only a pause that one like it has begun
   */
  record PauseConsumerGroup(String consumerGroup, boolean paused, boolean ofUpdate)
      implements Command {
    public PauseConsumerGroup(String consumerGroup, boolean paused) {
      this(consumerGroup, paused, false);
    }

    @Override
    public int neededLevel() {
      return (ofUpdate ? Feature.PAUSES_OF_UPDATES : Feature.PAUSED_GROUPS).level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** Recalls a delayed message. Reply: {@link Reply.Done}. */
  record RecallMessage(String topic, HeldId held) implements Command {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Commits or rolls back a half message. Reply: {@link Reply.Stored} of one run after a commit,
   * {@link Reply.Done} after a rollback.
   */
  record EndTransaction(String topic, HeldId held, boolean commit) implements Command {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Marks retries in this broker group's retry queue of a consumer group. Offsets without an open
   * retry are skipped. Reply: {@link Reply.Done}.
   *
   * @param consumed true: no pull gets them again. False: they are reserved for another member, and
   *     no commit passes them
   */
  record MarkRetries(String consumerGroup, List<Long> offsets, boolean consumed)
      implements Command {

    public static final int MAX_OFFSETS = 256;

    public MarkRetries {
      offsets = List.copyOf(offsets);
    }

    @Override
    public int neededLevel() {
      return Feature.OPEN_RETRIES.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * States the filters with which the members of a consumer group of kind offset read a topic. It
   * does nothing unless the group has started in the topic. Reply: {@link Reply.Done}.
   *
   * @param filters one for each set of members that reads the topic by itself, so a filter can
   *     occur several times
   */
  record SetMemberFilters(String consumerGroup, String topic, List<FilterText> filters)
      implements Command {

    public SetMemberFilters {
      filters = List.copyOf(filters);
    }

    @Override
    public int neededLevel() {
      return Feature.HAND_OVERS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Keeps messages that one member of a consumer group of kind offset is about to pass, and that
   * another member wants. They become retries that are due at once and have used no attempt. A
   * message that is deleted, or has an open retry or dead letter, is skipped. Reply: {@link
   * Reply.Done}.
   *
   * @param obstacle unless it is empty, they become dead letters with this explanation
   */
  record HandOver(
      String consumerGroup, long topicId, int queue, List<Long> offsets, String obstacle)
      implements Command {

    public static final int MAX_OFFSETS = 256;
    public static final int MAX_OBSTACLE_CHARS = 200;

    public HandOver {
      offsets = List.copyOf(offsets);
    }

    @Override
    public int neededLevel() {
      return Feature.HAND_OVERS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Deletes due messages of a sealed queue, which the queue that continues it has stored. Other ids
   * are skipped. Reply: {@link Reply.Done}.
   */
  record HeldForwarded(long topicId, List<HeldId> held) implements Command {

    public HeldForwarded {
      held = List.copyOf(held);
    }

    @Override
    public int neededLevel() {
      return Feature.CONTINUED_QUEUES.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** One transaction check of a half message, by its number. */
  record HeardCheck(long topicId, HeldId held, int check) {}

  /**
   * Reports transaction checks that producers received. A check that is not the last one of its
   * message, or was reported before, changes nothing. Reply: {@link Reply.Done}.
   */
  record HeardChecks(List<HeardCheck> checks) implements Command {

    public HeardChecks {
      checks = List.copyOf(checks);
    }

    @Override
    public int neededLevel() {
      return Feature.HEARD_CHECKS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Advances log time and processes a bounded number of due deadlines. Reply: {@link Reply.Done}.
   */
  record AdvanceTime() implements Command {
    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Makes the group's time of day that of the majority's clocks: see {@link Timeline#moved}. Reply:
   * {@link Reply.Done}.
   *
   * @param version of the timeline that the leader compared with the clocks. With another one, the
   *     command does nothing
   * @param millis how far the clocks are ahead; negative if they are behind
   * @param downSinceMillis the last log time before the group was down; empty if it has kept
   *     running
   */
  record FollowClocks(long version, long millis, OptionalLong downSinceMillis) implements Command {

    @Override
    public int neededLevel() {
      return Feature.TIME_JUMPS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** Lets the time that the group has skipped count as age. Reply: {@link Reply.Done}. */
  record ConfirmTime() implements Command {

    @Override
    public int neededLevel() {
      return Feature.TIME_JUMPS.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /**
   * Raises the group's feature level by one. Reply: {@link Reply.Done}, also if the group has
   * already reached the level.
   *
   * @param level from 2
   * @param softwareVersion version of the leader, so that an operator knows which version to start
   */
  record RaiseLevel(int level, String softwareVersion) implements Command {

    @Override
    public int neededLevel() {
      return Math.max(LevelRange.FIRST, level - 1);
    }

    @Override
    public int understoodFrom() {
      return level;
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** Identifies a run of a queue by values that never change. */
  record RunKey(long topicId, int queue, long firstOffset) {}

  /** Identifies a delayed or half run. */
  record HeldKey(long topicId, HeldId held) {}

  /**
   * Copied records, and all rows that contain their address.
   *
   * @param position of the copy, in bytes from the start of the entry
   * @param bytes size of the records, including the length in front of each
   */
  record Body(BodyAddress from, int position, int bytes, List<RunKey> runs, List<HeldKey> held) {

    public Body {
      runs = List.copyOf(runs);
      held = List.copyOf(held);
    }

    public int rows() {
      return runs.size() + held.size();
    }
  }

  /**
   * Replaces the addresses of records by those of the copies that this command contains. Rows that
   * have another address than the copied one do not change. Reply: {@link Reply.Done}, also for a
   * repeat, which changes nothing.
   */
  record RelocateBodies(List<Body> bodies) implements Command {

    public RelocateBodies {
      bodies = List.copyOf(bodies);
    }

    @Override
    public int neededLevel() {
      return Feature.RELOCATED_BODIES.level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** Why the oldest messages of a queue are deleted before their retention time is over. */
  sealed interface TrimReason permits BySize, ByDisk, ByPurge {}

  /**
   * The queue exceeds the size limit of its topic. Has no effect if that limit is a different one.
   */
  record BySize(long retentionBytes) implements TrimReason {}

  /** A disk is nearly full: messages that are at least this old are deleted. */
  record ByDisk(long keepMillis) implements TrimReason {}

  /** An operator purges the queue. A run that contains the offset is cut there. */
  record ByPurge() implements TrimReason {}

  /**
   * @param toOffset runs that end at or before this offset are deleted
   */
  record Trim(long topicId, int queue, long toOffset, TrimReason reason) {}

  /**
   * Deletes the oldest messages of queues, a bounded number of rows at a time. A trim has no effect
   * if its topic does not exist or has another size limit, or if no message is old enough. Reply:
   * {@link Reply.Done}.
   */
  record TrimQueues(List<Trim> trims) implements Command {

    public TrimQueues {
      trims = List.copyOf(trims);
    }

    @Override
    public int neededLevel() {
      boolean purges = trims.stream().anyMatch(trim -> trim.reason() instanceof ByPurge);
      return (purges ? Feature.PURGE : Feature.RETENTION_BY_SIZE).level();
    }

    @Override
    public <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** A change of the group's members; see {@code Members}. Reply: {@link Reply.Done}. */
  sealed interface Membership extends Command {
    @Override
    default <R> R accept(Visitor<R> visitor) {
      return visitor.visit(this);
    }
  }

  /** A member that {@code cluster init} recorded. */
  record Founder(String node, String raftAddress, String clientAddress, int incarnation) {}

  /** Records the initial members. Changes nothing if the group already has members. */
  record RecordMembers(List<Founder> founders) implements Membership {

    public RecordMembers {
      founders = List.copyOf(founders);
    }
  }

  /** A member started with an empty folder. It gets the next incarnation, once for each boot id. */
  record JoinReplica(String node, String raftAddress, String clientAddress, long bootId)
      implements Membership {}

  /** Allows a node that is not a member to join. */
  record AnnounceReplica(
      String node, String raftAddress, String clientAddress, boolean staysLearner)
      implements Membership {}

  /** Makes a voter of a learner that was added to stay a learner. */
  record PromoteReplica(String node) implements Membership {}

  /** Starts to make a voter a learner that stays one, under the same incarnation. */
  record DemoteReplica(String node) implements Membership {

    @Override
    public int neededLevel() {
      return Feature.DEMOTED_VOTERS.level();
    }
  }

  /** Starts the removal of a node. */
  record RetireReplica(String node) implements Membership {}

  /** This incarnation is a voter in Raft's configuration. */
  record ReplicaVotes(String node, int incarnation) implements Membership {}

  /**
   * Raft's configuration does not contain a node that is being removed or demoted, or an
   * incarnation that was not used.
   */
  record ReplicaLeft(String node, int incarnation) implements Membership {}
}
