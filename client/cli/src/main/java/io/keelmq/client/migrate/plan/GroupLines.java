package io.keelmq.client.migrate.plan;

import io.keelmq.client.migrate.rocketmq.GroupConfig;
import io.keelmq.common.Durations;
import io.keelmq.common.Json;
import io.keelmq.common.ResourceNames;
import io.keelmq.v1.ConsumerGroup;
import java.time.Duration;
import java.util.List;

/**
 * Defines RocketMQ's consumer groups. They begin as lease groups, because only those have order and
 * retries as settings. The first consumer decides the kind.
 */
record GroupLines(Draft draft) {
  void define(String name, List<SourceBroker> brokers) {
    String subject = "group " + name;
    if (!ResourceNames.isConsumerGroup(name)) {
      draft.report(
          Difference.LIMIT,
          subject,
          "it is left out: a name has " + ResourceNames.CONSUMER_GROUP_RULE);
      return;
    }
    List<GroupConfig> configs =
        brokers.stream().map(broker -> broker.groups().get(name)).distinct().toList();
    if (configs.size() > 1) {
      draft.report(
          Difference.BROKERS_DIFFER, subject, "compare them with `mqadmin getConsumerConfig`");
    }
    GroupConfig config = configs.get(0);
    ConsumerGroup group = config.asGroup(name);
    if (group.getMaxAttempts() != config.maxRetries() + 1L) {
      draft.report(
          Difference.LIMIT,
          subject,
          "retryMaxTimes=%d becomes %d attempts"
              .formatted(config.maxRetries(), group.getMaxAttempts()));
    }
    List<String> delays =
        group.getRetryDelaysMillisList().stream()
            .map(millis -> Durations.exact(Duration.ofMillis(millis)))
            .toList();
    if (!group.getRetryDelaysMillisList().equals(config.retryDelaysMillis())) {
      draft.report(Difference.LIMIT, subject, "its retry delays become " + delays);
    }
    if (config.orderly()) {
      draft.report(Difference.ORDERED, subject, "");
    }
    config
        .attributes()
        .forEach(
            (key, value) -> draft.report(Difference.NO_EQUIVALENT, subject, key + "=" + value));
    var line =
        new Json()
            .put("group", name)
            .put("kind", "lease")
            .put("fifo", group.getFifo())
            .put("max_attempts", group.getMaxAttempts());
    if (!delays.isEmpty()) {
      line.putTexts("retry_delays", delays);
    }
    if (!config.enabled()) {
      draft.report(Difference.PAUSED, subject, "");
      line.put("paused", true);
    }
    draft.define(line);
  }
}
