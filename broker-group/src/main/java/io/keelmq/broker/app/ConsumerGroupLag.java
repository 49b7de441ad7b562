package io.keelmq.broker.app;

import io.keelmq.broker.Replica;
import io.keelmq.broker.state.machine.QueueLag;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.server.Metrics;
import io.prometheus.metrics.core.metrics.GaugeWithCallback;
import java.util.TreeMap;

/**
 * The number of messages that each consumer group has not consumed, as the leader's {@code
 * /metrics} reports it. It is computed from the rows, so it is available without a running
 * consumer. Stateless.
 */
final class ConsumerGroupLag {

  static final String NAME = "keelmq_group_lag";

  /** Maximum number of queues that one scrape reads; the remaining groups are left out. */
  private static final int MAX_QUEUES = 20_000;

  private ConsumerGroupLag() {}

  static void register(Metrics metrics, Replica replica) {
    metrics.gauges(
        NAME,
        "retained messages of a topic that a consumer group has not consumed, at the leader",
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
    for (StateRecords.ConsumerGroup group : state.consumerGroups()) {
      var lags = new TreeMap<String, Long>();
      for (QueueLag queue : QueueLag.of(state, group)) {
        lags.merge(queue.topic().name(), queue.lag(), Long::sum);
        queues++;
      }
      if (queues > MAX_QUEUES) {
        return;
      }
      lags.forEach((topic, lag) -> callback.call(lag, group.name(), topic));
    }
  }
}
