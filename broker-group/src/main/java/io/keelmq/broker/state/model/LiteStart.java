package io.keelmq.broker.state.model;

/** Where a consumer group continues in a name of a lite topic. Immutable. */
public record LiteStart(Kind kind, long value) {

  public static final LiteStart CONTINUE = new LiteStart(Kind.CONTINUE, 0);
  public static final LiteStart FIRST = new LiteStart(Kind.FIRST, 0);

  public enum Kind {
    /** At the group's position. */
    CONTINUE,
    FIRST,
    /** After the last message. */
    END,
    /** At the message whose number within the name is the value, or at the nearest one. */
    OFFSET,
    /** As many messages before the group's position as the value says. */
    BACK
  }
}
