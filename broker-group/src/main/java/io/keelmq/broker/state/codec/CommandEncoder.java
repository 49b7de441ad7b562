package io.keelmq.broker.state.codec;

import io.keelmq.broker.state.model.CheckSchedule;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Command.ClientMessageIds;
import io.keelmq.broker.state.model.Command.ProducerSequence;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.v1.Origin;
import io.keelmq.v1.TopicType;
import io.keelmq.v1.log.AdvanceTime;
import io.keelmq.v1.log.AlterConsumerGroup;
import io.keelmq.v1.log.CommitOffsets;
import io.keelmq.v1.log.ConfirmTime;
import io.keelmq.v1.log.ConvertConsumerGroup;
import io.keelmq.v1.log.DeleteConsumerGroup;
import io.keelmq.v1.log.DeleteTopic;
import io.keelmq.v1.log.FollowClocks;
import io.keelmq.v1.log.GroupKind;
import io.keelmq.v1.log.Guarded;
import io.keelmq.v1.log.HeardChecks;
import io.keelmq.v1.log.HeldForwarded;
import io.keelmq.v1.log.ImportOffsets;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.LogEndTransaction;
import io.keelmq.v1.log.LogHeardCheck;
import io.keelmq.v1.log.LogHeldId;
import io.keelmq.v1.log.LogQueueOffset;
import io.keelmq.v1.log.PutConsumerGroup;
import io.keelmq.v1.log.PutTopic;
import io.keelmq.v1.log.RaiseFeatureLevel;
import io.keelmq.v1.log.RecallMessage;
import io.keelmq.v1.log.RunHeader;
import io.keelmq.v1.log.SeekOffsets;
import io.keelmq.v1.log.SendMessages;
import io.keelmq.v1.log.SubscribeGroup;
import io.keelmq.v1.log.UpdateFilters;
import java.util.List;
import java.util.Optional;

/** Converts the commands of the state machine to their log form. Stateless. */
public final class CommandEncoder {

  /** Means "unchanged" in the settings of an altered topic. */
  static final int SAME_QUEUES = 0;

  static final long SAME_RETENTION = -1;

  private CommandEncoder() {}

  public static LogCommand encode(Optional<CommandOrigin> origin, Command command) {
    var log = LogCommand.newBuilder();
    origin.ifPresent(
        from -> log.setOrigin(Origin.newBuilder().setId(from.id()).setSequence(from.sequence())));
    return command.accept(new Writer(log)).build();
  }

  /** Sets the field of a command in its log form. */
  private record Writer(LogCommand.Builder log) implements Command.Visitor<LogCommand.Builder> {

    @Override
    public LogCommand.Builder visit(Command.SendMessages send) {
      return log.setSendMessages(send(send));
    }

    @Override
    public LogCommand.Builder visit(Command.CreateTopic create) {
      return log.setPutTopic(create(create));
    }

    @Override
    public LogCommand.Builder visit(Command.AlterTopic alter) {
      return log.setPutTopic(alter(alter));
    }

    @Override
    public LogCommand.Builder visit(Command.DeleteTopic delete) {
      return log.setDeleteTopic(delete(delete));
    }

    @Override
    public LogCommand.Builder visit(Command.Guarded guarded) {
      return log.setGuarded(
          Guarded.newBuilder()
              .setNextId(guarded.guard().nextId())
              .setTopic(guarded.guard().topic())
              .setConsumerGroup(guarded.guard().consumerGroup())
              .setChange(encode(Optional.empty(), guarded.change())));
    }

    @Override
    public LogCommand.Builder visit(Command.PlaceTopic place) {
      return log.setPlaceTopic(CatalogueCodec.encode(place));
    }

    @Override
    public LogCommand.Builder visit(Command.PutBrokerGroups put) {
      return log.setPutBrokerGroups(CatalogueCodec.encode(put));
    }

    @Override
    public LogCommand.Builder visit(Command.CatalogueFollowed followed) {
      return log.setCatalogueFollowed(CatalogueCodec.encode(followed));
    }

    @Override
    public LogCommand.Builder visit(Command.DrainBrokerGroup drain) {
      return log.setDrainBrokerGroup(CatalogueCodec.encode(drain));
    }

    @Override
    public LogCommand.Builder visit(Command.FollowClocks follow) {
      var clocks =
          FollowClocks.newBuilder().setVersion(follow.version()).setMillis(follow.millis());
      follow.downSinceMillis().ifPresent(clocks::setDownSinceMillis);
      return log.setFollowClocks(clocks);
    }

