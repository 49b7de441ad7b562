package io.keelmq.client.migrate.rocketmq;

import java.io.IOException;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * A message as RocketMQ stores it.
 *
 * @param id the producer's id, or without one the id that RocketMQ derives from the commit log
 * @param properties RocketMQ's own too
 */
public record StoredMessage(
    String topic,
    int queue,
    long offset,
    long commitLogOffset,
    String id,
    int flag,
    int systemFlags,
    long bornMillis,
    long storeMillis,
    int reconsumeTimes,
    Map<String, String> properties,
    Body body) {

  /** The names that RocketMQ reserves. An older installation's SDK does not know all of them. */
  private static final Set<String> RESERVED =
      Set.of(
          """
          1ST_POP_TIME ARRIVE_TIME BORN_TIMESTAMP BUYER_ID CLUSTER CONSUME_START_TIME
          CORRECTION_FLAG CORRELATION_ID DELAY DLQ_ORIGIN_MESSAGE_ID DLQ_ORIGIN_TOPIC DUP_INFO
          EXTEND_UNIQ_INFO INNER_MULTI_QUEUE_OFFSET INSTANCE_ID KEYS MAX_OFFSET MAX_RECONSUME_TIMES
          MIN_OFFSET MQ2_FLAG MSG_REGION MSG_TYPE ORIGIN_GROUP ORIGIN_MESSAGE_ID PGROUP POP_CK
          POP_CK_OFFSET PUSH_REPLY_TIME REAL_QID REAL_TOPIC RECONSUME_TIME REPLY_TO_CLIENT
          RETRY_TOPIC TAGS TIMER_DELAY_LEVEL TIMER_DELAY_MS TIMER_DELAY_SEC TIMER_DELIVER_MS
          TIMER_DEL_UNIQKEY TIMER_DEQUEUE_MS TIMER_ENQUEUE_MS TIMER_OUT_MS TIMER_ROLL_TIMES TRACE_ON
          TRANSFER_FLAG TRAN_MSG TRAN_PREPARED_QUEUE_OFFSET TTL UNIQ_KEY WAIT _SYS_MSG_PRIORITY_
          __BORNHOST __CRC32# __LITE_TOPIC __SHARDINGKEY
          """
              .strip()
              .split("\\s", -1));

  /** A body stays packed until it is needed, because it can be a thousand times larger unpacked. */
  @FunctionalInterface
  public interface Body {
    /**
     * @throws IOException if the message is damaged
     */
    byte[] unpack() throws IOException;
  }

  /** Stands for a record of which only the position is known. */
  static StoredMessage damaged(String topic, int queue, long offset) {
    Body none =
        () -> {
          throw new IOException("RocketMQ's SDK cannot decode it");
        };
    return new StoredMessage(topic, queue, offset, -1, "", 0, 0, 0, 0, 0, Map.of(), none);
  }

  public Map<String, String> userProperties() {
    var own = new TreeMap<>(properties);
    own.keySet().removeIf(RESERVED::contains);
    return own;
  }

  StoredMessage movedBy(long delta) {
    return new StoredMessage(
        topic,
        queue,
        offset + delta,
        commitLogOffset,
        id,
        flag,
        systemFlags,
        bornMillis,
        storeMillis,
        reconsumeTimes,
        properties,
        body);
  }
}
