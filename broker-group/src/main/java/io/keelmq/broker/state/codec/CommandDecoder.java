package io.keelmq.broker.state.codec;

import com.google.protobuf.Message;
import io.keelmq.broker.state.model.CheckSchedule;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Command.ClientMessageIds;
import io.keelmq.broker.state.model.Command.SendDedup;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.Guard;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.RunChecksum;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.v1.log.AlterConsumerGroup;
import io.keelmq.v1.log.BindNamespace;
import io.keelmq.v1.log.CommitOffsets;
import io.keelmq.v1.log.ConvertConsumerGroup;
import io.keelmq.v1.log.DeleteConsumerGroup;
import io.keelmq.v1.log.DeleteTopic;
import io.keelmq.v1.log.Guarded;
import io.keelmq.v1.log.HeardChecks;
import io.keelmq.v1.log.HeldForwarded;
import io.keelmq.v1.log.ImportOffsets;
import io.keelmq.v1.log.ImportRetries;
import io.keelmq.v1.log.LogBody;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.LogEndTransaction;
import io.keelmq.v1.log.LogHeardCheck;
import io.keelmq.v1.log.LogHeldId;
import io.keelmq.v1.log.LogQueueOffset;
import io.keelmq.v1.log.PauseConsumerGroup;
import io.keelmq.v1.log.ProducerSequence;
import io.keelmq.v1.log.PutConsumerGroup;
import io.keelmq.v1.log.PutTopic;
import io.keelmq.v1.log.RaiseFeatureLevel;
import io.keelmq.v1.log.RecallMessage;
import io.keelmq.v1.log.RelocateBodies;
import io.keelmq.v1.log.RunHeader;
import io.keelmq.v1.log.SeekOffsets;
import io.keelmq.v1.log.SendMessages;
import io.keelmq.v1.log.SetMemberFilters;
import io.keelmq.v1.log.UpdateFilters;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Converts the commands of one log entry to those of the state machine. Keeps a position in the
 * payload, so that each run gets its address and checksum. Used by one thread.
 *
 * <p>Rejects anything unknown: a field that a newer version added may change what a command does.
 */
final class CommandDecoder {

  private final long index;
  private final ByteBuffer entry;
  private final LeaseCommands leases;
  private int position;

  /**
   * @param position of the first payload byte
   */
  CommandDecoder(long index, ByteBuffer entry, int position) {
    this.index = index;
    this.entry = entry.slice();
    this.leases = new LeaseCommands(index);
    this.position = position;
  }

  /** The position after the last run that was decoded. */
  int position() {
    return position;
  }

  Optional<CommandOrigin> origin(LogCommand log) {
    if (!log.hasOrigin()) {
      return Optional.empty();
    }
    refuseUnknownFields(index, log.getOrigin());
    return Optional.of(new CommandOrigin(log.getOrigin().getId(), log.getOrigin().getSequence()));
  }

