package io.keelmq.common;

/**
 * The limits of one message, which brokers and clients check alike. Texts count in bytes of UTF-8.
 * The number of keys and properties has no limit of its own.
 */
public final class MessageLimits {
  public static final int MAX_BODY_BYTES = 4 << 20;

  /** The tag, the keys, and the names and values of the properties together, as in RocketMQ. */
  public static final int MAX_PROPERTIES_BYTES = 32_767;

  public static final int MAX_MESSAGE_ID_BYTES = 128;
  public static final int MAX_MESSAGE_GROUP_BYTES = 63;

  /**
   * The name of a message in a lite topic. It is stored as the message group, so brokers accept one
   * of this size.
   */
  public static final int MAX_LITE_NAME_BYTES = 64;

  /** The born host and the trace context together. */
  public static final int MAX_ORIGIN_BYTES = 1_024;

  /** Ends the name of a property for Remoting clients, so no name has it. */
  public static final char AFTER_NAME = 1;

  /** Ends a property for Remoting clients, so no tag, key or property has it. */
  public static final char AFTER_VALUE = 2;

  private MessageLimits() {}
}
