package io.keelmq.client.cli.base;

import io.keelmq.client.KeelException;
import io.keelmq.client.StartAt;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.PreviewTopicChangeRequest;
import io.keelmq.v1.QueueProgress;
import io.keelmq.v1.ReadFrom;
import io.keelmq.v1.SeekEffect;
import io.keelmq.v1.SeekOffsetsRequest;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicDescription;
import io.keelmq.v1.TopicLoss;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Says how many messages a command would delete, skip or repeat, as the brokers count them. Each
 * text completes "this ...", and is absent if no message is affected.
 *
 * <p>A count that fails does not fail the command: the user may have the right to change a topic
 * and not to read it.
 */
public record Previews(Session cluster) {

  private static final int MAX_NAMED_GROUPS = 5;

  /** The command itself reports these. */
  private static final Set<Code> NOT_FOUND =
      Set.of(Code.TOPIC_NOT_FOUND, Code.CONSUMER_GROUP_NOT_FOUND, Code.QUEUE_NOT_FOUND);

  public Optional<String> ofDeletion(String topic) {
    var change = PreviewTopicChangeRequest.newBuilder().setTopic(topic).setDelete(true).build();
    return counted("deletes all messages of topic " + topic, () -> loss(change));
  }

  public Optional<String> ofRetention(PreviewTopicChangeRequest change) {
    if (change.getRetentionMillis() == 0 && change.getRetentionBytes() == 0) {
      return Optional.empty();
    }
    return counted(
        "deletes the messages of topic " + change.getTopic() + " that exceed the new retention",
        () -> isLower(change) ? loss(change) : Optional.empty());
  }

  /**
   * @param queues empty: all
   * @param targets gets the counted offsets by queue, if {@code to} may mean later ones by the time
   *     that the user has answered
   */
  public Optional<String> ofReset(
      String group,
      String topic,
      List<Integer> queues,
      StartAt to,
      Consumer<Map<Integer, StartAt>> targets) {
    return counted(
        "can skip or repeat messages of topic %s for consumer group %s".formatted(topic, group),
        () -> {
          SeekEffect effect = seek(group, topic, queues, to);
          boolean isWhole = effect.getUnreachableGroupsCount() == 0;
          ReadFrom from = ((StartAt.Fixed) to).from();
          if (isWhole && (from.hasLatest() || from.hasTimeMillis())) {
            var offsets = new TreeMap<Integer, StartAt>();
            effect.getOffsetsMap().forEach((queue, at) -> offsets.put(queue, StartAt.offset(at)));
            targets.accept(offsets);
          }
          if (isWhole && effect.getRepeatedMessages() + effect.getSkippedMessages() == 0) {
            return Optional.empty();
          }
          return Optional.of(
              "repeats %s and skips %s of topic %s for consumer group %s%s"
                  .formatted(
                      messages(effect.getRepeatedMessages()),
                      messages(effect.getSkippedMessages()),
                      topic,
                      group,
                      without(effect.getUnreachableGroupsList())));
        });
  }

  /** The next consumer with that name creates the group again, with default settings. */
  public Optional<String> ofForgetting(
      ConsumerGroupDescription description, Optional<String> onlyTopic) {
    String group = description.getConsumerGroup().getConsumerGroup();
    Map<String, Long> lags =
        Stream.concat(description.getQueuesList().stream(), description.getImportedList().stream())
            .filter(queue -> onlyTopic.map(queue.getTopic()::equals).orElse(true))
            .collect(
                Collectors.groupingBy(
                    QueueProgress::getTopic, Collectors.summingLong(QueueProgress::getLag)));
    if (lags.isEmpty() && description.getUnreachableGroupsCount() == 0) {
      return Optional.empty();
    }
    String forgets =
        "deletes the offsets of consumer group %s in %s, with a lag of %s%s"
            .formatted(
                group,
                lags.size() == 1
                    ? "topic " + lags.keySet().iterator().next()
                    : lags.size() + " topics",
                messages(lags.values().stream().mapToLong(Long::longValue).sum()),
                without(description.getUnreachableGroupsList()));
    if (description.getUnreachableGroupsCount() > 0) {
      return Optional.of(forgets);
    }
    return counted(
        forgets,
        () -> {
          long consumed =
              lags.keySet().stream()
                  .map(topic -> seek(group, topic, List.of(), StartAt.earliest()))
                  .mapToLong(SeekEffect::getRepeatedMessages)
                  .sum();
          return Optional.of(
              "%s; a consumer that returns can get %s again"
                  .formatted(forgets, messages(consumed)));
        });
  }