  Command command(LogCommand log) {
    refuseUnknownFields(index, log);
    return switch (log.getCommandCase()) {
      case SEND_MESSAGES -> send(known(log.getSendMessages()));
      case PUT_TOPIC -> put(known(log.getPutTopic()));
      case DELETE_TOPIC -> delete(known(log.getDeleteTopic()));
      case GUARDED -> guarded(known(log.getGuarded()));
      case PUT_CONSUMER_GROUP -> put(known(log.getPutConsumerGroup()));
      case DELETE_CONSUMER_GROUP -> delete(known(log.getDeleteConsumerGroup()));
      case COMMIT_OFFSETS -> commit(known(log.getCommitOffsets()));
      case SEEK_OFFSETS -> seek(known(log.getSeekOffsets()));
      case SET_OFFSETS -> OffsetCodec.decode(index, log.getSetOffsets());
      case LOCK_QUEUES -> OffsetCodec.lock(known(log.getLockQueues()));
      case UNLOCK_QUEUES -> OffsetCodec.unlock(known(log.getUnlockQueues()));
      case SEND_BACK -> OffsetCodec.decode(known(log.getSendBack()));
      case OPEN_GROUP_TOPIC -> OffsetCodec.decode(known(log.getOpenGroupTopic()));
      case CONVERT_CONSUMER_GROUP -> convert(known(log.getConvertConsumerGroup()));
      case FOLLOW_CLOCKS -> {
        var follow = known(log.getFollowClocks());
        yield new Command.FollowClocks(
            follow.getVersion(),
            follow.getMillis(),
            follow.hasDownSinceMillis()
                ? OptionalLong.of(follow.getDownSinceMillis())
                : OptionalLong.empty());
      }
      case CONFIRM_TIME -> {
        known(log.getConfirmTime());
        yield new Command.ConfirmTime();
      }
      case ADVANCE_TIME -> {
        known(log.getAdvanceTime());
        yield new Command.AdvanceTime();
      }
      case SUBSCRIBE_GROUP ->
          new Command.SubscribeGroup(
              known(log.getSubscribeGroup()).getConsumerGroup(),
              log.getSubscribeGroup().getTopic());
      case GRANT_LEASES -> leases.grant(log.getGrantLeases());
      case SUBSCRIBE_NAMES -> LiteCodec.decode(index, log.getSubscribeNames());
      case UPDATE_FILTERS -> update(known(log.getUpdateFilters()));
      case ALTER_CONSUMER_GROUP -> alterGroup(known(log.getAlterConsumerGroup()));
      case FINISH_DEAD_LETTERS -> leases.finish(log.getFinishDeadLetters());
      case ASSIGN_POPS -> new Command.AssignPops(known(log.getAssignPops()).getConsumerGroup());
      case BIND_NAMESPACE -> bind(known(log.getBindNamespace()));
      case PAUSE_CONSUMER_GROUP -> pause(known(log.getPauseConsumerGroup()));
      case SETTLE_LEASES -> leases.settle(log.getSettleLeases());
      case RECALL_MESSAGE -> recall(known(log.getRecallMessage()));
      case END_TRANSACTION -> end(known(log.getEndTransaction()));
      case HEARD_CHECKS -> heard(known(log.getHeardChecks()));
      case MARK_RETRIES -> OffsetCodec.decode(known(log.getMarkRetries()));
      case SET_MEMBER_FILTERS -> memberFilters(known(log.getSetMemberFilters()));
      case HAND_OVER -> OffsetCodec.decode(known(log.getHandOver()));
      case HELD_FORWARDED -> forwarded(known(log.getHeldForwarded()));
      case RELOCATE_BODIES -> relocate(known(log.getRelocateBodies()));
      case TRIM_QUEUES -> RetentionCodec.decode(index, log.getTrimQueues());
      case PLACE_TOPIC -> CatalogueCodec.decode(index, log.getPlaceTopic());
      case PUT_BROKER_GROUPS -> CatalogueCodec.decode(index, log.getPutBrokerGroups());
      case CATALOGUE_FOLLOWED -> CatalogueCodec.decode(index, log.getCatalogueFollowed());
      case SET_LIMITS -> CatalogueCodec.decode(index, log.getSetLimits());
      case DRAIN_BROKER_GROUP -> CatalogueCodec.decode(index, log.getDrainBrokerGroup());
      case PUT_ACCESS -> CatalogueCodec.decode(index, log.getPutAccess());
      case REMOVE_BROKER_GROUP -> CatalogueCodec.decode(index, log.getRemoveBrokerGroup());
      case EARLIER_QUEUES_CONSUMED -> CatalogueCodec.decode(index, log.getEarlierQueuesConsumed());
      case IMPORT_OFFSETS -> importOffsets(known(log.getImportOffsets()));
      case IMPORT_RETRIES -> importRetries(known(log.getImportRetries()));
      case NOTE_PULL -> OffsetCodec.decode(known(log.getNotePull()));
      case START_OFFSETS -> OffsetCodec.decode(known(log.getStartOffsets()));
      case START_SUBSCRIPTION -> CatalogueCodec.decode(index, log.getStartSubscription());
      case SUBSCRIPTION_ANNOUNCED -> CatalogueCodec.decode(index, log.getSubscriptionAnnounced());
      case END_SUBSCRIPTION -> CatalogueCodec.decode(index, log.getEndSubscription());
      case PUT_DEAD_LETTER_SETTINGS -> CatalogueCodec.decode(index, log.getPutDeadLetterSettings());
      case INHERIT_SUBSCRIPTION -> CatalogueCodec.decode(index, log.getInheritSubscription());
      case SUBSCRIPTIONS_INHERITED -> CatalogueCodec.decode(index, log.getSubscriptionsInherited());
      case AWAIT_MESSAGE_GROUPS -> CatalogueCodec.decode(index, log.getAwaitMessageGroups());
      case LOCATE_SEND -> DeduplicationCodec.decode(known(log.getLocateSend()));
      case ADOPT_MESSAGE_IDS -> CatalogueCodec.decode(index, log.getAdoptMessageIds());
      case RECORD_MEMBERS,
          JOIN_REPLICA,
          ANNOUNCE_REPLICA,
          PROMOTE_REPLICA,
          DEMOTE_REPLICA,
          RETIRE_REPLICA,
          REPLICA_VOTES,
          REPLICA_LEFT ->
          MembershipCodec.decode(index, log);
      case RAISE_FEATURE_LEVEL -> raise(log.getRaiseFeatureLevel());
      case COMMAND_NOT_SET -> throw unreadable("a command without content");
    };
  }

