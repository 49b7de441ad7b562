package io.keelmq.client.consume;

import io.keelmq.v1.SettlementKind;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;

/**
 * A decision on one leased message, or an extension of its lease, from the application's call to
 * the broker's answer.
 */
final class Settling {

  /** Brokers keep no more characters. */
  private static final int MAX_ERROR = 200;

  private final LeasedMessage message;
  private final SettlementKind kind;
  private final long millis;
  private final String error;
  private final boolean mayWait;
  private final CompletableFuture<Void> decided;
  private final CompletableFuture<Instant> extended;

  /**
   * Owned by the loop: the number of later messages of the lease that are returned with this one.
   */
  int companions;

  Settling(LeasedMessage message, SettlementKind kind, long millis) {
    this(message, kind, millis, "", false);
  }

  Settling(LeasedMessage message, SettlementKind kind, long millis, String error, boolean mayWait) {
    this.mayWait = mayWait;
    this.error = error.substring(0, Math.min(error.length(), MAX_ERROR));
    this.message = message;
    this.kind = kind;
    this.millis = millis;
    boolean extension = kind == SettlementKind.EXTEND;
    decided = extension ? null : new CompletableFuture<>();
    extended = extension ? new CompletableFuture<>() : null;
  }

  LeasedMessage message() {
    return message;
  }

  SettlementKind kind() {
    return kind;
  }

  long millis() {
    return millis;
  }

  String error() {
    return error;
  }

  /** Whether neither the application nor a later message waits for the decision. */
  boolean mayWait() {
    return mayWait;
  }

  boolean isExtension() {
    return extended != null;
  }

  /** The messages that count against the consumer's limit until this decision is written. */
  int counted() {
    return isExtension() ? 0 : (message.lapsed ? 0 : 1) + companions;
  }

  CompletableFuture<Void> decided() {
    return decided;
  }

  CompletableFuture<Instant> extended() {
    return extended;
  }

  void succeed() {
    if (isExtension()) {
      extended.complete(message.deadline());
    } else {
      decided.complete(null);
    }
  }

  void fail(RuntimeException why) {
    if (isExtension()) {
      extended.completeExceptionally(why);
    } else {
      decided.completeExceptionally(why);
    }
  }
}
