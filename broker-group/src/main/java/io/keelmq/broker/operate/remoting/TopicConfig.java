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
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;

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
  private static final String CLEANUP = "cleanup.policy";

  /** The values of the attributes that tune RocketMQ's store, and change nothing for clients. */
  private static final Map<String, Pattern> WITHOUT_EFFECT =
      Map.of(
          CLEANUP,
          Pattern.compile("DELETE"),
          "queue.type",
          Pattern.compile("SimpleCQ|BatchCQ"),
          "reserve.time",
          Pattern.compile("-1|\\d{1,19}"));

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
    for (Map.Entry<String, Optional<String>> attribute : attributes(request).entrySet()) {
      Optional<String> value = attribute.getValue();
      switch (attribute.getKey()) {
        case TYPE -> type = value.flatMap(TopicConfig::type);
        case LITE_EXPIRY ->
            liteExpiryMillis = OptionalLong.of(value.map(TopicConfig::expiryMillis).orElse(0L));
        default -> checkWithoutEffect(attribute.getKey(), value);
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

  /**
   * {@code +name=value} sets an attribute, and {@code -name} removes it. A program that sends back
   * the settings that it has read leaves out the sign.
   */
  private static Map<String, Optional<String>> attributes(Request request) {
    var attributes = new TreeMap<String, Optional<String>>();
    for (String attribute : request.find("attributes").orElse("").split(",", -1)) {
      String[] sides = attribute.strip().split("=", 2);
      if (!attribute.isBlank()) {
        attributes.put(
            sides[0].replaceFirst("^[+-]", ""),
            sides[0].startsWith("-")
                ? Optional.empty()
                : Optional.of(sides.length == 2 ? sides[1] : ""));
      }
    }
    return attributes;
  }

  private static void checkWithoutEffect(String name, Optional<String> value) {
    if (name.equals(CLEANUP) && value.equals(Optional.of("COMPACTION"))) {
      throw ToolCluster.refusal(
          "compaction is not supported: a topic deletes messages only by age or size");
    }
    Pattern expected = WITHOUT_EFFECT.get(name);
    if (expected == null) {
      throw ToolCluster.refusal(
          "attribute %.100s: expected %s, %s or one of %s"
              .formatted(name, TYPE, LITE_EXPIRY, new TreeSet<>(WITHOUT_EFFECT.keySet())));
    }
    if (value.isPresent() && !expected.matcher(value.get()).matches()) {
      throw ToolCluster.refusal("%s=%.100s: expected %s".formatted(name, value.get(), expected));
    }
  }

  private static Optional<TopicType> type(String name) {
    return switch (name) {
      case "UNSPECIFIED" -> Optional.empty();
      case "NORMAL", "FIFO", "DELAY", "TRANSACTION", "PRIORITY", "LITE", "MIXED" ->
          Optional.of(TopicType.valueOf(name));
      default ->
          throw ToolCluster.refusal(
              "%s=%.100s: expected NORMAL, FIFO, DELAY, TRANSACTION, PRIORITY, LITE or MIXED"
                  .formatted(TYPE, name));
    };
  }
}
