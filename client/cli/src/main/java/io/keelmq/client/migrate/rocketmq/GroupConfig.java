package io.keelmq.client.migrate.rocketmq;

import io.keelmq.remoting.RemotingJson;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * A consumer group on one broker of RocketMQ.
 *
 * @param retryDelaysMillis before each retry, and the last one before all further retries; empty if
 *     the group has RocketMQ's default
 * @param attributes empty in version 4
 */
public record GroupConfig(
    boolean enabled,
    boolean orderly,
    int maxRetries,
    List<Long> retryDelaysMillis,
    boolean mayBroadcast,
    Map<String, String> attributes) {

  private static final int MAX_EXPONENT = 32;

  static GroupConfig of(RemotingJson json) {
    return new GroupConfig(
        json.isTrue("consumeEnable"),
        json.isTrue("consumeMessageOrderly"),
        json.smallNumber("retryMaxTimes"),
        json.has("groupRetryPolicy") ? delays(json.object("groupRetryPolicy")) : List.of(),
        json.isTrue("consumeBroadcastEnable"),
        Tables.texts(json, "attributes"));
  }

  private static List<Long> delays(RemotingJson policy) {
    boolean exponential = policy.findText("type").orElse("").equals("EXPONENTIAL");
    String member = exponential ? "exponentialRetryPolicy" : "customizedRetryPolicy";
    if (!policy.has(member)) {
      return List.of();
    }
    RemotingJson values = policy.object(member);
    if (!exponential) {
      return values.numbers("next");
    }
    return IntStream.rangeClosed(0, MAX_EXPONENT)
        .mapToDouble(
            retry -> values.decimal("initial") * Math.pow(values.decimal("multiplier"), retry))
        .mapToObj(millis -> Math.min((long) millis, values.number("max")))
        .distinct()
        .toList();
  }
}
