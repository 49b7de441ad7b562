package io.keelmq.broker.operate.remoting;

import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.LiteBinding;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/** Translates the settings of a consumer group from and to RocketMQ's terms. Stateless. */
final class ConsumerGroupConfig {
  private static final long FIRST_EXPONENTIAL_MILLIS = 5_000;
  private static final long LAST_EXPONENTIAL_MILLIS = 7_200_000;

  private ConsumerGroupConfig() {}

  /**
   * Only groups of kind lease have settings. A group without any is of kind offset until its first
   * consumer decides.
   *
   * @throws RemotingException for a setting that a group of KeelMQ cannot have
   */
  static ConsumerGroup settings(String name, RemotingJson config, Optional<LiteBinding> lite) {

    long retries = config.number("retryMaxTimes", ConsumerGroupSettings.DEFAULT_MAX_ATTEMPTS - 1);
    if (retries < 0 || retries >= Limits.MAX_ATTEMPTS) {
      throw ToolCluster.refusal(
          "retryMaxTimes %d: expected 0 to %d".formatted(retries, Limits.MAX_ATTEMPTS - 1));
    }
    int attempts = (int) retries + 1;
    boolean fifo = lite.isPresent() || config.isTrue("consumeMessageOrderly");
    List<Long> delays =
        config.has("groupRetryPolicy") ? delays(config.object("groupRetryPolicy")) : List.of();
    var group = ConsumerGroup.newBuilder().setConsumerGroup(name);
    lite.ifPresent(group::setLite);
    if (!fifo && attempts == ConsumerGroupSettings.DEFAULT_MAX_ATTEMPTS && delays.isEmpty()) {
      return group.setKind(ConsumerGroupKind.OFFSET).build();
    }
    return group
        .setKind(ConsumerGroupKind.LEASE)
        .setFifo(fifo)
        .setMaxAttempts(attempts)
        .addAllRetryDelaysMillis(delays)
        .build();
  }

  /** Whether the group is to be paused; empty if the settings do not say. */
  static Optional<Boolean> paused(RemotingJson config) {
    return config.has("consumeEnable")
        ? Optional.of(!config.isTrue("consumeEnable"))
        : Optional.empty();
  }

  static RemotingJson json(String name, ConsumerGroup group, UnaryOperator<String> shownTopic) {
    var policy = new RemotingJson().put("type", "CUSTOMIZED");
    if (group.getRetryDelaysMillisCount() > 0) {
      policy.put("customizedRetryPolicy", Map.of("next", group.getRetryDelaysMillisList()));
    }
    return new RemotingJson()
        .put("groupName", name)
        .put(
            "attributes",
            group.hasLite() ? LiteAttributes.of(group.getLite(), shownTopic) : Map.of())
        .put("consumeEnable", !group.getPaused())
        .put("consumeFromMinEnable", !group.getFromLatest())
        .put("consumeBroadcastEnable", group.getKind() != ConsumerGroupKind.LEASE)
        .put("consumeMessageOrderly", group.getFifo())
        .put("retryMaxTimes", attempts(group) - 1)
        .put("groupRetryPolicy", policy);
  }

  static int attempts(ConsumerGroup group) {
    return group.getMaxAttempts() == 0
        ? ConsumerGroupSettings.DEFAULT_MAX_ATTEMPTS
        : group.getMaxAttempts();
  }

  private static List<Long> delays(RemotingJson policy) {
    if (policy.findText("type").filter("EXPONENTIAL"::equals).isPresent()) {
      return policy.has("exponentialRetryPolicy")
          ? exponential(policy.object("exponentialRetryPolicy"))
          : List.of();
    }
    return policy.has("customizedRetryPolicy")
        ? policy.object("customizedRetryPolicy").numbers("next")
        : List.of();
  }

  /** The delays up to the longest one, which a group repeats. The cluster checks their range. */
  private static List<Long> exponential(RemotingJson policy) {
    long lastMillis = policy.number("max", LAST_EXPONENTIAL_MILLIS);
    long factor = policy.number("multiplier", 2);
    var delays = new ArrayList<Long>();
    long millis = Math.min(lastMillis, policy.number("initial", FIRST_EXPONENTIAL_MILLIS));
    while (delays.size() < Limits.MAX_RETRY_DELAYS && !delays.contains(millis)) {
      delays.add(millis);
      millis = Math.min(lastMillis, (long) ((double) millis * (double) factor));
    }
    return delays;
  }
}
