package io.keelmq.broker.operate.remoting;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.common.LiteWords;
import io.keelmq.common.Quantities;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import io.keelmq.route.QueueChains;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

/**
 * A topic's settings in RocketMQ's terms. Immutable.
 *
 * @param type empty if the tool names none
 * @param liteExpiryMillis empty if the tool names none; 0: never
 */
record TopicConfig(
    int readQueues, int writeQueues, Optional<TopicType> type, OptionalLong liteExpiryMillis) {
  private static final int READ_AND_WRITE = 6;
  private static final String TYPE = "message.type";
  private static final String LITE_EXPIRY = "lite.topic.expiration";
  private static final String COMPACTION = "+cleanup.policy=COMPACTION";

  /** Attributes that every topic has. */
  private static final Set<String> DEFAULTS =
      Set.of("+cleanup.policy=DELETE", "+queue.type=SimpleCQ");

  /**
   * @throws RemotingException for a setting that a topic of KeelMQ cannot have
   */
  static TopicConfig of(Request request) {
    int permission = request.smallNumber("perm", READ_AND_WRITE);
    if ((permission & READ_AND_WRITE) != READ_AND_WRITE) {
      throw ToolCluster.refusal(
          "perm %d: expected 6, because every topic can be read and written. Limit its users with keelmq acl"
              .formatted(permission));
    }
    int writeQueues = request.smallNumber("writeQueueNums");
    if (writeQueues < 1 || writeQueues > Limits.MAX_QUEUES) {
      throw ToolCluster.refusal(
          "%d write queues: expected 1 to %d".formatted(writeQueues, Limits.MAX_QUEUES));
    }
    Optional<TopicType> type = Optional.empty();
    OptionalLong liteExpiryMillis = OptionalLong.empty();
    for (String attribute : request.find("attributes").orElse("").split(",", -1)) {
      if (attribute.strip().equals(COMPACTION)) {
        throw ToolCluster.refusal(
            "compaction is not supported: a topic deletes messages only by age or size");
      }
      if (attribute.strip().equals("-" + LITE_EXPIRY)) {
        liteExpiryMillis = OptionalLong.of(0);
      } else if (attribute.strip().startsWith("+" + LITE_EXPIRY + "=")) {
        liteExpiryMillis = OptionalLong.of(expiryMillis(attribute.strip().split("=", 2)[1]));
      } else if (!attribute.isBlank() && !DEFAULTS.contains(attribute.strip())) {
        type = type(attribute.strip());
      }
    }
    return new TopicConfig(
        request.smallNumber("readQueueNums"), writeQueues, type, liteExpiryMillis);
  }

  static TopicConfig of(Topic topic) {
    return new TopicConfig(
        QueueChains.of(topic).size(),
        TopicLayout.openQueues(topic),
        Optional.of(topic.getType()),
        topic.getType() == TopicType.LITE
            ? OptionalLong.of(topic.getLiteExpiryMillis())
            : OptionalLong.empty());
  }

  /** RocketMQ lets Remoting clients send any message to a normal topic, and programs rely on it. */
  Topic newTopic(String name) {
    checkReadQueues(0);
    return Topic.newBuilder()
        .setTopic(name)
        .setType(type.filter(named -> named != TopicType.NORMAL).orElse(TopicType.MIXED))
        .setQueues(writeQueues)
        .setLiteExpiryMillis(liteExpiryMillis.orElse(0))
        .build();
  }

  /**
   * Whether a topic needs more queues to have these settings.
   *
   * @throws RemotingException if it cannot get them
   */
  boolean grows(Topic topic) {
    TopicType present = topic.getType();
    if (type.isPresent()
        && type.get() != present
        && !mixes(topic)
        && !(type.get() == TopicType.NORMAL && present == TopicType.MIXED)) {
      throw ToolCluster.refusal(
          "topic %s has the type %s, which cannot change to %s: create another topic"
              .formatted(topic.getTopic(), present, type.get()));
    }
    int open = TopicLayout.openQueues(topic);
    if (writeQueues < open) {
      throw ToolCluster.refusal(
          "topic %s has %d queues and cannot shrink to %d: queues can be added, not taken away"
              .formatted(topic.getTopic(), open, writeQueues));
    }
    checkReadQueues(QueueChains.of(topic).size() - open);
    return queuesOf(topic) > open;
  }

  /** A parent of lite topics has one queue, whatever the tool asks for. */
  int queuesOf(Topic topic) {
    return topic.getType() == TopicType.LITE ? 1 : writeQueues;
  }

  boolean changesLiteExpiry(Topic topic) {
    return liteExpiryMillis.orElse(topic.getLiteExpiryMillis()) != topic.getLiteExpiryMillis();
  }

  /** Whether a topic is to become one of type MIXED. */
  boolean mixes(Topic topic) {
    return type.equals(Optional.of(TopicType.MIXED)) && topic.getType() != TopicType.MIXED;
  }

  RemotingJson json(String name) {
    var attributes = new TreeMap<String, String>();
    type.ifPresent(known -> attributes.put(TYPE, known.name()));
    if (liteExpiryMillis.orElse(0) > 0) {
      attributes.put(
          LITE_EXPIRY,
          Long.toString(
              Math.max(1, TimeUnit.MILLISECONDS.toMinutes(liteExpiryMillis.getAsLong()))));
    }

    return new RemotingJson()
        .put("topicName", name)
        .put("readQueueNums", readQueues)
        .put("writeQueueNums", writeQueues)
        .put("perm", READ_AND_WRITE)
        .put("topicFilterType", "SINGLE_TAG")
        .put("topicSysFlag", 0)
        .put("order", false)
        .put("attributes", attributes);
  }

  /** Routes count the queues that a move has closed as read queues, and tools send that back. */
  private void checkReadQueues(int closed) {
    if (readQueues != writeQueues && readQueues != writeQueues + closed) {
      throw ToolCluster.refusal(
          "%d read queues and %d write queues: expected the same number"
              .formatted(readQueues, writeQueues));
    }
  }

  private static long expiryMillis(String minutes) {
    try {
      return minutes.equals("-1")
          ? 0
          : TimeUnit.MINUTES.toMillis(
              Quantities.count(minutes, 0, LiteWords.MAX_EXPIRY.toMinutes()));
    } catch (Quantities.Refused e) {
      throw ToolCluster.refusal(LITE_EXPIRY + " " + e.getMessage() + ", or -1 for never");
    }
  }

  private static Optional<TopicType> type(String attribute) {
    String prefix = "+" + TYPE + "=";
    String name = attribute.startsWith(prefix) ? attribute.substring(prefix.length()) : "";
    return switch (name) {
      case "UNSPECIFIED" -> Optional.empty();
      case "NORMAL", "FIFO", "DELAY", "TRANSACTION", "PRIORITY", "LITE", "MIXED" ->
          Optional.of(TopicType.valueOf(name));
      default ->
          throw ToolCluster.refusal(
              "attribute %.100s: expected %sNORMAL, FIFO, DELAY, TRANSACTION, PRIORITY, LITE or MIXED. Set a retention with keelmq topic alter"
                  .formatted(attribute, prefix));
    };
  }
}
