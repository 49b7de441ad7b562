package io.keelmq.route;

import io.keelmq.v1.TopicChanges;
import io.keelmq.v1.TopicRoute;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The topics that the routes list at one broker group. Immutable.
 *
 * <p>The topics are divided into buckets by the hash of their names. A changed list shares all
 * other buckets with the one before, so neither a change nor the difference of the two visits all
 * topics.
 */
public final class TopicList {

  private static final int BUCKETS = 1_024;

  public static final TopicList EMPTY = new TopicList(Collections.nCopies(BUCKETS, Map.of()), 0);

  private final List<Map<String, TopicRoute>> buckets;
  private final int size;

  /** Computed on first use. */
  private volatile List<TopicRoute> sorted;

  private TopicList(List<Map<String, TopicRoute>> buckets, int size) {
    this.buckets = buckets;
    this.size = size;
  }

  public int size() {
    return size;
  }

  public Optional<TopicRoute> find(String name) {
    return Optional.ofNullable(buckets.get(bucketOf(name)).get(name));
  }

  /** In no order. */
  public Stream<TopicRoute> stream() {
    return buckets.stream().flatMap(bucket -> bucket.values().stream());
  }

  /** By name. */
  public List<TopicRoute> sorted() {
    if (sorted == null) {
      sorted = stream().sorted(Comparator.comparing(TopicRoute::getTopic)).toList();
    }
    return sorted;
  }

  /** The same object if nothing changes. */
  public TopicList with(TopicChanges changes) {
    var copies = new HashMap<Integer, Map<String, TopicRoute>>();
    Function<String, Map<String, TopicRoute>> copyFor =
        name -> copies.computeIfAbsent(bucketOf(name), at -> new HashMap<>(buckets.get(at)));
    for (String name : changes.getDeletedList()) {
      if (find(name).isPresent()) {
        copyFor.apply(name).remove(name);
      }
    }
    for (TopicRoute topic : changes.getChangedList()) {
      if (!has(topic)) {
        copyFor.apply(topic.getTopic()).put(topic.getTopic(), topic);
      }
    }
    if (copies.isEmpty()) {
      return this;
    }
    var next = new ArrayList<>(buckets);
    int nextSize = size;
    for (var copy : copies.entrySet()) {
      nextSize += copy.getValue().size() - next.set(copy.getKey(), copy.getValue()).size();
    }
    return new TopicList(next, nextSize);
  }

  /** The changes that leave exactly these topics. */
  public TopicChanges replacement(List<TopicRoute> topics) {
    Set<String> names = topics.stream().map(TopicRoute::getTopic).collect(Collectors.toSet());
    return TopicChanges.newBuilder()
        .addAllChanged(topics)
        .addAllDeleted(
            stream().map(TopicRoute::getTopic).filter(name -> !names.contains(name)).toList())
        .build();
  }

  /** The changes that turn another list into this one. */
  public TopicChanges changesSince(TopicList before) {
    var changes = TopicChanges.newBuilder();
    for (int at = 0; at < BUCKETS; at++) {
      Map<String, TopicRoute> now = buckets.get(at);
      Map<String, TopicRoute> then = before.buckets.get(at);
      if (!Objects.equals(now, then)) {
        now.values().stream().filter(topic -> !before.has(topic)).forEach(changes::addChanged);
        then.keySet().stream().filter(name -> !now.containsKey(name)).forEach(changes::addDeleted);
      }
    }
    return changes.build();
  }

  private boolean has(TopicRoute topic) {
    return find(topic.getTopic()).filter(topic::equals).isPresent();
  }

  /** Uses higher bits of the hash than the map in the bucket does. */
  private static int bucketOf(String name) {
    return ((name.hashCode() * 0x9e3779b9) >>> 16) % BUCKETS;
  }
}
