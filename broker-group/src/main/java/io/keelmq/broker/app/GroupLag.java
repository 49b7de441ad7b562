package io.keelmq.broker.app;

import io.keelmq.broker.Replica;
import io.keelmq.broker.model.GroupKind;
import io.keelmq.broker.model.Topic;
import io.keelmq.broker.state.StateView;
import io.keelmq.common.Metrics;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The number of messages that each consumer group has not consumed, as the leader's {@code
 * /metrics} reports it. It is computed from the rows, so it is available without a running
 * consumer. Stateless.
 */
final class GroupLag {

  static final String NAME = "keelmq_group_lag";

  /** Maximum number of queues that one scrape reads; the remaining groups are left out. */
  private static final int MAX_QUEUES = 20_000;

  private GroupLag() {}

  static void register(Metrics metrics, Replica replica) {
    metrics.gauges(
        NAME,
        "messages of a topic that a consumer group has not consumed, at the leader",
        callback -> {
          if (replica.leadership().isLeader()) {
            report(replica.state(), callback);
          }
        },
        "group",
        "topic");
  }

  private static void report(StateView state, GaugeWithCallback.Callback callback) {
    int queues = 0;
    for (StateView.ConsumerGroup group : state.consumerGroups()) {
      var lags = new TreeMap<String, Long>();
      for (StateView.Progress progress : state.progress(group.name())) {
        Optional<Topic> topic = state.topic(progress.topicId());
        // Later steps delete the rows of a deleted topic.
        if (topic.isPresent()) {
          lags.merge(topic.get().name(), lag(state, group, progress), Long::sum);
          queues++;
        }
      }
      if (queues > MAX_QUEUES) {
        return;
      }
      lags.forEach((topic, lag) -> callback.call(lag, group.name(), topic));
    }
  }

  /** Counts like {@code keelmq group lag}. */
  private static long lag(
      StateView state, StateView.ConsumerGroup group, StateView.Progress progress) {
    long end = state.bounds(progress.topicId(), progress.queue()).endOffset();
    if (group.kind() == GroupKind.LEASE) {
      Optional<StateView.Cursor> cursor =
          state.cursor(group.id(), progress.topicId(), progress.queue());
      if (cursor.isPresent()) {
        StateView.Cursor at = cursor.get();
        return Math.max(0, end - at.nextOffset())
            + at.leased()
            + at.ready()
            + at.blocked()
            + at.waiting();
      }
    }
    return Math.max(0, end - progress.committedOffset());
  }
}