  /** A group that is removed by force is often down, so this does not wait for it. */
  public Optional<String> ofRemoval(String brokerGroup) {
    String all = "deletes all messages of broker group " + brokerGroup + ", consumed or not";
    return counted(
        all,
        () -> {
          if (cluster.topology().status().groups().stream()
              .noneMatch(group ->
                  group.route().getBrokerGroup().equals(brokerGroup)
                      && !group.members().isEmpty())) {
            return Optional.of(all + " (it does not answer, so they are not counted)");
          }
          long stored = 0;
          for (Topic topic : cluster.admin().topics()) {
            TopicDescription description = cluster.admin().describeTopic(topic.getTopic());
            if (description.getUnreachableGroupsCount() > 0) {
              return Optional.of(all + without(description.getUnreachableGroupsList()));
            }
            stored +=
                description.getQueuesList().stream()
                    .filter(queue -> queue.getBrokerGroup().equals(brokerGroup))
                    .mapToLong(
                        queue -> queue.getEndOffset() - queue.getFirstOffset() - queue.getExpired())
                    .sum();
          }
          return Optional.of(
              "deletes %s of broker group %s, consumed or not, and its delayed and half messages"
                  .formatted(messages(stored), brokerGroup));
        });
  }

  private boolean isLower(PreviewTopicChangeRequest change) {
    for (Topic now : cluster.admin().topics()) {
      if (now.getTopic().equals(change.getTopic())) {
        return isLower(change.getRetentionMillis(), now.getRetentionMillis())
            || isLower(change.getRetentionBytes(), now.getRetentionBytes());
      }
    }
    return true;
  }

  /** A limit of 0 is none. */
  private static boolean isLower(long limit, long before) {
    return limit > 0 && (before == 0 || limit < before);
  }

  private Optional<String> loss(PreviewTopicChangeRequest change) {
    return text(change, cluster.inspector().preview(change));
  }

  public static Optional<String> text(PreviewTopicChangeRequest change, TopicLoss loss) {
    boolean isExact = !loss.getIncomplete() && loss.getUnreachableGroupsCount() == 0;
    if (isExact && loss.getMessages() + loss.getPending() == 0) {
      return Optional.empty();
    }
    var text = new StringBuilder(isExact ? "deletes " : "deletes at least ");
    if (!change.getDelete()) {
      text.append(number(loss.getMessages())).append(" of the ");
    }
    text.append(messages(change.getDelete() ? loss.getMessages() : loss.getRetained()))
        .append(" of topic ")
        .append(change.getTopic());
    if (loss.getPending() > 0) {
      text.append(", and ").append(number(loss.getPending())).append(" delayed or half");
    }
    text.append(without(loss.getUnreachableGroupsList()));
    if (loss.getUnconsumedCount() > 0) {
      text.append("; not consumed: ")
          .append(
              new TreeMap<>(loss.getUnconsumedMap())
                  .entrySet().stream()
                      .sorted(Map.Entry.<String, Long>comparingByValue().reversed())
                      .limit(MAX_NAMED_GROUPS)
                      .map(each -> number(each.getValue()) + " by " + each.getKey())
                      .collect(Collectors.joining(", ")))
          .append(loss.getUnconsumedCount() > MAX_NAMED_GROUPS ? ", ..." : "");
    }
    return Optional.of(text.toString());
  }

  private SeekEffect seek(String group, String topic, List<Integer> queues, StartAt to) {
    var seek =
        SeekOffsetsRequest.newBuilder()
            .setConsumerGroup(group)
            .setTopic(topic)
            .setFrom(((StartAt.Fixed) to).from());
    queues.forEach(queue -> seek.addTargetsBuilder().setQueue(queue));
    return cluster.inspector().preview(seek.build());
  }

  private static Optional<String> counted(String effect, Supplier<Optional<String>> count) {
    try {
      return count.get();
    } catch (KeelException e) {
      return NOT_FOUND.contains(e.code()) || e.code() == Code.OFFSET_OUT_OF_RANGE
          ? Optional.empty()
          : Optional.of(uncounted(effect, e));
    }
  }

  public static String uncounted(String effect, KeelException why) {
    return effect + " (the brokers did not count the messages: " + why.code() + ")";
  }

  private static String without(List<String> unreachable) {
    return unreachable.isEmpty()
        ? ""
        : " (not counted, because they do not answer: broker groups "
            + String.join(", ", unreachable)
            + ")";
  }

  private static String messages(long count) {
    return number(count) + (count == 1 ? " message" : " messages");
  }

  private static String number(long count) {
    return String.format(Locale.ROOT, "%,d", count);
  }
}
