package io.keelmq.broker.state.codec;

import com.google.protobuf.ByteString;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.DeadLetterSettings;
import io.keelmq.broker.state.model.Deduplication;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.v1.log.AdoptMessageIds;
import io.keelmq.v1.log.AwaitMessageGroups;
import io.keelmq.v1.log.CatalogueFollowed;
import io.keelmq.v1.log.DrainBrokerGroup;
import io.keelmq.v1.log.EarlierQueuesConsumed;
import io.keelmq.v1.log.EndSubscription;
import io.keelmq.v1.log.InheritSubscription;
import io.keelmq.v1.log.PlaceTopic;
import io.keelmq.v1.log.PutAccess;
import io.keelmq.v1.log.PutBrokerGroups;
import io.keelmq.v1.log.RemoveBrokerGroup;
import io.keelmq.v1.log.SetLimits;
import io.keelmq.v1.log.StartSubscription;
import io.keelmq.v1.log.StoredMessageId;
import io.keelmq.v1.log.SubscriptionAnnounced;
import io.keelmq.v1.log.SubscriptionsInherited;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Converts the commands that concern several broker groups to their log form and back, and how a
 * topic is spread. Stateless.
 */
public final class CatalogueCodec {

  private CatalogueCodec() {}

  static PlaceTopic encode(Command.PlaceTopic place) {
    var log =
        PlaceTopic.newBuilder()
            .setTopic(place.topic())
            .setType(io.keelmq.v1.TopicType.forNumber(place.type().code()))
            .setRetentionMillis(place.retentionMillis())
            .setRetentionBytes(place.retentionBytes())
            .setBrokerChoosesQueue(place.brokerChoosesQueue())
            .setDeduplicationValue(place.deduplication().code())
            .addAllGrowths(DeduplicationCodec.encode(place.growths()))
            .setSpread(spread(place.spread()))
            .setSelf(place.spread().self());
    place.replaces().ifPresent(log::setReplaces);
    return log.build();
  }

  static Command decode(long index, PlaceTopic log) {
    CommandDecoder.refuseUnknownFields(index, log);
    CommandDecoder.refuseUnknownFields(index, log.getSpread());
    log.getGrowthsList().forEach(growth -> CommandDecoder.refuseUnknownFields(index, growth));
    try {
      return new Command.PlaceTopic(
          log.getTopic(),
          TopicType.ofCode(log.getTypeValue()),
          log.getRetentionMillis(),
          log.getRetentionBytes(),
          spread(log.getSpread(), log.getSelf()),
          log.hasReplaces() ? OptionalLong.of(log.getReplaces()) : OptionalLong.empty(),
          log.getBrokerChoosesQueue(),
          Deduplication.ofCode(log.getDeduplicationValue()),
          DeduplicationCodec.decode(log.getGrowthsList()));
    } catch (IllegalArgumentException e) {
      throw CommandDecoder.unreadable(index, e.getMessage());
    }
  }

  static PutBrokerGroups encode(Command.PutBrokerGroups put) {
    return PutBrokerGroups.newBuilder().addAllBrokerGroups(put.names()).setSelf(put.self()).build();
  }

  static Command decode(long index, PutBrokerGroups log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.PutBrokerGroups(log.getBrokerGroupsList(), log.getSelf());
  }

  static CatalogueFollowed encode(Command.CatalogueFollowed followed) {
    return CatalogueFollowed.newBuilder().setVersion(followed.version()).build();
  }

  static Command decode(long index, CatalogueFollowed log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.CatalogueFollowed(log.getVersion());
  }

  static DrainBrokerGroup encode(Command.DrainBrokerGroup drain) {
    return DrainBrokerGroup.newBuilder()
        .setBrokerGroup(drain.brokerGroup())
        .setDrained(drain.drained())
        .build();
  }

  static Command decode(long index, DrainBrokerGroup log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.DrainBrokerGroup(log.getBrokerGroup(), log.getDrained());
  }

  static SetLimits encode(Command.SetLimits set) {
    var log = SetLimits.newBuilder();
    set.limits()
        .forEach(limit -> log.addLimitsBuilder().setName(limit.name()).setValue(limit.value()));
    return log.build();
  }

