package io.keelmq.client.migrate.pending;

import io.keelmq.client.migrate.copy.Handover;
import io.keelmq.client.migrate.rocketmq.Page;
import io.keelmq.client.migrate.rocketmq.Rocketmq;
import io.keelmq.client.migrate.rocketmq.Rocketmq.Range;
import io.keelmq.client.migrate.rocketmq.StoredMessage;
import io.keelmq.client.migrate.rocketmq.TopicConfig;
import io.keelmq.client.migrate.source.Omission;
import io.keelmq.client.migrate.source.Omission.Kind;
import io.keelmq.client.migrate.source.SourceCursor;
import io.keelmq.client.migrate.source.SourceQueue;
import io.keelmq.client.migrate.source.Survey;
import io.keelmq.common.ResourceNames;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;

/** Counts the messages of one broker of RocketMQ that an import does not copy. For one thread. */
public final class RocketmqBacklog {
  /** The names of the topics with the expired deliveries of POP begin with this. */
  public static final String DELIVERIES = "rmq_sys_REVIVE_LOG_";

  /** With these settings a broker keeps such messages in RocksDB, and no call counts them. */
  private static final Map<Kind, List<String>> HIDING_SETTINGS =
      Map.of(
          Kind.TIMERS, List.of("popConsumerKVServiceEnable", "timerRocksDBEnable"),
          Kind.TRANSACTIONS, List.of("transRocksDBEnable"));

  private static final String CLOSED =
      "their queues are closed for reading: check perm and readQueueNums";

  private final Rocketmq source;
  private final Survey survey;
  private final String broker;
  private final List<Omission> found = new ArrayList<>();

  public RocketmqBacklog(Rocketmq source, Survey survey, String broker) {
    this.source = source;
    this.survey = survey;
    this.broker = broker;
  }

  static boolean isDelivery(StoredMessage message) {
    return "ck".equals(message.properties().get("TAGS"));
  }

  /** The delayed messages and timers that wait, except those that are handed over. */
  public long waiting(Handover handover) throws IOException {
    long waiting = 0;
    if (handover.timerMillis() == 0) {
      Map<String, String> figures = source.figures(broker);
      waiting += Long.parseLong(figures.getOrDefault("timerCongestNum", "0"));
      waiting += Long.parseLong(figures.getOrDefault("timerOffsetBehind", "0"));
    }
    // The figures of version 4 lack a level that has never released a message.
    Map<Integer, Long> released = source.delayOffsets(broker);
    int levels = DelayedMessages.levelMillis(source.settings(broker)).size();
    for (int queue = handover.levelOffsets().size(); queue < levels; queue++) {
      long next =
          Math.max(
              released.getOrDefault(queue + 1, 0L),
              source.firstOffset(broker, DelayedMessages.LEVELS, queue));
      waiting += Math.max(0, source.endOffset(broker, DelayedMessages.LEVELS, queue) - next);
    }
    return waiting;
  }

  public List<Omission> found() {
    return found;
  }

  public void countTransactions() throws IOException {
    requireVisible(Kind.TRANSACTIONS);
    var halves = new SourceQueue("RMQ_SYS_TRANS_HALF_TOPIC", broker, 0);
    var range =
        new Range(
            source.firstOffset(broker, halves.topic(), 0),
            source.endOffset(broker, halves.topic(), 0),
            0);
    add(
        Kind.TRANSACTIONS,
        lag("CID_RMQ_SYS_TRANS", halves, range),
        "all topics",
        "half messages that may be undecided: wait for the broker's next transaction check");
  }

  /**
   * A POP consumer's offset passes a message when it is delivered. Until its invisible time ends,
   * only a timer remembers the delivery.
   *
   * @param waiting the timers and delayed messages that are not due
   */
  public void countTimers(long waiting) throws IOException {
    requireVisible(Kind.TIMERS);
    long timers = waiting;
    for (String topic : survey.topicsOf(broker).keySet()) {
      if (topic.startsWith(DELIVERIES)) {
        timers += dueDeliveries(topic);
      }
    }
    add(
        Kind.TIMERS,
        timers,
        "all topics",
        "delayed messages, retries that are not due, or deliveries that may be in flight: wait until they are due");
  }

  /**
   * @param kind retries or dead letters
   * @param finishing true: only those in closed queues, because the others are copied
   */
  public void countFailures(Kind kind, boolean finishing) throws IOException {
    var counted = new HashSet<String>();
    for (FailureTopic failures : FailureTopic.of(survey, survey.topics().keySet())) {
      if (failures.hasDeadLetters() == (kind == Kind.DEAD_LETTERS)
          && counted.add(failures.name())) {
        long messages = 0;
        for (var queue : survey.measure(broker, failures.name()).entrySet()) {
          if (!finishing || !survey.isReadable(queue.getKey())) {
            messages += lag(failures.group(), queue.getKey(), queue.getValue());
          }
        }
        add(
            kind,
            messages,
            "topic " + failures.name(),
            finishing ? CLOSED : "--finish copies them");
      }
    }
  }