    @Override
    public LogCommand.Builder visit(Command.ConfirmTime confirm) {
      return log.setConfirmTime(ConfirmTime.getDefaultInstance());
    }

    @Override
    public LogCommand.Builder visit(Command.SetLimits set) {
      return log.setSetLimits(CatalogueCodec.encode(set));
    }

    @Override
    public LogCommand.Builder visit(Command.PutAccess put) {
      return log.setPutAccess(CatalogueCodec.encode(put));
    }

    @Override
    public LogCommand.Builder visit(Command.RemoveBrokerGroup remove) {
      return log.setRemoveBrokerGroup(CatalogueCodec.encode(remove));
    }

    @Override
    public LogCommand.Builder visit(Command.EarlierQueuesConsumed consumed) {
      return log.setEarlierQueuesConsumed(CatalogueCodec.encode(consumed));
    }

    @Override
    public LogCommand.Builder visit(Command.InheritSubscription inherit) {
      return log.setInheritSubscription(CatalogueCodec.encode(inherit));
    }

    @Override
    public LogCommand.Builder visit(Command.SubscriptionsInherited inherited) {
      return log.setSubscriptionsInherited(CatalogueCodec.encode(inherited));
    }

    @Override
    public LogCommand.Builder visit(Command.StartOffsets start) {
      return log.setStartOffsets(OffsetCodec.encode(start));
    }

    @Override
    public LogCommand.Builder visit(Command.NotePull note) {
      return log.setNotePull(OffsetCodec.encode(note));
    }

    @Override
    public LogCommand.Builder visit(Command.ImportOffsets imported) {
      return log.setImportOffsets(
          ImportOffsets.newBuilder()
              .setConsumerGroup(imported.consumerGroup())
              .setTopic(imported.topic())
              .addAllOffsets(offsets(imported.offsets())));
    }

    @Override
    public LogCommand.Builder visit(Command.ImportRetries imported) {
      return log.setImportRetries(OffsetCodec.encode(imported));
    }

    @Override
    public LogCommand.Builder visit(Command.StartSubscription start) {
      return log.setStartSubscription(CatalogueCodec.encode(start));
    }

    @Override
    public LogCommand.Builder visit(Command.SubscriptionAnnounced announced) {
      return log.setSubscriptionAnnounced(CatalogueCodec.encode(announced));
    }

    @Override
    public LogCommand.Builder visit(Command.EndSubscription end) {
      return log.setEndSubscription(CatalogueCodec.encode(end));
    }

    @Override
    public LogCommand.Builder visit(Command.PutDeadLetterSettings put) {
      return log.setPutDeadLetterSettings(CatalogueCodec.encode(put.settings()));
    }

    @Override
    public LogCommand.Builder visit(Command.AwaitMessageGroups await) {
      return log.setAwaitMessageGroups(CatalogueCodec.encode(await));
    }

    @Override
    public LogCommand.Builder visit(Command.AdoptMessageIds adopt) {
      return log.setAdoptMessageIds(CatalogueCodec.encode(adopt));
    }

    @Override
    public LogCommand.Builder visit(Command.LocateSend locate) {
      return log.setLocateSend(DeduplicationCodec.encode(locate));
    }

    @Override
    public LogCommand.Builder visit(Command.CreateConsumerGroup create) {
      return log.setPutConsumerGroup(create(create));
    }

    @Override
    public LogCommand.Builder visit(Command.FinishDeadLetters finish) {
      return log.setFinishDeadLetters(LeaseCommands.encode(finish));
    }

    @Override
    public LogCommand.Builder visit(Command.AssignPops assign) {
      log.getAssignPopsBuilder().setConsumerGroup(assign.consumerGroup());
      return log;
    }

    @Override
    public LogCommand.Builder visit(Command.BindNamespace bind) {
      log.getBindNamespaceBuilder()
          .setTopic(bind.topic())
          .setNamespace(bind.namespace())
          .setBound(bind.bound());
      return log;
    }

    @Override
    public LogCommand.Builder visit(Command.PauseConsumerGroup pause) {
      log.getPauseConsumerGroupBuilder()
          .setConsumerGroup(pause.consumerGroup())
          .setPaused(pause.paused())
          .setOfUpdate(pause.ofUpdate());
      return log;
    }

