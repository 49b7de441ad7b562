package io.keelmq.broker.codec;

import io.keelmq.broker.model.Command;
import io.keelmq.broker.model.Command.ClientMessageIds;
import io.keelmq.broker.model.Command.ProducerSequence;
import io.keelmq.broker.model.CommandOrigin;
import io.keelmq.broker.model.FilterText;
import io.keelmq.broker.model.GroupSettings;
import io.keelmq.broker.model.HeldId;
import io.keelmq.v1.Origin;
import io.keelmq.v1.TopicType;
import io.keelmq.v1.log.AdvanceTime;
import io.keelmq.v1.log.AlterConsumerGroup;
import io.keelmq.v1.log.CommitOffsets;
import io.keelmq.v1.log.ConvertConsumerGroup;
import io.keelmq.v1.log.DeleteConsumerGroup;
import io.keelmq.v1.log.DeleteTopic;
import io.keelmq.v1.log.GroupKind;
import io.keelmq.v1.log.HeardChecks;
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
    if (command instanceof Command.SendMessages send) {
      log.setSendMessages(send(send));
    } else if (command instanceof Command.CreateTopic create) {
      log.setPutTopic(create(create));
    } else if (command instanceof Command.AlterTopic alter) {
      log.setPutTopic(alter(alter));
    } else if (command instanceof Command.DeleteTopic delete) {
      log.setDeleteTopic(delete(delete));
    } else if (command instanceof Command.PlaceTopic place) {
      log.setPlaceTopic(CatalogueCodec.encode(place));
    } else if (command instanceof Command.PutBrokerGroups put) {
      log.setPutBrokerGroups(CatalogueCodec.encode(put));
    } else if (command instanceof Command.CatalogueFollowed followed) {
      log.setCatalogueFollowed(CatalogueCodec.encode(followed));
    } else if (command instanceof Command.DrainBrokerGroup drain) {
      log.setDrainBrokerGroup(CatalogueCodec.encode(drain));
    } else if (command instanceof Command.PutAccess put) {
      log.setPutAccess(CatalogueCodec.encode(put));
    } else if (command instanceof Command.RemoveBrokerGroup remove) {
      log.setRemoveBrokerGroup(CatalogueCodec.encode(remove));
    } else if (command instanceof Command.EarlierQueuesConsumed consumed) {
      log.setEarlierQueuesConsumed(CatalogueCodec.encode(consumed));
    } else if (command instanceof Command.InheritSubscription inherit) {
      log.setInheritSubscription(CatalogueCodec.encode(inherit));
    } else if (command instanceof Command.SubscriptionsInherited inherited) {
      log.setSubscriptionsInherited(CatalogueCodec.encode(inherited));
    } else if (command instanceof Command.StartSubscription start) {
      log.setStartSubscription(CatalogueCodec.encode(start));
    } else if (command instanceof Command.SubscriptionAnnounced announced) {
      log.setSubscriptionAnnounced(CatalogueCodec.encode(announced));
    } else if (command instanceof Command.EndSubscription end) {
      log.setEndSubscription(CatalogueCodec.encode(end));
    } else if (command instanceof Command.PutDeadLetterSettings put) {
      log.setPutDeadLetterSettings(CatalogueCodec.encode(put.settings()));
    } else if (command instanceof Command.AwaitMessageGroups await) {
      log.setAwaitMessageGroups(CatalogueCodec.encode(await));
    } else if (command instanceof Command.AdoptMessageIds adopt) {
      log.setAdoptMessageIds(CatalogueCodec.encode(adopt));
    } else if (command instanceof Command.CreateConsumerGroup create) {
      log.setPutConsumerGroup(create(create));
    } else if (command instanceof Command.FinishDeadLetters finish) {
      log.setFinishDeadLetters(LeaseCommands.encode(finish));
    } else if (command instanceof Command.PauseConsumerGroup pause) {
      log.getPauseConsumerGroupBuilder()
          .setConsumerGroup(pause.consumerGroup())
          .setPaused(pause.paused());
    } else if (command instanceof Command.AlterConsumerGroup alter) {
      log.setAlterConsumerGroup(alterGroup(alter));
    } else if (command instanceof Command.DeleteConsumerGroup delete) {
      log.setDeleteConsumerGroup(delete(delete));
    } else if (command instanceof Command.CommitOffsets commit) {
      log.setCommitOffsets(
          CommitOffsets.newBuilder()
              .setConsumerGroup(commit.consumerGroup())
              .setTopic(commit.topic())
              .setEpoch(commit.epoch())
              .addAllOffsets(offsets(commit.offsets())));
    } else if (command instanceof Command.SeekOffsets seek) {
      log.setSeekOffsets(
          SeekOffsets.newBuilder()
              .setConsumerGroup(seek.consumerGroup())
              .setTopic(seek.topic())
              .addAllOffsets(offsets(seek.offsets())));
    } else if (command instanceof Command.SetOffsets set) {
      log.setSetOffsets(OffsetCodec.encode(set));
    } else if (command instanceof Command.LockQueues lock) {
      log.setLockQueues(
          OffsetCodec.locks(lock.consumerGroup(), lock.topic(), lock.owner(), lock.queues()));
    } else if (command instanceof Command.UnlockQueues unlock) {
      log.setUnlockQueues(
          OffsetCodec.locks(
              unlock.consumerGroup(), unlock.topic(), unlock.owner(), unlock.queues()));
    } else if (command instanceof Command.SendBack back) {
      log.setSendBack(OffsetCodec.encode(back));
    } else if (command instanceof Command.OpenGroupTopic open) {
      log.setOpenGroupTopic(OffsetCodec.encode(open));
    } else if (command instanceof Command.ConvertConsumerGroup convert) {
      log.setConvertConsumerGroup(convert(convert));
    } else if (command instanceof Command.RecallMessage recall) {
      log.setRecallMessage(
          RecallMessage.newBuilder().setTopic(recall.topic()).setHeld(held(recall.held())));
    } else if (command instanceof Command.EndTransaction end) {
      log.setEndTransaction(
          LogEndTransaction.newBuilder()
              .setTopic(end.topic())
              .setHeld(held(end.held()))
              .setCommit(end.commit()));
    } else if (command instanceof Command.HeardChecks heard) {
      log.setHeardChecks(heard(heard));
    } else if (command instanceof Command.SubscribeGroup subscribe) {
      log.setSubscribeGroup(
          SubscribeGroup.newBuilder()
              .setConsumerGroup(subscribe.consumerGroup())
              .setTopic(subscribe.topic()));
    } else if (command instanceof Command.GrantLeases grant) {
      log.setGrantLeases(LeaseCommands.encode(grant));
    } else if (command instanceof Command.UpdateFilters update) {
      log.setUpdateFilters(update(update));
    } else if (command instanceof Command.SettleLeases settle) {
      log.setSettleLeases(LeaseCommands.encode(settle));
    } else if (command instanceof Command.RelocateBodies relocate) {
      log.setRelocateBodies(RetentionCodec.encode(relocate));
    } else if (command instanceof Command.TrimQueues trims) {
      log.setTrimQueues(RetentionCodec.encode(trims));
    } else if (command instanceof Command.AdvanceTime) {
      log.setAdvanceTime(AdvanceTime.getDefaultInstance());
    } else if (command instanceof Command.Membership change) {
      MembershipCodec.encode(change, log);
    } else if (command instanceof Command.RaiseLevel raise) {
      log.setRaiseFeatureLevel(
          RaiseFeatureLevel.newBuilder()
              .setLevel(raise.level())
              .setSoftwareVersion(raise.softwareVersion()));
    } else {
      throw new IllegalArgumentException("no log form for " + command.getClass());
    }
    return log.build();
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
    }
    for (Command.Run run : send.runs()) {
      log.addRuns(
          RunHeader.newBuilder()
              .setTopic(run.topic())
              .setQueue(run.queue())
              .setCount(run.count())
              .setRecordBytes(run.bytes())
              .addAllMessageIds(run.messageIds())
              .setDeliverAtMillis(run.placing().deliverAtMillis())
              .setHalf(run.placing().half())
              .setFirstCheckMillis(run.placing().firstCheckMillis()));
    }
    return log.build();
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
    for (FilterText text : update.joined()) {
      log.addJoined(
          UpdateFilters.Filter.newBuilder()
              .setKind(UpdateFilters.Kind.forNumber(text.kind().code()))
              .setExpression(text.expression()));
    }
    return log.build();
  }

  private static AlterConsumerGroup alterGroup(Command.AlterConsumerGroup alter) {
    var log =
        AlterConsumerGroup.newBuilder()
            .setConsumerGroup(alter.consumerGroup())
            .setKeepsFilterTime(alter.filterKeepMillis().isEmpty())
            .setSetsRetryDelays(alter.retryDelaysMillis().isPresent());
    alter.filterKeepMillis().ifPresent(log::setFilterKeepMillis);
    alter.maxAttempts().ifPresent(log::setMaxAttempts);
    alter.retryDelaysMillis().ifPresent(log::addAllRetryDelaysMillis);
    return log.build();
  }

  private static PutConsumerGroup create(Command.CreateConsumerGroup create) {
    GroupSettings settings = create.settings();
    var log =
        PutConsumerGroup.newBuilder()
            .setConsumerGroup(create.consumerGroup())
            .setKind(GroupKind.forNumber(settings.kind().code()))
            .setFifo(settings.fifo())
            .setMaxAttempts(loggedAttempts(settings))
            .setFromLatest(settings.fromLatest())
            .addAllRetryDelaysMillis(settings.retryDelaysMillis());
    if (settings.filterKeepMillis() != GroupSettings.DEFAULT_FILTER_KEEP_MILLIS) {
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
    if (create.brokerChoosesQueue()) {
      log.setBrokerChoosesQueue(true);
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
    alter.retentionBytes().ifPresent(log::setRetentionBytes);
    alter.brokerChoosesQueue().ifPresent(log::setBrokerChoosesQueue);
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
  private static int loggedAttempts(GroupSettings settings) {
    return settings.maxAttempts() == GroupSettings.DEFAULT_MAX_ATTEMPTS
        ? 0
        : settings.maxAttempts();
  }
}
