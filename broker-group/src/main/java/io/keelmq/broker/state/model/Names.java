package io.keelmq.broker.state.model;

import java.util.List;
import java.util.Optional;

/**
 * The rules for names in the state machine, which change only with a feature level. Clients and
 * name servers have the same rules in {@code ResourceNames}.
 */
public final class Names {

  /** Begins the name of the topic with the dead letters of a consumer group. */
  public static final String DEAD_LETTERS = "%DLQ%";

  /** Begins the name of the topic with the retries of a consumer group of kind offset. */
  public static final String RETRIES = "%RETRY%";

  /** Begins a client id that stands for the content of a Remoting send. */
  public static final String CONTENT_ID = "remoting=";

  private Names() {}

  public static boolean isTopic(String name) {
    for (String prefix : List.of(DEAD_LETTERS, RETRIES)) {
      if (name.startsWith(prefix)) {
        return isName(name, prefix.length() + Limits.MAX_WIDE_GROUP_NAME);
      }
    }
    return isName(name, Limits.MAX_TOPIC_NAME);
  }

  /** The error for a retry whose topic's name belongs to an ordinary topic. */
  public static String retryTopicIsTaken(String name) {
    return "topic "
        + name
        + " is an ordinary topic, so the consumer group of that name can have no retries: delete the topic, or use another group";
  }

  public static boolean isConsumerGroup(String name) {
    return isName(name, Limits.MAX_WIDE_GROUP_NAME);
  }

  /** The feature level that a command needs to create a topic with this name. */
  static int levelOfTopic(String name) {
    return isWide(name, Limits.MAX_TOPIC_NAME) && isTopic(name)
        ? Feature.WIDE_NAMES.level()
        : LevelRange.FIRST;
  }

  /** The same for a consumer group. */
  static int levelOfConsumerGroup(String name) {
    return isWide(name, Limits.MAX_CONSUMER_GROUP_NAME) && isConsumerGroup(name)
        ? Feature.WIDE_NAMES.level()
        : LevelRange.FIRST;
  }

  private static boolean isWide(String name, int maxLength) {
    return name.length() > maxLength || name.indexOf('|') >= 0;
  }

  /** {@code ^[a-zA-Z0-9_-]{1,63}$} */
  public static boolean isBrokerGroup(String name) {
    return isName(name, Limits.MAX_BROKER_GROUP_NAME)
        && name.indexOf('%') < 0
        && name.indexOf('|') < 0;
  }

  /** A name in a lite topic: {@code ^[a-zA-Z0-9_-]{1,64}$} */
  public static boolean isLiteName(String name) {
    return isName(name, Limits.MAX_LITE_NAME) && name.indexOf('%') < 0 && name.indexOf('|') < 0;
  }

  /** The error for the first text that is not such a name; empty if all are. */
  public static Optional<String> checkLiteNames(List<String> names) {
    return names.stream()
        .filter(name -> !isLiteName(name))
        .findFirst()
        .map(name ->
            "\"%.80s\" is not a name for a lite topic: expected 1 to %s of letters, digits, _ and -"
                .formatted(name.replaceAll("[^ -~]", "?"), Limits.MAX_LITE_NAME));
  }

  /** Printable ASCII, 1 to {@code maxLength} characters. */
  public static boolean isPrintable(String text, int maxLength) {
    if (text.isEmpty() || text.length() > maxLength) {
      return false;
    }
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c < 0x21 || c > 0x7e) {
        return false;
      }
    }
    return true;
  }

  private static boolean isName(String name, int maxLength) {
    boolean fits = !name.isEmpty() && name.length() <= maxLength;
    // Not a stream, because each send is checked.
    for (int i = 0; fits && i < name.length(); i++) {
      fits = isOfName(name.charAt(i));
    }
    return fits;
  }

  /** Whether the name of a topic or consumer group may contain the character. */
  public static boolean isOfName(int c) {
    return c < 0x80 && (Character.isLetterOrDigit(c) || "_-%|".indexOf(c) >= 0);
  }
}
