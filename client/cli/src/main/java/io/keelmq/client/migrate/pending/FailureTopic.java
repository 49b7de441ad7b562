package io.keelmq.client.migrate.pending;

import static io.keelmq.common.ResourceNames.DEAD_LETTERS;
import static io.keelmq.common.ResourceNames.RETRIES;

import io.keelmq.client.migrate.rocketmq.StoredMessage;
import io.keelmq.client.migrate.source.Survey;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.stream.Stream;

/**
 * A topic in which RocketMQ keeps the messages of {@code topic} that {@code group} has failed to
 * consume.
 */
public record FailureTopic(String name, String group, String topic) {

  /**
   * Those that exist. A push consumer has one retry topic, and a POP consumer one for each topic,
   * in two forms.
   */
  public static List<FailureTopic> of(Survey survey, Collection<String> topics) {
    var found = new ArrayList<FailureTopic>();
    for (String topic : topics) {
      for (String group : survey.groupsOf(topic)) {
        Stream.of(
                RETRIES + group,
                RETRIES + group + "_" + topic,
                RETRIES + group + "+" + topic,
                DEAD_LETTERS + group)
            .filter(name ->
                survey.brokers().stream()
                    .anyMatch(broker -> survey.topicsOf(broker).containsKey(name)))
            .forEach(name -> found.add(new FailureTopic(name, group, topic)));
      }
    }
    return found;
  }

  public boolean hasDeadLetters() {
    return name.startsWith(DEAD_LETTERS);
  }

  /**
   * False if the message belongs to another topic of the group. One that names none of them belongs
   * to each, so that it is not left behind.
   */
  boolean owns(StoredMessage message, Survey survey) {
    boolean shared = hasDeadLetters() || name.equals(RETRIES + group);
    String named = namedTopic(message);
    return !shared
        || named.equals(topic)
        || !survey.groupsOf(named).contains(group)
        || survey.brokers().stream()
            .noneMatch(broker -> survey.topicsOf(broker).containsKey(named));
  }

  /** The topic from which the group got the message. POP can name its retry topic instead. */
  String namedTopic(StoredMessage message) {
    String named = message.properties().getOrDefault("RETRY_TOPIC", topic);
    int prefix = (RETRIES + group).length() + 1;
    return named.startsWith(RETRIES + group) && named.length() > prefix
        ? named.substring(prefix)
        : named;
  }
}
