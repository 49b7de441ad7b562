package io.keelmq.broker.operate.inspect;

import io.keelmq.broker.operate.inspect.Census.Pair;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.v1.ActivityPosition;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The counts that one answer is about.
 *
 * @param next where the following page begins, if there may be one
 */
record CensusPart(
    Map<Long, Census.OfTopic> topics,
    Map<Long, ConsumerGroup> groups,
    Map<Pair, Census.OfPair> pairs,
    Optional<ActivityPosition> next) {

  /**
   * The rows of each kind on a page. With the longest names and a problem for each, a page still
   * fits a message.
   */
  static final int PAGE_ROWS = 5_000;

  static CensusPart all(Census census) {
    return new CensusPart(census.topics(), census.groups(), census.pairs(), Optional.empty());
  }

  /** Ids are the same on all replicas, so another leader can continue. */
  static CensusPart page(Census census, ActivityPosition after, int rows) {
    var topics = first(census.topics().tailMap(after.getTopicId(), false), rows);
    var groups = first(census.groups().tailMap(after.getGroupId(), false), rows);
    var pairs =
        first(
            census
                .pairs()
                .tailMap(new Pair(after.getBacklogGroupId(), after.getBacklogTopicId()), false),
            rows);
    ActivityPosition.Builder next = after.toBuilder();
    topics.keySet().forEach(next::setTopicId);
    groups.keySet().forEach(next::setGroupId);
    pairs
        .keySet()
        .forEach(pair -> next.setBacklogGroupId(pair.groupId()).setBacklogTopicId(pair.topicId()));
    boolean isFull = topics.size() == rows || groups.size() == rows || pairs.size() == rows;
    return new CensusPart(
        topics, groups, pairs, isFull ? Optional.of(next.build()) : Optional.empty());
  }

  /** A topic and a consumer group, either of which may be absent, with their backlogs. */
  static CensusPart of(Census census, Optional<Long> topicId, Optional<Long> groupId) {
    Stream<Pair> pairs =
        Stream.concat(
                topicId.map(census::pairsOfTopic).stream(),
                groupId.map(census::pairsOfGroup).stream())
            .flatMap(List::stream);
    return new CensusPart(
        only(census.topics(), topicId.stream()),
        only(census.groups(), groupId.stream()),
        only(census.pairs(), pairs),
        Optional.empty());
  }

  private static <K, V> Map<K, V> first(Map<K, V> all, int rows) {
    var some = new LinkedHashMap<K, V>();
    all.entrySet().stream().limit(rows).forEach(row -> some.put(row.getKey(), row.getValue()));
    return some;
  }

  private static <K, V> Map<K, V> only(Map<K, V> all, Stream<K> keys) {
    var some = new LinkedHashMap<K, V>();
    keys.forEach(key -> some.computeIfAbsent(key, all::get));
    return some;
  }
}
