package io.keelmq.broker.operate.remoting;

import io.keelmq.remoting.Request;
import io.keelmq.v1.Activity;
import io.keelmq.v1.Backlog;
import io.keelmq.v1.TopicActivity;
import java.util.function.Predicate;

/** Messages per second in the whole cluster. Immutable. */
record Rates(Activity activity) {

  static final Rates NONE = new Rates(Activity.getDefaultInstance());

  /** For an answer with other figures, which must not fail for the lack of a rate. */
  static Rates ifKnown(ToolCluster cluster, Request request) {
    return cluster.addressee(request).isSecondName()
        ? NONE
        : cluster.activityIfQuick().map(Rates::new).orElse(NONE);
  }

  double stored(Predicate<String> topics) {
    return activity.getTopicsList().stream()
        .filter(topic -> topics.test(topic.getTopic()))
        .mapToDouble(TopicActivity::getStoredPerSecond)
        .sum();
  }

  double consumed(Predicate<String> groups, Predicate<String> topics) {
    return activity.getBacklogsList().stream()
        .filter(each -> groups.test(each.getConsumerGroup()) && topics.test(each.getTopic()))
        .mapToDouble(Backlog::getConsumedPerSecond)
        .sum();
  }
}
