package io.keelmq.client.migrate.plan;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.keelmq.client.migrate.rocketmq.Page;
import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.client.migrate.rocketmq.StoredMessage;
import io.keelmq.common.MessageLimits;
import io.keelmq.common.Sizes;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Examines the newest messages of each queue, because no setting shows what producers send. */
record MessageSamples(Rocketmq source, Draft draft) {
  static final String BODY_LIMIT =
      "a body has at most " + Sizes.exact(MessageLimits.MAX_BODY_BYTES) + " without compression";

  private static final int MESSAGES_OF_QUEUE = 32;

  void run(List<SourceBroker> brokers) throws IOException {
    for (SourceBroker broker : brokers) {
      for (var topic : broker.topics().entrySet()) {
        if (topic.getValue().isReadable() && !topic.getValue().isStatic()) {
          sample(broker.name(), topic.getKey(), topic.getValue().readQueues());
        }
      }
    }
  }

  private void sample(String broker, String topic, int queues) throws IOException {
    String subject = "topic " + topic;
    for (var queue :
        draft.examine(subject, () -> source.ranges(broker, topic)).orElse(Map.of()).entrySet()) {
      long end = queue.getValue().endOffset();
      long next = Math.max(queue.getValue().firstOffset(), end - MESSAGES_OF_QUEUE);
      while (next < end && queue.getKey() < queues) {
        long from = next;
        Optional<Page> page =
            draft.examine(
                subject,
                () ->
                    source.pull(
                        broker, topic, queue.getKey(), from, (int) (end - from), Duration.ZERO));
        if (page.isEmpty()) {
          return;
        }
        page.get().messages().forEach(message -> check(subject, message));
        next = Math.max(from + 1, page.get().nextOffset());
      }
    }
  }

  private void check(String subject, StoredMessage message) {
    Map<String, String> properties = message.properties();
    // RocketMQ keeps lite topics in light queues too.
    if (properties.containsKey("INNER_MULTI_DISPATCH") && !properties.containsKey("__LITE_TOPIC")) {
      draft.report(Difference.UNSUPPORTED, subject, "messages for light queues");
    }
    if (properties.containsKey("REPLY_TO_CLIENT")) {
      draft.report(Difference.REQUESTS, subject, "");
    }
    String messageGroup = properties.getOrDefault("__SHARDINGKEY", "");
    if (!messageGroup.isEmpty()) {
      draft.report(Difference.ORDERED, subject, "");
    }
    if (messageGroup.getBytes(UTF_8).length > MessageLimits.MAX_MESSAGE_GROUP_BYTES) {
      draft.report(
          Difference.LIMIT,
          subject,
          "a message group has at most " + MessageLimits.MAX_MESSAGE_GROUP_BYTES + " bytes");
    }
    if (messageGroup.chars().anyMatch(Character::isISOControl)) {
      draft.report(Difference.LIMIT, subject, "a message group has a control character");
    }
    try {
      if (message.body().unpack().length > MessageLimits.MAX_BODY_BYTES) {
        draft.report(Difference.LIMIT, subject, BODY_LIMIT);
      }
    } catch (IOException e) {
      draft.report(Difference.UNREADABLE, subject, "a message is damaged: " + e.getMessage());
    }
  }
}
