package io.keelmq.client.migrate.rocketmq;

import static io.keelmq.common.MessageLimits.AFTER_NAME;
import static io.keelmq.common.MessageLimits.AFTER_VALUE;

import io.keelmq.remoting.BrokerNames;
import io.keelmq.v1.Message;
import java.util.Map;
import java.util.TreeMap;

/** A consumer's reply as a request to a broker of RocketMQ. Stateless. */
final class Reply {
  private Reply() {}

  static Map<String, String> fields(Message reply, String cluster) {
    var properties = new TreeMap<>(reply.getPropertiesMap());
    properties.put("UNIQ_KEY", reply.getMessageId());
    properties.put("TAGS", reply.getTag());
    properties.put("KEYS", String.join(" ", reply.getKeysList()));
    properties.values().removeIf(String::isEmpty);
    var text = new StringBuilder();
    properties.forEach(
        (name, value) -> text.append(name).append(AFTER_NAME).append(value).append(AFTER_VALUE));
    return Map.of(
        "producerGroup",
        "keelmq-import",
        "topic",
        BrokerNames.replyTopic(cluster),
        "defaultTopic",
        BrokerNames.DEFAULT_TOPIC,
        "defaultTopicQueueNums",
        "1",
        "queueId",
        "0",
        "sysFlag",
        "0",
        "bornTimestamp",
        Long.toString(reply.getBornTimeMillis()),
        "flag",
        Integer.toString(reply.getFlag()),
        "reconsumeTimes",
        "0",
        "properties",
        text.toString());
  }
}
