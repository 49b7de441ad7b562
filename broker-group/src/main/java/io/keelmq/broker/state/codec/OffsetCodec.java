package io.keelmq.broker.state.codec;

import static io.keelmq.broker.state.codec.CommandDecoder.refuseUnknownFields;

import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.LockOwner;
import io.keelmq.v1.log.HandOver;
import io.keelmq.v1.log.ImportRetries;
import io.keelmq.v1.log.MarkRetries;
import io.keelmq.v1.log.NotePull;
import io.keelmq.v1.log.OpenGroupTopic;
import io.keelmq.v1.log.QueueLocks;
import io.keelmq.v1.log.SendBack;
import io.keelmq.v1.log.SetMemberFilters;
import io.keelmq.v1.log.SetOffsets;
import io.keelmq.v1.log.StartOffsets;
import io.keelmq.v1.log.UpdateFilters;
import java.util.List;
import java.util.OptionalLong;

/**
 * The log form of the commands for offsets, locks and retries. Brokers send the same messages to
 * the leader. Stateless.
 */
public final class OffsetCodec {
  private OffsetCodec() {}

  public static SetOffsets encode(Command.SetOffsets command) {
    var log =
        SetOffsets.newBuilder().setConsumerGroup(command.consumerGroup()).setTopic(command.topic());
    for (Command.Commit commit : command.commits()) {
      log.addCommits(
          SetOffsets.Commit.newBuilder()
              .setQueue(commit.queue())
              .setOffset(commit.offset())
              .setEpoch(commit.epoch())
              .setTopicId(commit.topicId()));
    }
    return log.build();
  }

  public static Command.SetOffsets decode(SetOffsets log) {
    return new Command.SetOffsets(
        log.getConsumerGroup(),
        log.getTopic(),
        log.getCommitsList().stream()
            .map(
                one ->
                    new Command.Commit(
                        one.getQueue(), one.getOffset(), one.getEpoch(), one.getTopicId()))
            .toList());
  }

  static Command.SetOffsets decode(long index, SetOffsets log) {
    refuseUnknownFields(index, log);
    log.getCommitsList().forEach(commit -> refuseUnknownFields(index, commit));
    return decode(log);
  }

  static StartOffsets encode(Command.StartOffsets command) {
    return StartOffsets.newBuilder()
        .setConsumerGroup(command.consumerGroup())
        .setTopic(command.topic())
        .setQueue(command.queue())
        .build();
  }

  static Command.StartOffsets decode(StartOffsets log) {
    return new Command.StartOffsets(log.getConsumerGroup(), log.getTopic(), log.getQueue());
  }

  static ImportRetries encode(Command.ImportRetries command) {
    var log =
        ImportRetries.newBuilder()
            .setConsumerGroup(command.consumerGroup())
            .setTopic(command.topic())
            .setQueue(command.queue());
    for (Command.ImportedRetry retry : command.retries()) {
      log.addRetriesBuilder()
          .setOffset(retry.offset())
          .setFailedAttempts(retry.failedAttempts())
          .setDueMillis(retry.dueMillis())
          .setMessageGroupHash(retry.messageGroupHash());
    }
    return log.build();
  }

  public static NotePull encode(Command.NotePull command) {
    return NotePull.newBuilder()
        .setConsumerGroup(command.consumerGroup())
        .setTopic(command.topic())
        .setQueue(command.queue())
        .setOffset(command.offset())
        .setEpoch(command.epoch())
        .build();
  }

  public static Command.NotePull decode(NotePull log) {
    return new Command.NotePull(
        log.getConsumerGroup(), log.getTopic(), log.getQueue(), log.getOffset(), log.getEpoch());
  }

  public static QueueLocks locks(
      String consumerGroup, String topic, LockOwner owner, List<Integer> queues) {
    return QueueLocks.newBuilder()
        .setConsumerGroup(consumerGroup)
        .setTopic(topic)
        .setClientId(owner.clientId())
        .setAddress(owner.address())
        .addAllQueues(queues)
        .build();
  }

