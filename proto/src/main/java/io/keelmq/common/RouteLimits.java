package io.keelmq.common;

/** The limits of the routes, which name servers apply and the doctor watches. */
public final class RouteLimits {

  /**
   * The size limit of all topics together. The routes are one message, and brokers accept 16 MiB.
   */
  public static final int MAX_TOPIC_BYTES = 12 << 20;

  private RouteLimits() {}
}
