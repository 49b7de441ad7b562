package io.keelmq.broker.serve.catalogue;

import io.keelmq.broker.serve.rpc.BrokerGroups;
import io.keelmq.v1.ListSubscriptionsRequest;
import io.keelmq.v1.ListSubscriptionsResponse;
import io.keelmq.v1.TopicSubscription;
import java.util.Collection;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Finds the earliest time at which a consumer group has started in any broker group of a topic.
 * Each broker group stores its own time before it asks, so of two that start side by side at least
 * one learns of the other.
 *
 * <p>The first broker group is always asked, because only its catalogue is sure to know all groups
 * of the topic.
 *
 * <p>For one search. Its steps run one after the other, on any thread.
 */
public final class EarliestStart {
  /** No broker group knows a start. */
  public static final long NEVER = Long.MAX_VALUE;

  private final BrokerGroups groups;
  private final ListSubscriptionsRequest request;
  private final long patienceMillis;
  private final Set<String> known = new TreeSet<>();
  private final Set<String> asked = new TreeSet<>();
  private long earliestMillis = NEVER;

  public EarliestStart(
      BrokerGroups groups, String consumerGroup, String topic, long patienceMillis) {
    this.groups = groups;
    this.request =
        ListSubscriptionsRequest.newBuilder()
            .setTopic(topic)
            .setConsumerGroup(consumerGroup)
            .build();
    this.patienceMillis = patienceMillis;
    known.add(groups.first());
  }

  /** Saves the call to the caller's own broker group. */
  EarliestStart knowing(String brokerGroup, long startMillis) {
    asked.add(brokerGroup);
    earliestMillis = startMillis;
    return this;
  }

  /**
   * @param brokerGroups of the topic, as far as the caller knows
   * @param done called once, with a log time; empty if a broker group does not answer
   */
  public void find(Collection<String> brokerGroups, Consumer<OptionalLong> done) {
    known.addAll(brokerGroups);
    List<String> next = known.stream().filter(group -> !asked.contains(group)).toList();
    if (next.isEmpty()) {
      done.accept(OptionalLong.of(earliestMillis));
      return;
    }
    asked.addAll(next);
    new BrokerGroupLeaders(groups)
        .<ListSubscriptionsResponse>askAll(
            next,
            patienceMillis,
            (leader, answer) ->
                leader.listSubscriptions(
                    request,
                    Tolerant.ofEarlierVersions(
                        answer, ListSubscriptionsResponse.getDefaultInstance())),
            answers -> {
              if (answers.size() < next.size()) {
                done.accept(OptionalLong.empty());
              } else {
                answers.values().forEach(this::add);
                find(List.of(), done);
              }
            });
  }

  private void add(ListSubscriptionsResponse answer) {
    known.addAll(answer.getBrokerGroupsList());
    earliestMillis =
        answer.getSubscriptionsList().stream()
            .mapToLong(TopicSubscription::getStartMillis)
            .filter(reported -> reported > 0)
            .reduce(earliestMillis, Math::min);
  }
}