  static Command decode(long index, SetLimits log) {
    CommandDecoder.refuseUnknownFields(index, log);
    log.getLimitsList().forEach(limit -> CommandDecoder.refuseUnknownFields(index, limit));
    return new Command.SetLimits(
        log.getLimitsList().stream()
            .map(limit -> new Command.LimitValue(limit.getName(), limit.getValue()))
            .toList());
  }

  static PutAccess encode(Command.PutAccess put) {
    return PutAccess.newBuilder()
        .setReadVersion(put.readVersion())
        .setName(put.name())
        .setValue(ByteString.copyFrom(put.value().duplicate()))
        .build();
  }

  static Command decode(long index, PutAccess log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.PutAccess(
        log.getReadVersion(), log.getName(), log.getValue().asReadOnlyByteBuffer());
  }

  static RemoveBrokerGroup encode(Command.RemoveBrokerGroup remove) {
    return RemoveBrokerGroup.newBuilder()
        .setBrokerGroup(remove.brokerGroup())
        .setCheckedVersion(remove.checkedVersion())
        .build();
  }

  static Command decode(long index, RemoveBrokerGroup log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.RemoveBrokerGroup(log.getBrokerGroup(), log.getCheckedVersion());
  }

  static EarlierQueuesConsumed encode(Command.EarlierQueuesConsumed consumed) {
    return EarlierQueuesConsumed.newBuilder()
        .setTopicId(consumed.at().topicId())
        .setConsumerGroupId(consumed.at().groupId())
        .setQueue(consumed.at().queue())
        .setGeneration(consumed.generation())
        .build();
  }

  static Command decode(long index, EarlierQueuesConsumed log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.EarlierQueuesConsumed(
        new Subscription(log.getTopicId(), log.getConsumerGroupId(), log.getQueue()),
        log.getGeneration());
  }

  static AwaitMessageGroups encode(Command.AwaitMessageGroups await) {
    return AwaitMessageGroups.newBuilder()
        .setTopicId(await.at().topicId())
        .setConsumerGroupId(await.at().groupId())
        .setQueue(await.at().queue())
        .setGeneration(await.generation())
        .addAllMessageGroupHashes(await.hashes())
        .build();
  }

  static Command decode(long index, AwaitMessageGroups log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.AwaitMessageGroups(
        new Subscription(log.getTopicId(), log.getConsumerGroupId(), log.getQueue()),
        log.getGeneration(),
        log.getMessageGroupHashesList());
  }

  static InheritSubscription encode(Command.InheritSubscription inherit) {
    return InheritSubscription.newBuilder()
        .setTopicId(inherit.topicId())
        .setConsumerGroup(inherit.consumerGroup())
        .setKindValue(inherit.kind().code())
        .setStartQueues(inherit.startQueues())
        .setStartMillis(inherit.startMillis())
        .build();
  }

  static Command decode(long index, InheritSubscription log) {
    CommandDecoder.refuseUnknownFields(index, log);
    try {
      return new Command.InheritSubscription(
          log.getTopicId(),
          log.getConsumerGroup(),
          ConsumptionKind.ofCode(log.getKindValue()),
          log.getStartQueues(),
          log.getStartMillis());
    } catch (IllegalArgumentException e) {
      throw CommandDecoder.unreadable(index, e.getMessage());
    }
  }

  static SubscriptionsInherited encode(Command.SubscriptionsInherited inherited) {
    return SubscriptionsInherited.newBuilder()
        .setTopicId(inherited.topicId())
        .setVersion(inherited.version())
        .build();
  }

  static Command decode(long index, SubscriptionsInherited log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.SubscriptionsInherited(log.getTopicId(), log.getVersion());
  }

  static StartSubscription encode(Command.StartSubscription start) {
    var log =
        StartSubscription.newBuilder()
            .setConsumerGroup(start.consumerGroup())
            .setTopic(start.topic())
            .setStartMillis(start.startMillis());
    start.youngMillis().ifPresent(log::setYoungMillis);
    return log.build();
  }

  static Command decode(long index, StartSubscription log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.StartSubscription(
        log.getConsumerGroup(),
        log.getTopic(),
        log.getStartMillis(),
        log.hasYoungMillis() ? OptionalLong.of(log.getYoungMillis()) : OptionalLong.empty());
  }

  static SubscriptionAnnounced encode(Command.SubscriptionAnnounced announced) {
    return SubscriptionAnnounced.newBuilder()
        .setTopicId(announced.topicId())
        .setConsumerGroupId(announced.groupId())
        .build();
  }

