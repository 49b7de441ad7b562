package io.keelmq.broker.serve.remoting.members;

import io.keelmq.broker.state.model.FilterText;
import java.util.Map;
import java.util.Optional;

/**
 * A consumer, as its heartbeat describes it. Immutable. Topics have the cluster's names.
 *
 * @param consumeType RocketMQ's word: {@code CONSUME_PASSIVELY} for a push consumer
 * @param consumeFromWhere RocketMQ's word, such as {@code CONSUME_FROM_LAST_OFFSET}
 * @param subscriptions by topic, with the group's retry topic
 */
public record Member(
    Client client,
    boolean broadcast,
    String consumeType,
    String consumeFromWhere,
    Map<String, Subscribed> subscriptions) {

  /**
   * @param version the client raises it when its filter or its queues change
   */
  public record Subscribed(FilterText filter, long version) {}

  public Member {
    subscriptions = Map.copyOf(subscriptions);
  }

  public boolean isPush() {
    return consumeType.equals("CONSUME_PASSIVELY");
  }

  public Optional<FilterText> filter(String topic) {
    return Optional.ofNullable(subscriptions.get(topic)).map(Subscribed::filter);
  }

  /** Whether both have the same topics and filters, whatever their versions. */
  boolean hasFiltersOf(Member other) {
    return subscriptions.size() == other.subscriptions.size()
        && subscriptions.entrySet().stream()
            .allMatch(each -> other.filter(each.getKey()).equals(filter(each.getKey())));
  }
}
