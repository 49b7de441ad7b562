package io.keelmq.broker.state.machine;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** The keys that changed last, each with the position of its last change. Not thread-safe. */
final class ChangeLog<K> {

  private final int maxKeys;
  private final Map<K, Long> positions = new HashMap<>();
  private final TreeMap<Long, K> keys = new TreeMap<>();

  /** Changes up to this position may be missing. */
  private long forgotten;

  ChangeLog(int maxKeys) {
    this.maxKeys = maxKeys;
  }

  boolean hasAfter(K key, long position) {
    return positions.getOrDefault(key, 0L) > position;
  }

  /**
   * @param position higher than all before
   */
  void add(K key, long position) {
    Long before = positions.put(key, position);
    keys.put(position, key);
    if (before != null) {
      keys.remove(before);
    } else if (keys.size() > maxKeys) {
      forgotten = keys.firstKey();
      positions.remove(keys.remove(forgotten));
    }
  }

  /** Empty if some of them are forgotten. */
  Optional<List<K>> after(long position) {
    return position < forgotten
        ? Optional.empty()
        : Optional.of(List.copyOf(keys.tailMap(position, false).values()));
  }

  void forgetAll(long position) {
    forgotten = position;
    positions.clear();
    keys.clear();
  }
}
