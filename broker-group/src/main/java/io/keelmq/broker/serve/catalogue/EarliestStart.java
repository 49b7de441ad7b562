package io.keelmq.broker.serve.catalogue;

import io.keelmq.broker.serve.rpc.BrokerGroups;
import io.keelmq.broker.serve.rpc.ClockOffset;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.v1.CatalogueGrpc;
import io.keelmq.v1.ListSubscriptionsRequest;
import io.keelmq.v1.ListSubscriptionsResponse;
import io.keelmq.v1.TopicSubscription;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Finds the earliest time at which a consumer group has started in any broker group of a topic.
 * Each broker group stores its own time before it asks, so of two that start side by side at least
 * one learns of the other.
 *
 * <p>The first broker group is always asked, because only its catalogue is sure to know all groups
 * of the topic.
 *
 * <p>Each of these times is by the clock of its own broker group, so the answers also give the
 * {@link ClockOffset}s.
 *
 * <p>For one search. Its steps run one after the other, on any thread.
 */
public final class EarliestStart {
  /** No broker group knows a start. */
  public static final long NEVER = Long.MAX_VALUE;

  private record Report(ListSubscriptionsResponse answer, ClockOffset offset) {}

  private final BrokerGroups groups;
  private final ListSubscriptionsRequest request;
  private final long patienceMillis;
  private final Set<String> known = new TreeSet<>();
  private final Set<String> asked = new TreeSet<>();
  private final LongSupplier clockMillis;
  private final Collection<String> readers;
  private final Map<String, Long> startsMillis = new TreeMap<>();

  private final Map<String, ClockOffset> offsets = new TreeMap<>();

  /**
   * @param readers the broker groups that will look up messages by the result
   * @param clockMillis any local clock that does not jump
   */
  public EarliestStart(
      BrokerGroups groups,
      String consumerGroup,
      String topic,
      Collection<String> readers,
      LongSupplier clockMillis,
      long patienceMillis) {
    this.readers = readers;
    this.clockMillis = clockMillis;
    this.groups = groups;
    this.request =
        ListSubscriptionsRequest.newBuilder()
            .setTopic(topic)
            .setConsumerGroup(consumerGroup)
            .build();
    this.patienceMillis = patienceMillis;
    known.add(groups.first());
  }

  /** A search for the leader of a broker group, which knows a start and needs no call to itself. */
  static EarliestStart at(
      ServerContext own,
      String consumerGroup,
      String topic,
      long startMillis,
      long patienceMillis) {
    long offsetMillis = own.replica().state().timeline().offsetMillis();
    var search =
        new EarliestStart(
            own.groups(),
            consumerGroup,
            topic,
            List.of(own.group()),
            () -> own.replica().logTimeMillis() + offsetMillis,
            patienceMillis);
    search.asked.add(own.group());
    search.startsMillis.put(own.group(), startMillis);
    search.offsets.put(own.group(), ClockOffset.NONE);
    return search;
  }

  /**
   * @param brokerGroups of the topic, as far as the caller knows
   * @param done called once, with a time of day; empty if a broker group does not answer
   */
  public void find(Collection<String> brokerGroups, Consumer<OptionalLong> done) {
    known.addAll(brokerGroups);
    List<String> next = known.stream().filter(group -> !asked.contains(group)).toList();
    if (next.isEmpty()) {
      done.accept(OptionalLong.of(earliestMillis()));
      return;
    }
    asked.addAll(next);
    long askedMillis = clockMillis.getAsLong();
    groups
        .peers()
        .callAll(
            next,
            CatalogueGrpc.getListSubscriptionsMethod(),
            request,
            patienceMillis,
            answer -> answer.thenApply(arrived -> report(arrived, askedMillis)))
        .thenAccept(reports -> {
          if (reports.size() < next.size()) {
            done.accept(OptionalLong.empty());
          } else {
            reports.forEach(this::add);
            find(List.of(), done);
          }
        });
  }

  private Report report(ListSubscriptionsResponse answer, long askedMillis) {
    return new Report(
        answer, ClockOffset.of(askedMillis, answer.getLogTimeMillis(), clockMillis.getAsLong()));
  }

  private void add(String brokerGroup, Report report) {
    known.addAll(report.answer().getBrokerGroupsList());
    offsets.put(brokerGroup, report.offset());
    report.answer().getSubscriptionsList().stream()
        .mapToLong(TopicSubscription::getStartMillis)
        .filter(reported -> reported > 0)
        .min()
        .ifPresent(millis -> startsMillis.put(brokerGroup, millis));
  }

  private long earliestMillis() {
    return startsMillis.keySet().stream().mapToLong(this::startForReaders).min().orElse(NEVER);
  }

  private long startForReaders(String source) {
    long millis = startsMillis.get(source);
    return readers.stream()
        .filter(offsets::containsKey)
        .mapToLong(reader -> offsets.get(source).translate(millis, offsets.get(reader)))
        .min()
        .orElse(millis);
  }
}