  private Command guarded(Guarded log) {
    return switch (log.getChange().getCommandCase()) {
      case PUT_TOPIC,
          PLACE_TOPIC,
          DELETE_TOPIC,
          DELETE_CONSUMER_GROUP,
          END_SUBSCRIPTION,
          SEEK_OFFSETS,
          FINISH_DEAD_LETTERS,
          TRIM_QUEUES ->
          new Command.Guarded(
              new Guard(log.getNextId(), log.getTopic(), log.getConsumerGroup()),
              command(log.getChange()));
      default -> throw unreadable("a guard around " + log.getChange().getCommandCase());
    };
  }

  static void refuseUnknownFields(long index, Message message) {
    if (!message.getUnknownFields().asMap().isEmpty()) {
      throw new UnreadableEntryException(
          "entry %d: %s has fields %s that this version does not know: start the version that wrote it"
              .formatted(
                  index,
                  message.getDescriptorForType().getName(),
                  message.getUnknownFields().asMap().keySet()));
    }
  }

  private <M extends Message> M known(M message) {
    refuseUnknownFields(index, message);
    return message;
  }

  private Command send(SendMessages log) {
    var runs = new ArrayList<Command.Run>(log.getRunsCount());
    for (RunHeader header : log.getRunsList()) {
      RunHeader run = known(header);
      requireSpace(run.getRecordBytes());
      runs.add(
          new Command.Run(
              run.getTopic(),
              run.getQueue(),
              run.getCount(),
              position,
              run.getRecordBytes() + run.getSavedBytes(),
              run.getRecordBytes(),
              run.getMessageIdsList(),
              new Command.Placing(
                  run.getDeliverAtMillis(),
                  run.getHalf(),
                  run.getFirstCheckMillis(),
                  run.hasMaxChecks()
                      ? new CheckSchedule(run.getCheckIntervalMillis(), run.getMaxChecks())
                      : CheckSchedule.DEFAULT,
                  run.getAnyTopicType()),
              checksum(run.getRecordBytes()),
              run.getLiteNamesCount() == 0 ? List.of() : run.getLiteNamesList()));
      position += run.getRecordBytes();
    }
    return new Command.SendMessages(dedup(log), runs);
  }

  /** Empty if the entry is too short, which the caller finds by the final {@link #position}. */
  private OptionalInt checksum(int recordBytes) {
    return position + recordBytes > entry.limit()
        ? OptionalInt.empty()
        : OptionalInt.of(RunChecksum.of(entry.slice(position, recordBytes)));
  }

  private void requireSpace(int recordBytes) {
    if (recordBytes < 0 || position > Integer.MAX_VALUE - recordBytes) {
      throw unreadable("a run of " + recordBytes + " bytes at " + position);
    }
  }

  private Command relocate(RelocateBodies log) {
    var bodies = new ArrayList<Command.Body>(log.getBodiesCount());
    for (LogBody body : log.getBodiesList()) {
      requireSpace(body.getRecordBytes());
      bodies.add(RetentionCodec.body(index, body, position));
      position += body.getRecordBytes();
    }
    return new Command.RelocateBodies(bodies);
  }

  private SendDedup dedup(SendMessages log) {
    return switch (log.getDedupCase()) {
      case PRODUCER -> {
        ProducerSequence producer = known(log.getProducer());
        yield new Command.ProducerSequence(
            producer.getProducerId(), producer.getEpoch(), producer.getSequence());
      }
      case CLIENT_ID ->
          new ClientMessageIds(
              log.getClientId(),
              log.getLaterClientIdsList(),
              log.hasTopicVersion()
                  ? OptionalLong.of(log.getTopicVersion())
                  : OptionalLong.empty());
      case DEDUP_NOT_SET -> throw unreadable("a send without a way to recognize repeats");
    };
  }