    @Override
    public LogCommand.Builder visit(Command.AlterConsumerGroup alter) {
      return log.setAlterConsumerGroup(alterGroup(alter));
    }

    @Override
    public LogCommand.Builder visit(Command.DeleteConsumerGroup delete) {
      return log.setDeleteConsumerGroup(delete(delete));
    }

    @Override
    public LogCommand.Builder visit(Command.CommitOffsets commit) {
      return log.setCommitOffsets(
          CommitOffsets.newBuilder()
              .setConsumerGroup(commit.consumerGroup())
              .setTopic(commit.topic())
              .setEpoch(commit.epoch())
              .addAllOffsets(offsets(commit.offsets())));
    }

    @Override
    public LogCommand.Builder visit(Command.SeekOffsets seek) {
      return log.setSeekOffsets(
          SeekOffsets.newBuilder()
              .setConsumerGroup(seek.consumerGroup())
              .setTopic(seek.topic())
              .addAllOffsets(offsets(seek.offsets())));
    }

    @Override
    public LogCommand.Builder visit(Command.SetOffsets set) {
      return log.setSetOffsets(OffsetCodec.encode(set));
    }

    @Override
    public LogCommand.Builder visit(Command.LockQueues lock) {
      return log.setLockQueues(
          OffsetCodec.locks(lock.consumerGroup(), lock.topic(), lock.owner(), lock.queues()));
    }

    @Override
    public LogCommand.Builder visit(Command.UnlockQueues unlock) {
      return log.setUnlockQueues(
          OffsetCodec.locks(
              unlock.consumerGroup(), unlock.topic(), unlock.owner(), unlock.queues()));
    }

    @Override
    public LogCommand.Builder visit(Command.SendBack back) {
      return log.setSendBack(OffsetCodec.encode(back));
    }

    @Override
    public LogCommand.Builder visit(Command.OpenGroupTopic open) {
      return log.setOpenGroupTopic(OffsetCodec.encode(open));
    }

    @Override
    public LogCommand.Builder visit(Command.ConvertConsumerGroup convert) {
      return log.setConvertConsumerGroup(convert(convert));
    }

    @Override
    public LogCommand.Builder visit(Command.RecallMessage recall) {
      return log.setRecallMessage(
          RecallMessage.newBuilder().setTopic(recall.topic()).setHeld(held(recall.held())));
    }

    @Override
    public LogCommand.Builder visit(Command.EndTransaction end) {
      return log.setEndTransaction(
          LogEndTransaction.newBuilder()
              .setTopic(end.topic())
              .setHeld(held(end.held()))
              .setCommit(end.commit()));
    }

    @Override
    public LogCommand.Builder visit(Command.HeardChecks heard) {
      return log.setHeardChecks(heard(heard));
    }

    @Override
    public LogCommand.Builder visit(Command.MarkRetries mark) {
      return log.setMarkRetries(OffsetCodec.encode(mark));
    }

    @Override
    public LogCommand.Builder visit(Command.SetMemberFilters set) {
      return log.setSetMemberFilters(OffsetCodec.encode(set));
    }

    @Override
    public LogCommand.Builder visit(Command.HandOver handOver) {
      return log.setHandOver(OffsetCodec.encode(handOver));
    }

    @Override
    public LogCommand.Builder visit(Command.HeldForwarded forwarded) {
      var out = HeldForwarded.newBuilder().setTopicId(forwarded.topicId());
      forwarded.held().forEach(id -> out.addHeld(held(id)));
      return log.setHeldForwarded(out);
    }

    @Override
    public LogCommand.Builder visit(Command.SubscribeGroup subscribe) {
      return log.setSubscribeGroup(
          SubscribeGroup.newBuilder()
              .setConsumerGroup(subscribe.consumerGroup())
              .setTopic(subscribe.topic()));
    }

    @Override
    public LogCommand.Builder visit(Command.GrantLeases grant) {
      return log.setGrantLeases(LeaseCommands.encode(grant));
    }

    @Override
    public LogCommand.Builder visit(Command.UpdateFilters update) {
      return log.setUpdateFilters(update(update));
    }

    @Override
    public LogCommand.Builder visit(Command.SubscribeNames subscribe) {
      return log.setSubscribeNames(LiteCodec.encode(subscribe));
    }

    @Override
    public LogCommand.Builder visit(Command.SettleLeases settle) {
      return log.setSettleLeases(LeaseCommands.encode(settle));
    }

