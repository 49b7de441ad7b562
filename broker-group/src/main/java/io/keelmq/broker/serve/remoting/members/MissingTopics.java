package io.keelmq.broker.serve.remoting.members;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The topics to which members at this broker subscribe, and which do not exist yet. By itself, a
 * client would find such a topic up to 40 s after its creation: one rebalance fetches the route,
 * and only the next one takes the queues. Thread-safe.
 */
final class MissingTopics {

  /** Further subscriptions wait for the client's own rebalances. */
  static final int MAX_SUBSCRIPTIONS = 1_000;

  /** Two rebalances, and one more in case the name server knows the topic later than the broker. */
  static final int NOTICES = 3;

  /** Each heartbeat repeats the subscription, and clients send one every 30 s. */
  static final int REMEMBERED_CHECKS = 90;

  private record Subscription(String group, String topic) {}

  private static final class Wait {
    private int checks;
    private int notices;
  }

  private final Predicate<String> exists;
  private final Map<Subscription, Wait> waits = new HashMap<>();

  MissingTopics(Predicate<String> exists) {
    this.exists = exists;
  }

  /** Called for each subscription of a heartbeat. A retry topic has a route before it exists. */
  void subscribed(String group, String topic) {
    if (!Presence.isRetryTopic(topic) && !exists.test(topic)) {
      await(new Subscription(group, topic));
    }
  }

  private synchronized void await(Subscription subscription) {
    if (waits.size() < MAX_SUBSCRIPTIONS || waits.containsKey(subscription)) {
      waits.put(subscription, new Wait());
    }
  }

  /** Call this every second. Returns the consumer groups that should rebalance. */
  synchronized Set<String> check() {
    var groups = new TreeSet<String>();
    waits.forEach((subscription, wait) -> {
      wait.checks++;
      if (exists.test(subscription.topic())) {
        wait.notices++;
        groups.add(subscription.group());
      }
    });
    waits.values().removeIf(wait -> wait.notices == NOTICES || wait.checks == REMEMBERED_CHECKS);
    return groups;
  }
}
