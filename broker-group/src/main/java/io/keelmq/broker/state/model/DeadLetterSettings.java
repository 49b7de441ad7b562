package io.keelmq.broker.state.model;

import io.keelmq.v1.log.PutDeadLetterSettings;

/**
 * The settings of a dead letter topic that hold in all broker groups. Immutable.
 *
 * @param retentionMillis 0: for ever
 * @param firstQueues the topic's queues in the first broker group, from 1
 */
public record DeadLetterSettings(String topic, long retentionMillis, int firstQueues) {
  public static DeadLetterSettings defaults(String topic) {
    return new DeadLetterSettings(topic, 0, 1);
  }

  /** The number of a broker group's only queue, after those of the first group. */
  public int queueOf(int brokerGroup) {
    return brokerGroup == 0 ? 0 : firstQueues - 1 + brokerGroup;
  }

  public static DeadLetterSettings of(PutDeadLetterSettings put) {
    return new DeadLetterSettings(put.getTopic(), put.getRetentionMillis(), put.getFirstQueues());
  }

  public PutDeadLetterSettings toProto() {
    return PutDeadLetterSettings.newBuilder()
        .setTopic(topic)
        .setRetentionMillis(retentionMillis)
        .setFirstQueues(firstQueues)
        .build();
  }
}
