package io.keelmq.broker.operate.inspect;

import io.keelmq.broker.Replica;
import io.keelmq.broker.sizes.RetainedBytes;
import io.keelmq.broker.state.machine.ChangedRows;
import io.keelmq.broker.state.machine.ChangedRows.Subject;
import io.keelmq.broker.state.machine.QueueLag;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Missed;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.v1.Backlog;
import io.keelmq.v1.QueueOffset;
import io.keelmq.v1.TopicActivity;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.function.BiConsumer;

/**
 * The topics and backlogs of one broker group. An update counts only those whose rows have changed.
 *
 * <p>One thread at a time updates it and takes its {@link Flow}. Any thread may read it meanwhile.
 */
final class Census {

  private static final Comparator<Pair> BY_GROUP =
      Comparator.comparingLong(Pair::groupId).thenComparingLong(Pair::topicId);
  private static final Comparator<Pair> BY_TOPIC =
      Comparator.comparingLong(Pair::topicId).thenComparingLong(Pair::groupId);

  /** A consumer group at a topic. */
  record Pair(long groupId, long topicId) {}

  /**
   * @param stored messages that the topic ever had
   */
  record OfTopic(TopicActivity activity, long stored) {}

  /**
   * @param oldestMillis when the oldest message of the lag was stored
   * @param owned messages that clients hold, in the first leases of each queue
   * @param consumed the messages that are not in the lag; comparable within an epoch
   */
  record OfPair(
      Backlog backlog,
      ConsumerGroup group,
      Missed missed,
      long oldestMillis,
      Optional<QueueOffset> blocker,
      long owned,
      long consumed,
      long epoch,
      Moved moved) {}

  /**
   * The part of a backlog that is in queues which wait for the queues that they replaced.
   *
   * @param blocked messages that the backlog counts as blocked
   * @param unread messages that it counts as ready, in queues that wait as a whole
   */
  record Moved(long blocked, long unread) {}

  /** The messages of an interval, for each topic and pair that was counted in it. */
  record Flow(Map<Long, Long> stored, Map<Pair, Long> consumed) {
    static final Flow NONE = new Flow(Map.of(), Map.of());
  }

  private final Replica replica;
  private final BiConsumer<Pair, Optional<OfPair>> onCounted;
  private final RetainedBytes sizes = new RetainedBytes();
  private final NavigableMap<Long, OfTopic> topics = new ConcurrentSkipListMap<>();
  private final NavigableMap<Long, ConsumerGroup> groups = new ConcurrentSkipListMap<>();
  private final NavigableMap<Pair, OfPair> pairs = new ConcurrentSkipListMap<>(BY_GROUP);
  private final NavigableSet<Pair> pairsByTopic = new ConcurrentSkipListSet<>(BY_TOPIC);

  /** The topics whose sizes are not completely measured. */
  private final Set<Long> estimated = new TreeSet<>();

  // The counts at the last flow, of what was counted again since then.
  private final Map<Long, Optional<OfTopic>> topicsBefore = new TreeMap<>();
  private final Map<Pair, Optional<OfPair>> pairsBefore = new TreeMap<>(BY_GROUP);

  private long position = ChangedRows.NOTHING_READ;
  private long lag;

  /**
   * @param onCounted gets each new count of a pair; empty if the pair does not exist
   */
  Census(Replica replica, BiConsumer<Pair, Optional<OfPair>> onCounted) {
    this.replica = replica;
    this.onCounted = onCounted;
  }

  /** If it fails, the next update repeats its work. */
  void update() {
    StateView state = replica.state();
    long next = state.changes().position();
    var topicIds = new TreeSet<Long>();
    var groupIds = new TreeSet<Long>();
    var stale = new TreeSet<>(BY_GROUP);
    for (Subject each : changed(state).orElseGet(() -> everything(state))) {
      if (each.groupId() == 0) {
        topicIds.add(each.topicId());
      } else if (each.topicId() == 0) {
        groupIds.add(each.groupId());
      } else {
        stale.add(new Pair(each.groupId(), each.topicId()));
      }
    }
    for (long topicId : topicIds) {
      stale.addAll(pairsOfTopic(topicId));
      // The retries of a group are part of its lag at all its topics.
      retryingGroup(state, topicId).ifPresent(group -> groupIds.add(group.id()));
      if (!topics.containsKey(topicId)) {
        // A group can be bound to a topic before that is created.
        state.topic(topicId).filter(Topic::isLite).map(this::selecting).ifPresent(groupIds::addAll);
      }
    }
    for (long groupId : groupIds) {
      set(groups, groupId, state.consumerGroup(groupId));
      stale.addAll(pairsOfGroup(groupId));
      state.topicsOf(groupId).forEach(topic -> stale.add(new Pair(groupId, topic.id())));
      Optional.ofNullable(groups.get(groupId))
          .map(state::imported)
          .orElse(List.of())
          .forEach(imported -> stale.add(new Pair(groupId, imported.topicId())));
      Optional.ofNullable(groups.get(groupId))
          .flatMap(state::liteParent)
          .ifPresent(parent -> stale.add(new Pair(groupId, parent.id())));
    }
    stale.forEach(pair -> countPair(state, pair));
    topicIds.addAll(estimated);
    topicIds.forEach(topicId -> countTopic(state, topicId));
    sizes.renewBudget();
    position = next;
  }

