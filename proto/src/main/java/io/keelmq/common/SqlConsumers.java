package io.keelmq.common;

/** What a consumer with a SQL92 condition sends in {@code OpenConsumer.tags}. Stateless. */
public final class SqlConsumers {

  /** These name no tag. The protocol requires them, and brokers of 1.0.0 refuse any others. */
  public static final String TAGS = "||";

  private SqlConsumers() {}
}