  /**
   * Those of groups that consume none of the topics.
   *
   * @param kind retries or dead letters
   */
  public void countOtherFailures(Kind kind) throws IOException {
    String prefix = kind == Kind.RETRIES ? ResourceNames.RETRIES : ResourceNames.DEAD_LETTERS;
    var others = new TreeSet<>(survey.topicsOf(broker).keySet());
    others.removeIf(topic -> !topic.startsWith(prefix));
    FailureTopic.of(survey, survey.topics().keySet())
        .forEach(copied -> others.remove(copied.name()));
    for (String topic : others) {
      String group = topic.substring(prefix.length());
      // RocketMQ delivers no retry to a deleted group either.
      if (kind == Kind.DEAD_LETTERS || survey.groups().containsKey(group)) {
        add(
            kind,
            lag(group, topic),
            "topic " + topic,
            "their group consumes no topic: export them in RocketMQ, then skip them");
      }
    }
  }

  public void countClosedQueues() throws IOException {
    for (String topic : survey.topics().keySet()) {
      long closed = 0;
      for (var queue : survey.measure(broker, topic).entrySet()) {
        closed +=
            survey.isReadable(queue.getKey())
                ? 0
                : queue.getValue().endOffset() - queue.getValue().firstOffset();
      }
      add(
          Kind.UNREADABLE,
          closed,
          "topic " + topic,
          Optional.ofNullable(survey.topicsOf(broker).get(topic))
              .flatMap(TopicConfig::unsupportedKind)
              .map(kind -> kind + " cannot be copied: consume them in RocketMQ")
              .orElse(CLOSED));
    }
  }

  /** Counts what applications have left in the topics that RocketMQ has created for itself. */
  public void countReservedTopics() throws IOException {
    for (String topic : survey.topicsOf(broker).keySet()) {
      if (source.isBuiltIn(topic)) {
        add(
            Kind.RESERVED,
            survey.measure(broker, topic).values().stream()
                .mapToLong(range -> range.endOffset() - range.firstOffset())
                .sum(),
            "topic " + topic,
            "the topic has a name of RocketMQ's own: name it in --topics to copy it");
      } else if (source.isSystemTopic(topic) && !topic.startsWith(ResourceNames.RETRIES)) {
        for (String group : survey.groupsOf(topic)) {
          add(
              Kind.RESERVED,
              lag(group, topic),
              "topic " + topic,
              "group %s reads this topic of RocketMQ, and gets no offsets in it here: let it catch up there"
                  .formatted(group));
        }
      }
    }
  }

  private void requireVisible(Kind kind) throws IOException {
    Map<String, String> settings = source.settings(broker);
    for (String setting : HIDING_SETTINGS.get(kind)) {
      if ("true".equals(settings.get(setting))) {
        throw new IOException("broker %s has %s=true".formatted(broker, setting));
      }
    }
  }

  /** Counts up to a page for each queue of expired deliveries that the broker has not examined. */
  private long dueDeliveries(String topic) throws IOException {
    long due = 0;
    for (var measured : survey.measure(broker, topic).entrySet()) {
      int queue = measured.getKey().number();
      // This offset is that of the last examined delivery. Acknowledgements may follow it for ever.
      long examined = source.offset(broker, "CID_RMQ_SYS_REVIVE_GROUP", topic, queue).orElse(-1);
      long next = Math.max(examined + 1, measured.getValue().firstOffset());
      long inPage = 0;
      while (inPage == 0 && next < measured.getValue().endOffset()) {
        Page page =
            source.pull(broker, topic, queue, next, SourceCursor.PAGE_MESSAGES, Duration.ZERO);
        inPage = page.messages().stream().filter(RocketmqBacklog::isDelivery).count();
        next = Math.max(next + 1, page.nextOffset());
      }
      due += inPage;
    }
    return due;
  }

  private long lag(String group, String topic) throws IOException {
    return survey.measure(broker, topic).entrySet().stream()
        .mapToLong(queue -> lag(group, queue.getKey(), queue.getValue()))
        .sum();
  }

  private long lag(String group, SourceQueue queue, Range range) {
    return Math.max(
        0, range.endOffset() - Math.max(range.firstOffset(), survey.committed(group, queue)));
  }

  private void add(Kind kind, long messages, String what, String reason) {
    if (messages > 0) {
      found.add(new Omission(kind, messages, what + " on " + broker, reason));
    }
  }
}
