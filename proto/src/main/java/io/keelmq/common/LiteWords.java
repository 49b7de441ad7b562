package io.keelmq.common;

import io.keelmq.v1.LiteBinding;
import java.time.Duration;

/**
 * The settings of lite topics as the command line, definitions and the console spell them.
 * Stateless.
 */
public final class LiteWords {
  public static final int DEFAULT_QUOTA = 2_000;
  public static final int MAX_QUOTA = 50_000;
  public static final Duration MAX_EXPIRY = Duration.ofDays(30);

  /** Which members of a group get a lite topic. */
  public enum Mode {
    SHARED,
    EXCLUSIVE,
    WILDCARD;

    public void applyTo(LiteBinding.Builder binding) {
      binding.setExclusive(this == EXCLUSIVE).setWildcard(this == WILDCARD);
    }
  }

  /** When a group returns to the first message of a lite topic. */
  public enum Rewind {
    NEVER,
    TAKEOVER,
    UNSUBSCRIBE,
    BOTH;

    public void applyTo(LiteBinding.Builder binding) {
      binding
          .setRewindOnTakeover(this == TAKEOVER || this == BOTH)
          .setRewindOnUnsubscribe(this == UNSUBSCRIBE || this == BOTH);
    }
  }

  private LiteWords() {}

  public static String mode(LiteBinding binding) {
    if (binding.getWildcard()) {
      return "wildcard";
    }
    return binding.getExclusive() ? "exclusive" : "shared";
  }

  public static String rewind(LiteBinding binding) {
    if (binding.getRewindOnTakeover()) {
      return binding.getRewindOnUnsubscribe() ? "both" : "takeover";
    }
    return binding.getRewindOnUnsubscribe() ? "unsubscribe" : "never";
  }

  public static int quota(LiteBinding binding) {
    return binding.getClientQuota() == 0 ? DEFAULT_QUOTA : binding.getClientQuota();
  }

  public static int parseQuota(String text) {
    return (int) Quantities.count(text, 1, MAX_QUOTA);
  }

  /** In milliseconds; 0 for {@code forever}. */
  public static long parseExpiry(String text) {
    return Quantities.retention(text).isZero()
        ? 0
        : Quantities.duration(text, Duration.ofMillis(1), MAX_EXPIRY).toMillis();
  }
}
