package io.keelmq.broker.state.model;

/**
 * Whether Remoting sends with the same id and content within {@link Limits#MESSAGE_ID_MILLIS} are
 * one message.
 */
public enum Deduplication {
  /** The setting of the brokers decides. */
  DEFAULT(0),
  ON(1),
  OFF(2);

  private final int code;

  Deduplication(int code) {
    this.code = code;
  }

  /** The number in the log and in rows. */
  public int code() {
    return code;
  }

  /**
   * @throws IllegalArgumentException if the code is unknown
   */
  public static Deduplication ofCode(int code) {
    return switch (code) {
      case 0 -> DEFAULT;
      case 1 -> ON;
      case 2 -> OFF;
      default -> throw new IllegalArgumentException("deduplication " + code + ": expected 0 to 2");
    };
  }

  /** Whether a repeated creation with this value accepts a topic. Earlier programs name none. */
  public boolean accepts(Topic present) {
    return this == DEFAULT || this == present.deduplication();
  }
}
