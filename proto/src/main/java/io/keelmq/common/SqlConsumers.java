package io.keelmq.common;

import io.keelmq.v1.Code;

/**
 * Keeps a consumer with a SQL92 condition from brokers that do not know {@code OpenConsumer.sql}.
 * They would skip the field, and deliver all messages. Stateless.
 */
public final class SqlConsumers {
  /** The tags of such a consumer. They name no tag, so those brokers refuse them. */
  public static final String TAGS = "||";

  private SqlConsumers() {}

  /** Whether a broker has refused {@link #TAGS} as a tag filter. Versions differ in their text. */
  public static boolean isUnsupported(Code code, String message) {
    return code == Code.ILLEGAL_FILTER_EXPRESSION
        && (message.contains("the filter names no tag")
            || message.contains("the filter has an empty tag"));
  }
}
