package io.keelmq.client.migrate;

import static io.keelmq.client.migrate.RocketmqSource.TIMEOUT_MILLIS;

import io.keelmq.client.migrate.Omission.Kind;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.consumer.PullStatus;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.common.MixAll;
import org.apache.rocketmq.common.PopAckConstants;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.constant.PermName;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.topic.TopicValidator;
import org.apache.rocketmq.remoting.protocol.admin.OffsetWrapper;
import org.apache.rocketmq.remoting.protocol.admin.TopicOffset;

/**
 * Counts the messages that one broker of RocketMQ keeps where an import cannot read them. For one
 * thread. {@link RocketmqLibrary} loads this class.
 */
// For the pull consumer; see RocketmqSource.
@SuppressWarnings("deprecation")
final class RocketmqBacklog {
  /** With these settings a broker keeps such messages in RocksDB, and no call counts them. */
  private static final Map<Kind, List<String>> HIDING_SETTINGS =
      Map.of(
          Kind.TIMERS, List.of("popConsumerKVServiceEnable", "timerRocksDBEnable"),
          Kind.TRANSACTIONS, List.of("transRocksDBEnable"));

  private static final int PAGE_MESSAGES = 32;

  private final MQClientAPIImpl api;
  private final DefaultMQPullConsumer reader;
  private final String broker;
  private final String address;
  private final List<Omission> found = new ArrayList<>();
  private Map<String, TopicConfig> configs = Map.of();

  RocketmqBacklog(
      MQClientAPIImpl api, DefaultMQPullConsumer reader, String broker, String address) {
    this.api = api;
    this.reader = reader;
    this.broker = broker;
    this.address = address;
  }

  /**
   * @param consumers the consumer groups of each topic that is imported
   */
  List<Omission> count(Kind kind, Map<String, Set<String>> consumers) throws Exception {
    for (String setting : HIDING_SETTINGS.getOrDefault(kind, List.of())) {
      if ("true".equals(api.getBrokerConfig(address, TIMEOUT_MILLIS).getProperty(setting))) {
        throw new IOException("broker %s has %s=true".formatted(broker, setting));
      }
    }
    configs = api.getAllTopicConfig(address, TIMEOUT_MILLIS).getTopicConfigTable();
    switch (kind) {
      case TRANSACTIONS -> countTransactions();
      case TIMERS -> countTimers();
      case RETRIES -> countRetries(consumers);
      case DEAD_LETTERS -> countDeadLetters(consumers.values());
      case UNREADABLE -> countClosedQueues(consumers.keySet());
      case REFUSED, DELETED, NEW -> {
        // These are found while a queue is copied.
      }
    }
    return found;
  }

  private void countTransactions() throws Exception {
    add(
        Kind.TRANSACTIONS,
        lag(MixAll.CID_SYS_RMQ_TRANS, TopicValidator.RMQ_SYS_TRANS_HALF_TOPIC),
        "all topics",
        "half messages that may be undecided: wait for the broker's next transaction check");
  }

  /**
   * A POP consumer's offset passes a message when it is delivered. Until its invisible time ends,
   * only a timer remembers the delivery, and the broker does not say whose timers it has.
   */
  private void countTimers() throws Exception {
    long timers = 0;
    for (var figure : api.getBrokerRuntimeInfo(address, TIMEOUT_MILLIS).getTable().entrySet()) {
      String name = figure.getKey();
      if (name.equals("timerCongestNum") || name.equals("timerOffsetBehind")) {
        timers += Long.parseLong(figure.getValue());
      } else if (name.startsWith("scheduleMessageOffset_")) {
        String[] deliveredAndEnd = figure.getValue().split(",", -1);
        timers += Long.parseLong(deliveredAndEnd[1]) - Long.parseLong(deliveredAndEnd[0]);
      }
    }
    for (String topic : configs.keySet()) {
      if (topic.startsWith(PopAckConstants.REVIVE_TOPIC)) {
        timers += dueDeliveries(topic);
      }
    }
    add(
        Kind.TIMERS,
        timers,
        "all topics",
        "delayed messages, retries that are not due, or deliveries that may be in flight: wait until they are due");
  }