  static Command decode(long index, SubscriptionAnnounced log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.SubscriptionAnnounced(log.getTopicId(), log.getConsumerGroupId());
  }

  static EndSubscription encode(Command.EndSubscription end) {
    return EndSubscription.newBuilder()
        .setConsumerGroup(end.consumerGroup())
        .setTopic(end.topic())
        .build();
  }

  static Command decode(long index, EndSubscription log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.EndSubscription(log.getConsumerGroup(), log.getTopic());
  }

  /** Converts settings to the form of the log, in which brokers also send them. */
  public static io.keelmq.v1.log.DeadLetterSettings encode(DeadLetterSettings settings) {
    return io.keelmq.v1.log.DeadLetterSettings.newBuilder()
        .setTopic(settings.topic())
        .setRetentionMillis(settings.retentionMillis())
        .setFirstQueues(settings.firstQueues())
        .build();
  }

  static Command decode(long index, io.keelmq.v1.log.DeadLetterSettings log) {
    CommandDecoder.refuseUnknownFields(index, log);
    return new Command.PutDeadLetterSettings(decode(log));
  }

  public static DeadLetterSettings decode(io.keelmq.v1.log.DeadLetterSettings log) {
    return new DeadLetterSettings(log.getTopic(), log.getRetentionMillis(), log.getFirstQueues());
  }

  /** Converts message ids to the form of the log, in which brokers also send them. */
  public static AdoptMessageIds encode(Command.AdoptMessageIds adopt) {
    var log = AdoptMessageIds.newBuilder().setTopic(adopt.topic());
    for (Command.StoredId id : adopt.ids()) {
      log.addIds(
          StoredMessageId.newBuilder()
              .setClientId(id.clientId())
              .setMessageId(id.messageId())
              .setTimeMillis(id.timeMillis())
              .setQueue(id.queue())
              .setOffset(id.offset())
              .setHeldIndex(id.held().map(HeldId::logIndex).orElse(0L))
              .setHeldPosition(id.held().map(HeldId::position).orElse(0)));
    }
    return log.build();
  }

  static Command decode(long index, AdoptMessageIds log) {
    CommandDecoder.refuseUnknownFields(index, log);
    log.getIdsList().forEach(id -> CommandDecoder.refuseUnknownFields(index, id));
    return decode(log);
  }

  public static Command.AdoptMessageIds decode(AdoptMessageIds log) {
    return new Command.AdoptMessageIds(
        log.getTopic(),
        log.getIdsList().stream()
            .map(
                id ->
                    new Command.StoredId(
                        id.getClientId(),
                        id.getMessageId(),
                        id.getTimeMillis(),
                        id.getQueue(),
                        id.getOffset(),
                        id.getOffset() == Reply.Stored.HELD
                            ? Optional.of(new HeldId(id.getHeldIndex(), id.getHeldPosition()))
                            : Optional.empty()))
            .toList());
  }

  /** Converts to protobuf, which does not contain whose copy it is. */
  public static io.keelmq.v1.Spread spread(Spread spread) {
    Spread.Moves moves = spread.moves();
    var out =
        io.keelmq.v1.Spread.newBuilder()
            .setVersion(spread.version())
            .addAllGroups(spread.groups())
            .addAllHomes(spread.homes())
            .addAllHeads(spread.heads())
            .addAllFollows(moves.follows())
            .addAllTargets(moves.targets())
            .addAllStarts(moves.starts())
            .setWasWhole(moves.wasWhole());
    if (moves.opening() >= 0) {
      out.setOpening(moves.opening());
    }
    return out.build();
  }

  /**
   * Converts from protobuf.
   *
   * @param brokerGroup name of the broker group that gets the copy
   */
  public static Spread spread(io.keelmq.v1.Spread spread, String brokerGroup) {
    return spread(spread, spread.getGroupsList().indexOf(brokerGroup));
  }

  private static Spread spread(io.keelmq.v1.Spread spread, int self) {
    return new Spread(
        spread.getVersion(),
        spread.getGroupsList(),
        spread.getHomesList(),
        spread.getHeadsList(),
        self,
        new Spread.Moves(
            spread.getFollowsList(),
            spread.getTargetsList(),
            spread.hasOpening() ? spread.getOpening() : -1,
            spread.getWasWhole(),
            spread.getStartsList()));
  }
}
