package io.keelmq.client;

import io.keelmq.client.admin.SpreadQueries;
import io.keelmq.common.ResourceNames;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.Code;
import io.keelmq.v1.ImportRetriesRequest;
import io.keelmq.v1.Message;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Brings the progress of consumer groups from another system: offsets, retries and dead letters.
 * None of these calls decides the kind of a group. Its first consumer does, and gets all that was
 * imported. The groups and topics must exist.
 *
 * <p>Thread-safe. Calls block, fail as those of {@link Admin}, and are safe to repeat.
 */
public final class Imports {
  /** The brokers' limit. */
  private static final int RETRIES_PER_CALL = 100;

  /**
   * A message that a consumer group is to get again.
   *
   * @param failedAttempts its deliveries so far, from 1
   * @param due a time in the past means at once. A retry waits for at most 12 hours
   */
  public record Retry(long offset, int failedAttempts, Instant due) {}

  private final Admin admin;
  private final SpreadQueries spread;

  Imports(Admin admin, SpreadQueries spread) {
    this.admin = admin;
    this.spread = spread;
  }

  /**
   * Sets where a consumer group will begin in a topic, forward or back. In a queue that no call
   * names, it begins at the first message.
   *
   * @param offsets by queue, the offset of the next message to consume
   * @return false if the group has begun to consume the topic. The broker groups in which it has
   *     begun keep their offsets
   */
  public boolean setOffsets(String consumerGroup, String topic, Map<Integer, Long> offsets) {
    return spread.importOffsets(consumerGroup, topic, offsets);
  }

  /**
   * Delivers messages of a queue again, to this consumer group alone. A retry with the same offset
   * and attempts is ignored until ten minutes after the group has got the first one.
   *
   * @throws RequestRejected PRECONDITION_FAILED: the group has no offsets in the topic;
   *     OFFSET_OUT_OF_RANGE: a message is not retained. Some of the other retries may be stored
   */
  public void addRetries(String consumerGroup, String topic, int queue, List<Retry> retries) {
    for (int from = 0; from < retries.size(); from += RETRIES_PER_CALL) {
      var request =
          ImportRetriesRequest.newBuilder()
              .setConsumerGroup(consumerGroup)
              .setTopic(topic)
              .setQueue(queue);
      for (Retry retry : retries.subList(from, Math.min(retries.size(), from + RETRIES_PER_CALL))) {
        request
            .addRetriesBuilder()
            .setOffset(retry.offset())
            .setFailedAttempts(retry.failedAttempts())
            .setDueMillis(retry.due().toEpochMilli());
      }
      spread.changeQueue(topic, queue, AdminGrpc.getImportRetriesMethod(), request.build());
    }
  }

  /**
   * Stores a message in the dead letter topic of a consumer group, and creates that topic if it is
   * missing.
   *
   * @param message with its id
   * @param origin names this dead letter in the other system, in at most 200 bytes. A repeat is
   *     ignored for ten minutes
   */
  public void addDeadLetter(
      String consumerGroup,
      String originalTopic,
      int failedAttempts,
      Message message,
      String origin) {
    String topic = ResourceNames.DEAD_LETTERS + consumerGroup;
    Message letter =
        message.toBuilder()
            .putProperties(ReadMessage.TOPIC_OF_COPY, originalTopic)
            .setReconsumeTimes(failedAttempts)
            .build();
    try {
      send(topic, letter, origin);
    } catch (RequestRejected e) {
      if (e.code() != Code.TOPIC_NOT_FOUND) {
        throw e;
      }
      admin.createTopic(topic, 1);
      send(topic, letter, origin);
    }
  }

  private void send(String topic, Message letter, String origin) {
    spread
        .core()
        .calls()
        .join(
            admin.sendOnce("keelmq-import " + origin, topic, OptionalInt.empty(), letter),
            spread.timeout());
  }
}