  private Deduplication deduplication(PutTopic log) {
    try {
      return Deduplication.ofCode(log.getDeduplicationValue());
    } catch (IllegalArgumentException e) {
      throw unreadable(e.getMessage());
    }
  }

  private Command put(PutTopic log) {
    if (log.getAlter()) {
      return new Command.AlterTopic(
          log.getTopic(),
          log.getQueues() == CommandEncoder.SAME_QUEUES
              ? OptionalInt.empty()
              : OptionalInt.of(log.getQueues()),
          log.getRetentionMillis() == CommandEncoder.SAME_RETENTION
              ? OptionalLong.empty()
              : OptionalLong.of(log.getRetentionMillis()),
          log.hasRetentionBytes() ? OptionalLong.of(log.getRetentionBytes()) : OptionalLong.empty(),
          log.hasBrokerChoosesQueue() ? Optional.of(log.getBrokerChoosesQueue()) : Optional.empty(),
          log.hasDeduplication() ? Optional.of(deduplication(log)) : Optional.empty(),
          log.getTypeValue() == 0 ? Optional.empty() : Optional.of(type(log)),
          log.hasLiteExpiryMillis()
              ? OptionalLong.of(log.getLiteExpiryMillis())
              : OptionalLong.empty());
    }
    try {
      return new Command.CreateTopic(
          log.getTopic(),
          TopicType.ofCode(log.getTypeValue()),
          log.getQueues(),
          log.getRetentionMillis(),
          log.getRetentionBytes(),
          log.getBrokerChoosesQueue(),
          deduplication(log),
          log.getLiteExpiryMillis());
    } catch (IllegalArgumentException e) {
      throw unreadable(e.getMessage());
    }
  }

  private TopicType type(PutTopic log) {
    try {
      return TopicType.ofCode(log.getTypeValue());
    } catch (IllegalArgumentException e) {
      throw unreadable(e.getMessage());
    }
  }

  private static Command delete(DeleteTopic log) {
    return new Command.DeleteTopic(
        log.getTopic(),
        log.hasCatalogueVersion()
            ? OptionalLong.of(log.getCatalogueVersion())
            : OptionalLong.empty());
  }

  private static Command delete(DeleteConsumerGroup log) {
    return new Command.DeleteConsumerGroup(
        log.getConsumerGroup(),
        log.hasCatalogueVersion()
            ? OptionalLong.of(log.getCatalogueVersion())
            : OptionalLong.empty());
  }

  private static Command bind(BindNamespace log) {
    return new Command.BindNamespace(log.getTopic(), log.getNamespace(), log.getBound());
  }

  private static Command pause(PauseConsumerGroup log) {
    return new Command.PauseConsumerGroup(
        log.getConsumerGroup(), log.getPaused(), log.getOfUpdate());
  }

  private Command alterGroup(AlterConsumerGroup log) {
    return new Command.AlterConsumerGroup(
        log.getConsumerGroup(),
        log.getKeepsFilterTime()
            ? OptionalLong.empty()
            : OptionalLong.of(log.getFilterKeepMillis()),
        log.hasMaxAttempts() ? OptionalInt.of(log.getMaxAttempts()) : OptionalInt.empty(),
        log.getSetsRetryDelays() ? Optional.of(log.getRetryDelaysMillisList()) : Optional.empty(),
        log.hasLite() ? Optional.of(LiteCodec.binding(known(log.getLite()))) : Optional.empty());
  }

  private Command convert(ConvertConsumerGroup log) {
    Command.CreateConsumerGroup to = put(known(log.getTo()));
    return new Command.ConvertConsumerGroup(to.consumerGroup(), to.settings(), log.getTopicsList());
  }

  private Command.CreateConsumerGroup put(PutConsumerGroup log) {
    try {
      return new Command.CreateConsumerGroup(
          log.getConsumerGroup(),
          new ConsumerGroupSettings(
              ConsumptionKind.ofCode(log.getKindValue()),
              log.getFifo(),
              log.getMaxAttempts() == 0
                  ? ConsumerGroupSettings.DEFAULT_MAX_ATTEMPTS
                  : log.getMaxAttempts(),
              log.getFromLatest(),
              log.hasFilterKeepMillis()
                  ? log.getFilterKeepMillis()
                  : ConsumerGroupSettings.DEFAULT_FILTER_KEEP_MILLIS,
              log.getRetryDelaysMillisList(),
              log.hasLite()
                  ? Optional.of(LiteCodec.binding(known(log.getLite())))
                  : Optional.empty()));
    } catch (IllegalArgumentException e) {
      throw unreadable(e.getMessage());
    }
  }

