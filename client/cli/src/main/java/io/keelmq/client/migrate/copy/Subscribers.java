package io.keelmq.client.migrate.copy;

import io.keelmq.client.migrate.source.Survey;
import java.util.List;

/**
 * The groups that are known to consume a topic in RocketMQ, but have no offset in it. RocketMQ
 * forgets them when their consumers stop, so the journal keeps them.
 */
public record Subscribers(Journal journal) {
  /** The keys do not begin with the topic, so they stay when that is created here. */
  private static final String KEY = "* subscriber ";

  /** Returns false if the survey knows this already, or the topic is not imported. */
  public boolean remember(Survey survey, String group, String topic) {
    boolean unknown = survey.topics().containsKey(topic) && !survey.groupsOf(topic).contains(group);
    if (unknown) {
      journal.put(KEY + topic + " " + group, List.of(1L));
    }
    return unknown;
  }

  public void addTo(Survey survey) {
    for (String key : journal.below(KEY).keySet()) {
      String[] topicAndGroup = key.split(" ", 2);
      survey.addSubscriber(topicAndGroup[1], topicAndGroup[0]);
    }
  }
}
