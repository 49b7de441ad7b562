package io.keelmq.common;

import java.util.List;

/** The rules for the names of topics and consumer groups, which are those of RocketMQ. */
public final class ResourceNames {
  /** Begins the name of the topic with the dead letters of a consumer group. */
  public static final String DEAD_LETTERS = "%DLQ%";

  /** Begins the name of the topic with the retries of a consumer group. */
  public static final String RETRIES = "%RETRY%";

  /** In characters. The dead letter and retry topics of a consumer group may be longer. */
  public static final int MAX_TOPIC = 127;

  public static final int MAX_CONSUMER_GROUP = 255;

  private static final String CHARACTERS = " letters, digits, _, -, % and |";

  /** What a valid name consists of, for error messages. */
  public static final String TOPIC_RULE = "1 to " + MAX_TOPIC + CHARACTERS;

  public static final String CONSUMER_GROUP_RULE = "1 to " + MAX_CONSUMER_GROUP + CHARACTERS;

  private ResourceNames() {}

  public static boolean isTopic(String name) {
    for (String prefix : List.of(DEAD_LETTERS, RETRIES)) {
      if (name.startsWith(prefix)) {
        return isName(name, prefix.length() + MAX_CONSUMER_GROUP);
      }
    }
    return isName(name, MAX_TOPIC);
  }

  /** Whether a topic has the retries or dead letters of a group, whose bodies are from others. */
  public static boolean hasCopies(String topic) {
    return topic.startsWith(RETRIES) || topic.startsWith(DEAD_LETTERS);
  }

  public static boolean isConsumerGroup(String name) {
    return isName(name, MAX_CONSUMER_GROUP);
  }

  private static boolean isName(String name, int maxLength) {
    if (name.isEmpty() || name.length() > maxLength) {
      return false;
    }
    for (int i = 0; i < name.length(); i++) {
      if (!isOfName(name.charAt(i))) {
        return false;
      }
    }
    return true;
  }

  /** Whether a name may contain the character. */
  public static boolean isOfName(int c) {
    return (c >= 'a' && c <= 'z')
        || (c >= 'A' && c <= 'Z')
        || (c >= '0' && c <= '9')
        || c == '_'
        || c == '-'
        || c == '%'
        || c == '|';
  }
}