  /** Counts up to a page for each queue of expired deliveries that the broker has not examined. */
  private long dueDeliveries(String reviveTopic) throws Exception {
    long due = 0;
    for (var queue : progress(PopAckConstants.REVIVE_GROUP, reviveTopic).entrySet()) {
      // This offset is that of the last examined delivery. Acknowledgements may follow it for ever.
      long next = queue.getValue().getConsumerOffset() + 1;
      if (next < queue.getValue().getBrokerOffset()) {
        PullResult pulled =
            reader.pull(
                queue.getKey(), PopAckConstants.CK_TAG, next, PAGE_MESSAGES, TIMEOUT_MILLIS);
        due += pulled.getPullStatus() == PullStatus.FOUND ? pulled.getMsgFoundList().size() : 0;
      }
    }
    return due;
  }

  /** A push consumer has one retry topic. A POP consumer has one for each topic, in two forms. */
  private void countRetries(Map<String, Set<String>> consumers) throws Exception {
    var groupsByRetryTopic = new TreeMap<String, String>();
    consumers.forEach(
        (topic, groups) -> {
          for (String group : groups) {
            for (String suffix : List.of("", "_" + topic, "+" + topic)) {
              groupsByRetryTopic.put(MixAll.getRetryTopic(group) + suffix, group);
            }
          }
        });
    for (var retries : groupsByRetryTopic.entrySet()) {
      add(
          Kind.RETRIES,
          lag(retries.getValue(), retries.getKey()),
          "topic " + retries.getKey(),
          "let group " + retries.getValue() + " consume them in RocketMQ");
    }
  }

  private void countDeadLetters(Collection<Set<String>> consumers) throws Exception {
    var topics = new TreeSet<String>();
    consumers.forEach(groups -> groups.forEach(group -> topics.add(MixAll.getDLQTopic(group))));
    for (String topic : topics) {
      add(
          Kind.DEAD_LETTERS,
          ranges(topic).values().stream().mapToLong(RocketmqBacklog::size).sum(),
          "topic " + topic,
          "they stay in RocketMQ");
    }
  }

  /** The route of a topic lacks the queues that consumers may not read. */
  private void countClosedQueues(Set<String> topics) throws Exception {
    int brokerPermission = brokerPermission();
    for (String topic : topics) {
      TopicConfig config = configs.get(topic);
      if (config == null) {
        continue;
      }
      int readable =
          PermName.isReadable(config.getPerm() & brokerPermission) ? config.getReadQueueNums() : 0;
      long closed = 0;
      for (var queue : ranges(topic).entrySet()) {
        closed += queue.getKey().getQueueId() < readable ? 0 : size(queue.getValue());
      }
      add(
          Kind.UNREADABLE,
          closed,
          "topic " + topic,
          "their queues are closed for reading: check perm and readQueueNums");
    }
  }

  /** A broker can refuse to show its settings. The permission of each topic then decides alone. */
  private int brokerPermission() throws Exception {
    try {
      String permission =
          api.getBrokerConfig(address, TIMEOUT_MILLIS).getProperty("brokerPermission");
      return permission == null ? PermName.PERM_READ : Integer.parseInt(permission);
    } catch (MQBrokerException e) {
      return PermName.PERM_READ;
    }
  }

  private long lag(String group, String topic) throws Exception {
    Map<MessageQueue, TopicOffset> ranges = ranges(topic);
    long lag = 0;
    for (var queue : progress(group, topic).entrySet()) {
      TopicOffset range = ranges.get(queue.getKey());
      long next =
          Math.max(queue.getValue().getConsumerOffset(), range == null ? 0 : range.getMinOffset());
      lag += Math.max(0, queue.getValue().getBrokerOffset() - next);
    }
    return lag;
  }

  private Map<MessageQueue, OffsetWrapper> progress(String group, String topic) throws Exception {
    return configs.containsKey(topic)
        ? api.getConsumeStats(address, group, topic, TIMEOUT_MILLIS).getOffsetTable()
        : Map.of();
  }

  private Map<MessageQueue, TopicOffset> ranges(String topic) throws Exception {
    return configs.containsKey(topic)
        ? api.getTopicStatsInfo(address, topic, TIMEOUT_MILLIS).getOffsetTable()
        : Map.of();
  }

  private static long size(TopicOffset range) {
    return range.getMaxOffset() - range.getMinOffset();
  }

  private void add(Kind kind, long messages, String what, String reason) {
    if (messages > 0) {
      found.add(new Omission(kind, messages, what + " on " + broker, reason));
    }
  }
}