  private Command update(UpdateFilters log) {
    return new Command.UpdateFilters(
        log.getConsumerGroup(),
        log.getTopic(),
        filters(log.getJoinedList()),
        log.getLeftList(),
        log.getExpiredList());
  }

  private Command memberFilters(SetMemberFilters log) {
    return new Command.SetMemberFilters(
        log.getConsumerGroup(), log.getTopic(), filters(log.getFiltersList()));
  }

  private List<FilterText> filters(List<UpdateFilters.Filter> log) {
    try {
      return log.stream().map(filter -> OffsetCodec.decode(known(filter))).toList();
    } catch (IllegalArgumentException e) {
      throw unreadable(e.getMessage());
    }
  }

  private Command commit(CommitOffsets log) {
    return new Command.CommitOffsets(
        log.getConsumerGroup(), log.getTopic(), log.getEpoch(), offsets(log.getOffsetsList()));
  }

  private Command seek(SeekOffsets log) {
    return new Command.SeekOffsets(
        log.getConsumerGroup(), log.getTopic(), offsets(log.getOffsetsList()));
  }

  private Command importOffsets(ImportOffsets log) {
    return new Command.ImportOffsets(
        log.getConsumerGroup(), log.getTopic(), offsets(log.getOffsetsList()));
  }

  private Command importRetries(ImportRetries log) {
    return new Command.ImportRetries(
        log.getConsumerGroup(),
        log.getTopic(),
        log.getQueue(),
        log.getRetriesList().stream()
            .map(this::known)
            .map(
                retry ->
                    new Command.ImportedRetry(
                        retry.getOffset(),
                        retry.getFailedAttempts(),
                        retry.getDueMillis(),
                        retry.getMessageGroupHash()))
            .toList());
  }

  private Command recall(RecallMessage log) {
    return new Command.RecallMessage(log.getTopic(), held(log.getHeld()));
  }

  private Command end(LogEndTransaction log) {
    return new Command.EndTransaction(log.getTopic(), held(log.getHeld()), log.getCommit());
  }

  private Command forwarded(HeldForwarded log) {
    return new Command.HeldForwarded(
        log.getTopicId(), log.getHeldList().stream().map(this::held).toList());
  }

  private Command heard(HeardChecks log) {
    var checks = new ArrayList<Command.HeardCheck>(log.getChecksCount());
    for (LogHeardCheck check : log.getChecksList()) {
      checks.add(
          new Command.HeardCheck(
              known(check).getTopicId(), held(check.getHeld()), check.getCheck()));
    }
    return new Command.HeardChecks(checks);
  }

  /**
   * Rejects unknown fields only for levels that this version supports, because later additions
   * belong to later levels. The command for an unsupported level must stay readable, so that the
   * replica can report that level.
   */
  private Command raise(RaiseFeatureLevel log) {
    if (log.getLevel() <= LevelRange.NEWEST) {
      refuseUnknownFields(index, log);
    }
    if (log.getLevel() <= LevelRange.FIRST) {
      throw unreadable("invalid feature level " + log.getLevel());
    }
    return new Command.RaiseLevel(log.getLevel(), log.getSoftwareVersion());
  }

  private HeldId held(LogHeldId logged) {
    return new HeldId(known(logged).getLogIndex(), logged.getPosition());
  }

  private List<Command.QueueOffset> offsets(List<LogQueueOffset> logged) {
    var offsets = new ArrayList<Command.QueueOffset>(logged.size());
    for (LogQueueOffset offset : logged) {
      offsets.add(new Command.QueueOffset(known(offset).getQueue(), offset.getOffset()));
    }
    return offsets;
  }

  private UnreadableEntryException unreadable(String what) {
    return unreadable(index, what);
  }

  static UnreadableEntryException unreadable(long index, String what) {
    return new UnreadableEntryException(
        "entry %d: %s: start the version that wrote it".formatted(index, what));
  }
}