  public static Command.LockQueues lock(QueueLocks log) {
    return new Command.LockQueues(
        log.getConsumerGroup(), log.getTopic(), owner(log), log.getQueuesList());
  }

  public static Command.UnlockQueues unlock(QueueLocks log) {
    return new Command.UnlockQueues(
        log.getConsumerGroup(), log.getTopic(), owner(log), log.getQueuesList());
  }

  private static LockOwner owner(QueueLocks log) {
    return new LockOwner(log.getClientId(), log.getAddress());
  }

  public static SendBack encode(Command.SendBack command) {
    var log =
        SendBack.newBuilder()
            .setConsumerGroup(command.consumerGroup())
            .setTopic(command.topic())
            .setQueue(command.queue())
            .setOffset(command.offset())
            .setReconsumeTimes(command.reconsumeTimes());
    command.delayMillis().ifPresent(log::setDelayMillis);
    return log.build();
  }

  public static Command.SendBack decode(SendBack log) {
    return new Command.SendBack(
        log.getConsumerGroup(),
        log.getTopic(),
        log.getQueue(),
        log.getOffset(),
        log.getReconsumeTimes(),
        log.hasDelayMillis() ? OptionalLong.of(log.getDelayMillis()) : OptionalLong.empty());
  }

  public static OpenGroupTopic encode(Command.OpenGroupTopic command) {
    return OpenGroupTopic.newBuilder()
        .setConsumerGroup(command.consumerGroup())
        .setDeadLetters(command.deadLetters())
        .build();
  }

  public static Command.OpenGroupTopic decode(OpenGroupTopic log) {
    return new Command.OpenGroupTopic(log.getConsumerGroup(), log.getDeadLetters());
  }

  public static MarkRetries encode(Command.MarkRetries command) {
    return MarkRetries.newBuilder()
        .setConsumerGroup(command.consumerGroup())
        .addAllOffsets(command.offsets())
        .setConsumed(command.consumed())
        .build();
  }

  public static Command.MarkRetries decode(MarkRetries log) {
    return new Command.MarkRetries(log.getConsumerGroup(), log.getOffsetsList(), log.getConsumed());
  }

  public static SetMemberFilters encode(Command.SetMemberFilters command) {
    return SetMemberFilters.newBuilder()
        .setConsumerGroup(command.consumerGroup())
        .setTopic(command.topic())
        .addAllFilters(command.filters().stream().map(OffsetCodec::encode).toList())
        .build();
  }

  public static Command.SetMemberFilters decode(SetMemberFilters log) {
    return new Command.SetMemberFilters(
        log.getConsumerGroup(),
        log.getTopic(),
        log.getFiltersList().stream().map(OffsetCodec::decode).toList());
  }

  static UpdateFilters.Filter encode(FilterText text) {
    return UpdateFilters.Filter.newBuilder()
        .setKind(UpdateFilters.Kind.forNumber(text.kind().code()))
        .setExpression(text.expression())
        .build();
  }

  /**
   * @throws IllegalArgumentException if its kind is unknown
   */
  static FilterText decode(UpdateFilters.Filter log) {
    return new FilterText(FilterText.Kind.ofCode(log.getKindValue()), log.getExpression());
  }

  public static HandOver encode(Command.HandOver command) {
    return HandOver.newBuilder()
        .setConsumerGroup(command.consumerGroup())
        .setTopicId(command.topicId())
        .setQueue(command.queue())
        .addAllOffsets(command.offsets())
        .setObstacle(command.obstacle())
        .build();
  }

  public static Command.HandOver decode(HandOver log) {
    return new Command.HandOver(
        log.getConsumerGroup(),
        log.getTopicId(),
        log.getQueue(),
        log.getOffsetsList(),
        log.getObstacle());
  }
}
