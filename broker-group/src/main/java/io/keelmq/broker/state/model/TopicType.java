package io.keelmq.broker.state.model;

/** The type of messages that a topic accepts. The codes are stored and never change. */
public enum TopicType {
  NORMAL(1),
  FIFO(2),
  DELAY(3),
  TRANSACTION(4),
  PRIORITY(5),
  /** Normal, ordered (with a message group), delayed and half messages in one topic. */
  MIXED(6),
  /** Ordered messages whose message groups are names, to which each consumer subscribes. */
  LITE(7);

  public static final String MIXED_ADVICE =
      "`keelmq topic alter NAME --type mixed` lets a topic take normal, ordered, delayed and half messages";

  private static final TopicType[] ALL = values();

  private final int code;

  TopicType(int code) {
    this.code = code;
  }

  public int code() {
    return code;
  }

  public boolean takesDelayed() {
    return this == DELAY || this == MIXED;
  }

  public boolean takesHalf() {
    return this == TRANSACTION || this == MIXED;
  }

  /** A queue of a priority topic is a priority, so such a topic keeps its type. */
  public boolean canBecome(TopicType other) {
    return other == this
        || (other == MIXED
            && (this == NORMAL || this == FIFO || this == DELAY || this == TRANSACTION));
  }

  /** The feature level that a group must have reached to contain such a topic. */
  public int neededLevel() {
    if (this == LITE) {
      return Feature.LITE_TOPICS.level();
    }
    return this == MIXED ? Feature.MIXED_TOPICS.level() : LevelRange.FIRST;
  }

  /**
   * @throws IllegalArgumentException if no type has the code
   */
  public static TopicType ofCode(int code) {
    for (TopicType type : ALL) {
      if (type.code == code) {
        return type;
      }
    }
    throw new IllegalArgumentException("topic type " + code + ": expected 1 to 7");
  }
}