  /** Since the last call. What is new in that time has no flow yet. */
  Flow takeFlow() {
    var flow = new Flow(new HashMap<>(), new HashMap<>());
    topicsBefore.forEach((id, before) ->
        topic(id)
            .ifPresent(now ->
                flow.stored().put(id, Math.max(0, now.stored() - before.orElse(now).stored()))));
    pairsBefore.forEach((pair, before) ->
        pair(pair)
            .ifPresent(now -> {
              OfPair from = before.filter(old -> old.epoch() == now.epoch()).orElse(now);
              flow.consumed().put(pair, Math.max(0, now.consumed() - from.consumed()));
            }));
    topicsBefore.clear();
    pairsBefore.clear();
    return flow;
  }

  /** The sum of all lags. Only the thread that updates the census may call it. */
  long lag() {
    return lag;
  }

  NavigableMap<Long, OfTopic> topics() {
    return Collections.unmodifiableNavigableMap(topics);
  }

  NavigableMap<Long, ConsumerGroup> groups() {
    return Collections.unmodifiableNavigableMap(groups);
  }

  NavigableMap<Pair, OfPair> pairs() {
    return Collections.unmodifiableNavigableMap(pairs);
  }

  Optional<OfTopic> topic(long topicId) {
    return Optional.ofNullable(topics.get(topicId));
  }

  Optional<OfPair> pair(Pair pair) {
    return Optional.ofNullable(pairs.get(pair));
  }

  List<Pair> pairsOfTopic(long topicId) {
    return List.copyOf(pairsByTopic.subSet(new Pair(0, topicId), new Pair(0, topicId + 1)));
  }

  List<Pair> pairsOfGroup(long groupId) {
    return List.copyOf(pairs.subMap(new Pair(groupId, 0), new Pair(groupId + 1, 0)).keySet());
  }

  private Optional<List<Subject>> changed(StateView state) {
    Optional<List<Subject>> subjects = state.changes().subjectsAfter(position);
    Optional<List<String>> topicNames = state.changes().topicsAfter(position);
    Optional<List<String>> groupNames = state.changes().consumerGroupsAfter(position);
    if (subjects.isEmpty() || topicNames.isEmpty() || groupNames.isEmpty()) {
      return Optional.empty();
    }
    var all = new ArrayList<>(subjects.get());
    for (String name : topicNames.get()) {
      state.topic(name).ifPresent(topic -> all.add(new Subject(topic.id(), 0)));
    }
    for (String name : groupNames.get()) {
      state.consumerGroup(name).ifPresent(group -> all.add(new Subject(0, group.id())));
    }
    return Optional.of(all);
  }

  /** What exists, and what is counted and may have been deleted. */
  private List<Subject> everything(StateView state) {
    var all = new ArrayList<Subject>();
    state.topics().forEach(topic -> all.add(new Subject(topic.id(), 0)));
    state.consumerGroups().forEach(group -> all.add(new Subject(0, group.id())));
    topics.keySet().forEach(id -> all.add(new Subject(id, 0)));
    groups.keySet().forEach(id -> all.add(new Subject(0, id)));
    return all;
  }

  /** The consumer group whose retries a topic has or had. */
  private Optional<ConsumerGroup> retryingGroup(StateView state, long topicId) {
    return topic(topicId)
        .map(counted -> counted.activity().getTopic())
        .or(() -> state.topic(topicId).map(Topic::name))
        .filter(name -> name.startsWith(Names.RETRIES))
        .flatMap(name -> state.consumerGroup(name.substring(Names.RETRIES.length())));
  }

  /** The ids of the consumer groups that select names of a lite topic. */
  private List<Long> selecting(Topic lite) {
    return groups.values().stream()
        .filter(group -> group.settings().selectsNames(lite))
        .map(ConsumerGroup::id)
        .toList();
  }

  private void countTopic(StateView state, long topicId) {
    Optional<OfTopic> now =
        state.topic(topicId).map(topic -> Counting.topic(replica, topic, sizes));
    topicsBefore.putIfAbsent(topicId, set(topics, topicId, now));
    estimated.remove(topicId);
    if (now.isEmpty()) {
      sizes.forget("", topicId);
    } else if (now.get().activity().getBytesEstimated()) {
      estimated.add(topicId);
    }
  }

  private void countPair(StateView state, Pair pair) {
    Optional<OfPair> now =
        Optional.ofNullable(groups.get(pair.groupId()))
            .flatMap(group ->
                state
                    .topic(pair.topicId())
                    .map(topic -> QueueLag.ofConsumedOrImported(state, group, topic))
                    .filter(lags -> !lags.isEmpty())
                    .map(lags -> Counting.pair(state, group, lags)));
    Optional<OfPair> before = set(pairs, pair, now);
    pairsBefore.putIfAbsent(pair, before);
    lag += lagOf(now) - lagOf(before);
    // A subscription without a queue here has no count, but gets one when its topic changes.
    if (now.isPresent()
        || (groups.containsKey(pair.groupId())
            && state.topic(pair.topicId()).isPresent()
            && state.isSubscribed(pair.groupId(), pair.topicId()))) {
      pairsByTopic.add(pair);
    } else {
      pairsByTopic.remove(pair);
    }
    onCounted.accept(pair, now);
  }

  static long lagOf(Optional<OfPair> counted) {
    return counted.map(pair -> pair.backlog().getLag()).orElse(0L);
  }

  /** Returns the previous value. */
  private static <K, V> Optional<V> set(Map<K, V> map, K key, Optional<V> value) {
    return Optional.ofNullable(value.isPresent() ? map.put(key, value.get()) : map.remove(key));
  }
}