    @Override
    public LogCommand.Builder visit(Command.RelocateBodies relocate) {
      return log.setRelocateBodies(RetentionCodec.encode(relocate));
    }

    @Override
    public LogCommand.Builder visit(Command.TrimQueues trims) {
      return log.setTrimQueues(RetentionCodec.encode(trims));
    }

    @Override
    public LogCommand.Builder visit(Command.AdvanceTime advance) {
      return log.setAdvanceTime(AdvanceTime.getDefaultInstance());
    }

    @Override
    public LogCommand.Builder visit(Command.Membership change) {
      MembershipCodec.encode(change, log);
      return log;
    }

    @Override
    public LogCommand.Builder visit(Command.RaiseLevel raise) {
      return log.setRaiseFeatureLevel(
          RaiseFeatureLevel.newBuilder()
              .setLevel(raise.level())
              .setSoftwareVersion(raise.softwareVersion()));
    }
  }

  private static ConvertConsumerGroup convert(Command.ConvertConsumerGroup convert) {
    return ConvertConsumerGroup.newBuilder()
        .setTo(create(new Command.CreateConsumerGroup(convert.consumerGroup(), convert.settings())))
        .addAllTopics(convert.topics())
        .build();
  }

  private static SendMessages send(Command.SendMessages send) {
    var log = SendMessages.newBuilder();
    if (send.dedup() instanceof ProducerSequence producer) {
      log.setProducer(
          io.keelmq.v1.log.ProducerSequence.newBuilder()
              .setProducerId(producer.producerId())
              .setEpoch(producer.epoch())
              .setSequence(producer.sequence()));
    } else if (send.dedup() instanceof ClientMessageIds ids) {
      log.setClientId(ids.clientId());
      // Adding an empty list would allocate one.
      if (!ids.laterClientIds().isEmpty()) {
        log.addAllLaterClientIds(ids.laterClientIds());
      }
      ids.topicVersion().ifPresent(log::setTopicVersion);
    }
    for (Command.Run run : send.runs()) {
      RunHeader.Builder header =
          placed(run.placing())
              .setTopic(run.topic())
              .setQueue(run.queue())
              .setCount(run.count())
              .setRecordBytes(run.storedBytes())
              .setSavedBytes(run.bytes() - run.storedBytes())
              .addAllMessageIds(run.messageIds());
      log.addRuns(run.liteNames().isEmpty() ? header : header.addAllLiteNames(run.liteNames()));
    }
    return log.build();
  }

  private static RunHeader.Builder placed(Command.Placing placing) {
    var log =
        RunHeader.newBuilder()
            .setDeliverAtMillis(placing.deliverAtMillis())
            .setHalf(placing.half())
            .setFirstCheckMillis(placing.firstCheckMillis())
            .setAnyTopicType(placing.anyTopicType());
    CheckSchedule schedule = placing.schedule();
    return schedule.isDefault()
        ? log
        : log.setCheckIntervalMillis(schedule.intervalMillis()).setMaxChecks(schedule.maxChecks());
  }

  private static HeardChecks heard(Command.HeardChecks heard) {
    var log = HeardChecks.newBuilder();
    for (Command.HeardCheck check : heard.checks()) {
      log.addChecks(
          LogHeardCheck.newBuilder()
              .setTopicId(check.topicId())
              .setHeld(held(check.held()))
              .setCheck(check.check()));
    }
    return log.build();
  }

  private static UpdateFilters update(Command.UpdateFilters update) {
    var log =
        UpdateFilters.newBuilder()
            .setConsumerGroup(update.consumerGroup())
            .setTopic(update.topic())
            .addAllLeft(update.left())
            .addAllExpired(update.expired());
    update.joined().forEach(text -> log.addJoined(OffsetCodec.encode(text)));
    return log.build();
  }

  private static AlterConsumerGroup alterGroup(Command.AlterConsumerGroup alter) {
    var log =
        AlterConsumerGroup.newBuilder()
            .setConsumerGroup(alter.consumerGroup())
            .setKeepsFilterTime(alter.filterKeepMillis().isEmpty())
            .setSetsRetryDelays(alter.retryDelaysMillis().isPresent());
    alter.filterKeepMillis().ifPresent(log::setFilterKeepMillis);
    alter.lite().map(LiteCodec::binding).ifPresent(log::setLite);
    alter.maxAttempts().ifPresent(log::setMaxAttempts);
    alter.retryDelaysMillis().ifPresent(log::addAllRetryDelaysMillis);
    return log.build();
  }

