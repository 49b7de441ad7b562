package io.keelmq.broker.state.codec;

import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Growth;
import io.keelmq.v1.TopicGrowth;
import io.keelmq.v1.log.LocateSend;
import java.util.List;
import java.util.OptionalInt;

/** Converts the values by which broker groups find each other's copies of a send. Stateless. */
public final class DeduplicationCodec {

  private DeduplicationCodec() {}

  public static LocateSend encode(Command.LocateSend locate) {
    var log =
        LocateSend.newBuilder()
            .setTopic(locate.topic())
            .setQueue(locate.queue())
            .setHeads(locate.heads())
            .setClientId(locate.clientId())
            .setMessageId(locate.messageId());
    locate.position().ifPresent(log::setPosition);
    return log.build();
  }

  public static List<TopicGrowth> encode(List<Growth> growths) {
    return growths.stream()
        .map(
            growth ->
                TopicGrowth.newBuilder()
                    .setHeadsBefore(growth.headsBefore())
                    .setTimeMillis(growth.timeMillis())
                    .build())
        .toList();
  }

  public static Command.LocateSend decode(LocateSend log) {
    return new Command.LocateSend(
        log.getTopic(),
        log.getQueue(),
        log.getHeads(),
        log.getClientId(),
        log.getMessageId(),
        log.hasPosition() ? OptionalInt.of(log.getPosition()) : OptionalInt.empty());
  }

  public static List<Growth> decode(List<TopicGrowth> growths) {
    return growths.stream()
        .map(growth -> new Growth(growth.getHeadsBefore(), growth.getTimeMillis()))
        .toList();
  }
}
