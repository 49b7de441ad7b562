package io.keelmq.sdk;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The consumers of a program that must each get all of its messages, such as a broadcast consumer.
 * Guarded by the lock of its {@link SdkHistory}.
 */
final class Readers {

  private static final int EXAMPLES = 10;

  private final Map<String, Set<String>> read = new TreeMap<>();
  private final Map<String, Set<String>> owed = new TreeMap<>();

  /** Call this before the first send. */
  void add(String reader) {
    read.put(reader, new HashSet<>());
    owed.put(reader, new HashSet<>());
  }

  void acknowledged(String key) {
    owed.forEach(
        (reader, keys) -> {
          if (!read.get(reader).contains(key)) {
            keys.add(key);
          }
        });
  }

  void read(String reader, String key) {
    read.get(reader).add(key);
    owed.get(reader).remove(key);
  }

  boolean haveAll() {
    return owed.values().stream().allMatch(Set::isEmpty);
  }

  /** A sentence for each reader that lacks messages. */
  List<String> misses() {
    return owed.entrySet().stream()
        .filter(each -> !each.getValue().isEmpty())
        .map(
            each ->
                "the %s consumer missed %d acknowledged messages, such as %s"
                    .formatted(
                        each.getKey(),
                        each.getValue().size(),
                        each.getValue().stream().sorted().limit(EXAMPLES).toList()))
        .toList();
  }
}