  private static PutConsumerGroup create(Command.CreateConsumerGroup create) {
    ConsumerGroupSettings settings = create.settings();
    var log =
        PutConsumerGroup.newBuilder()
            .setConsumerGroup(create.consumerGroup())
            .setKind(GroupKind.forNumber(settings.kind().code()))
            .setFifo(settings.fifo())
            .setMaxAttempts(loggedAttempts(settings))
            .setFromLatest(settings.fromLatest())
            .addAllRetryDelaysMillis(settings.retryDelaysMillis());
    settings.lite().map(LiteCodec::binding).ifPresent(log::setLite);
    if (settings.filterKeepMillis() != ConsumerGroupSettings.DEFAULT_FILTER_KEEP_MILLIS) {
      // The default is omitted, so that versions without the field can read the command.
      log.setFilterKeepMillis(settings.filterKeepMillis());
    }
    return log.build();
  }

  private static PutTopic create(Command.CreateTopic create) {
    var log =
        PutTopic.newBuilder()
            .setTopic(create.topic())
            .setType(TopicType.forNumber(create.type().code()))
            .setQueues(create.queues())
            .setRetentionMillis(create.retentionMillis());
    if (create.retentionBytes() != 0) {
      // The default is omitted, so that versions without the field can read the command.
      log.setRetentionBytes(create.retentionBytes());
    }
    if (create.liteExpiryMillis() != 0) {
      log.setLiteExpiryMillis(create.liteExpiryMillis());
    }
    if (create.brokerChoosesQueue()) {
      log.setBrokerChoosesQueue(true);
    }
    if (create.deduplication() != Deduplication.DEFAULT) {
      log.setDeduplicationValue(create.deduplication().code());
    }
    return log.build();
  }

  private static PutTopic alter(Command.AlterTopic alter) {
    // The value for "unchanged" is invalid in a request. It is stored as another invalid value, so
    // that the state machine rejects it.
    int queues = alter.queues().orElse(SAME_QUEUES);
    long retention = alter.retentionMillis().orElse(SAME_RETENTION);
    var log =
        PutTopic.newBuilder()
            .setTopic(alter.topic())
            .setAlter(true)
            .setQueues(alter.queues().isPresent() && queues == SAME_QUEUES ? -1 : queues)
            .setRetentionMillis(
                alter.retentionMillis().isPresent() && retention == SAME_RETENTION
                    ? -2
                    : retention);
    alter.type().ifPresent(type -> log.setTypeValue(type.code()));
    alter.liteExpiryMillis().ifPresent(log::setLiteExpiryMillis);
    alter.retentionBytes().ifPresent(log::setRetentionBytes);
    alter.brokerChoosesQueue().ifPresent(log::setBrokerChoosesQueue);
    alter.deduplication().map(Deduplication::code).ifPresent(log::setDeduplicationValue);
    return log.build();
  }

  private static DeleteTopic delete(Command.DeleteTopic delete) {
    var log = DeleteTopic.newBuilder().setTopic(delete.topic());
    delete.catalogueVersion().ifPresent(log::setCatalogueVersion);
    return log.build();
  }

  private static DeleteConsumerGroup delete(Command.DeleteConsumerGroup delete) {
    var log = DeleteConsumerGroup.newBuilder().setConsumerGroup(delete.consumerGroup());
    delete.catalogueVersion().ifPresent(log::setCatalogueVersion);
    return log.build();
  }

  private static List<LogQueueOffset> offsets(List<Command.QueueOffset> offsets) {
    return offsets.stream()
        .map(
            offset ->
                LogQueueOffset.newBuilder()
                    .setQueue(offset.queue())
                    .setOffset(offset.offset())
                    .build())
        .toList();
  }

  private static LogHeldId held(HeldId held) {
    return LogHeldId.newBuilder().setLogIndex(held.logIndex()).setPosition(held.position()).build();
  }

  /** The default is stored as 0, so that the log form of groups of kind offset does not change. */
  private static int loggedAttempts(ConsumerGroupSettings settings) {
    return settings.maxAttempts() == ConsumerGroupSettings.DEFAULT_MAX_ATTEMPTS
        ? 0
        : settings.maxAttempts();
  }
}
