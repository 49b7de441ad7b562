package io.keelmq.rocketmq;

import io.keelmq.common.ResourceNames;

/**
 * Maps a client's names of topics and consumer groups to the names in a broker group.
 *
 * @param namespace empty: names stay as the client sends them
 */
public record NameScope(String namespace) {

  /** For clients without a namespace. */
  public static final NameScope GLOBAL = new NameScope("");

  /**
   * The name of a topic in the broker group, such as {@code ns%orders}. The dead letters of a group
   * are in {@code %DLQ%ns%billing}, because the group is {@code ns%billing}. Its retries are named
   * likewise.
   */
  public String topic(String name) {
    if (namespace.isEmpty()) {
      return name;
    }
    String kind = kindOf(name);
    return kind.isEmpty() ? group(name) : kind + group(name.substring(kind.length()));
  }

  /** The name of a consumer group in the broker group. */
  public String group(String name) {
    return namespace.isEmpty() ? name : namespace + "%" + name;
  }

  /** The reverse of {@link #topic}. A name outside of the namespace stays as it is. */
  public String clientTopic(String stored) {
    String kind = kindOf(stored);
    return kind + clientGroup(stored.substring(kind.length()));
  }

  /** The reverse of {@link #group}. */
  public String clientGroup(String stored) {
    String prefix = group("");
    return stored.startsWith(prefix) ? stored.substring(prefix.length()) : stored;
  }

  /** What precedes the group in the name of a group's topic; empty for other topics. */
  private static String kindOf(String topic) {
    if (topic.startsWith(ResourceNames.RETRIES)) {
      return ResourceNames.RETRIES;
    }
    return topic.startsWith(ResourceNames.DEAD_LETTERS) ? ResourceNames.DEAD_LETTERS : "";
  }
}
