package io.keelmq.common;

/** What a consumer with a SQL92 condition sends in {@code OpenConsumer.tags}. Stateless. */
public final class SqlConsumers {

  /** These name no tag, so a broker that skips the condition does not deliver all messages. */
  public static final String TAGS = "||";

  private SqlConsumers() {}
}
