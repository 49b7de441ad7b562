package io.keelmq.client.consume;

import io.keelmq.client.LeaseLost;
import io.keelmq.client.ReadMessage;
import io.keelmq.v1.LeaseRef;
import io.keelmq.v1.SettlementKind;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A message that a broker group has leased to this consumer, with the decision on it. Applications
 * see it as a {@code ConsumedMessage}. Thread-safe, except the fields that the loop owns.
 */
public final class LeasedMessage {

  private final ConsumeSession session;
  private final ReadMessage content;
  private final LeaseRef firstLease;
  private final int attempt;
  private final long arrivedNanos;
  private final AtomicReference<Settling> decision = new AtomicReference<>();

  private final AtomicBoolean taken = new AtomicBoolean();

  /** Changed only by the loop, when a lease is split. */
  private volatile Lease lease;

  private volatile long deadlineMillis;

  /** Set once by the loop, when this consumer has lost the lease. */
  private volatile LeaseLost gone;

  /** Owned by the loop: the extension in progress, and the decision that waits for it. */
  Settling extending;

  Settling afterExtension;

  /**
   * Owned by the loop: the lease expired before a decision, and the message counts against no
   * limit.
   */
  boolean lapsed;

  private volatile OptionalLong extendedToNanos = OptionalLong.empty();

  LeasedMessage(
      ConsumeSession session,
      Lease lease,
      int attempt,
      long deadlineMillis,
      long arrivedNanos,
      ReadMessage content) {
    this.session = session;
    this.content = content;
    this.lease = lease;
    this.firstLease = lease.ref();
    this.attempt = attempt;
    this.deadlineMillis = deadlineMillis;
    this.arrivedNanos = arrivedNanos;
  }

  /** The session with its broker group. */
  ConsumeSession session() {
    return session;
  }

  public ReadMessage content() {
    return content;
  }

  /** The lease at delivery: generation/log index/ordinal. */
  public String leaseName() {
    return firstLease.getGeneration()
        + "/"
        + firstLease.getLogIndex()
        + "/"
        + firstLease.getOrdinal();
  }

  /** From 1. */
  public int attempt() {
    return attempt;
  }

  /** The log time at which the lease ends, as last reported by the broker. */
  public Instant deadline() {
    return Instant.ofEpochMilli(deadlineMillis);
  }

  /**
   * Decides on the message, unless the application has already done so.
   *
   * @param millis with NACK: the delay before redelivery
   * @return completes when the broker has stored the decision; the future of the first decision if
   *     that is of the same kind, otherwise a failed one
   */
  public CompletableFuture<Void> settle(SettlementKind kind, long millis) {
    return settle(kind, millis, "");
  }

  /** The same with an error, which the message keeps if it becomes a dead letter. */
  public CompletableFuture<Void> settle(SettlementKind kind, long millis, String error) {
    return settle(kind, millis, error, false);
  }

  /**
   * Takes the message from those that wait, to give it to the application or to release it.
   *
   * @return false if another thread was faster
   */
  boolean take() {
    return taken.compareAndSet(false, true);
  }

  /** Acknowledges the message soon, in one request with the messages that follow it. */
  void acknowledgeWithOthers() {
    settle(SettlementKind.ACK, 0, "", true);
  }

  private CompletableFuture<Void> settle(
      SettlementKind kind, long millis, String error, boolean mayWait) {
    var mine = new Settling(this, kind, millis, error, mayWait);
    if (decision.compareAndSet(null, mine)) {
      if (kind == SettlementKind.NACK || kind == SettlementKind.RELEASE) {
        // At once: a thread that checks a later message of the lease can be faster than the loop.
        lease.returned(offset());
      }
      session.settle(mine);
      return mine.decided();
    }
    Settling first = decision.get();
    if (first.kind() == kind) {
      return first.decided();
    }
    mine.fail(
        new IllegalStateException(
            "%s: %s has no effect after %s".formatted(this, kind, first.kind())));
    return mine.decided();
  }

  /** Moves the end of the lease to this long from now, and returns it. */
  public CompletableFuture<Instant> extend(long millis) {
    if (decision.get() != null) {
      return CompletableFuture.failedFuture(
          new IllegalStateException(this + " is settled: its lease cannot be extended"));
    }
    var settling = new Settling(this, SettlementKind.EXTEND, millis);
    session.settle(settling);
    return settling.extended();
  }

  long offset() {
    return content.offset();
  }

  int recordSize() {
    return content.recordSize();
  }

  /** Empty if there is none, or the bytes are not a valid message. */
  String messageGroup() {
    try {
      return content.messageGroup();
    } catch (IllegalStateException e) {
      return "";
    }
  }

  /** In a FIFO group: whether the broker takes the later messages of its lease back with it. */
  boolean isSettledInOrder() {
    return lease.isInQueueOrder() || !messageGroup().isEmpty();
  }

  /** In a FIFO group: an earlier message of its lease was returned, and this one with it. */
  boolean isAfterReturned() {
    return lease.isAfterReturned(offset()) && isSettledInOrder();
  }

  /** True if the application has returned the message to its group. */
  boolean isReturned() {
    Settling first = decision.get();
    return first != null
        && (first.kind() == SettlementKind.NACK || first.kind() == SettlementKind.RELEASE);
  }

  long arrivedNanos() {
    return arrivedNanos;
  }

  /** By the client's clock; empty if the lease was not extended. */
  OptionalLong extendedToNanos() {
    return extendedToNanos;
  }

  Lease lease() {
    return lease;
  }

  void moveTo(Lease divided) {
    lease = divided;
  }

  void extended(long newDeadlineMillis, long toNanos) {
    deadlineMillis = newDeadlineMillis;
    extendedToNanos = OptionalLong.of(toNanos);
  }

  Optional<LeaseLost> gone() {
    return Optional.ofNullable(gone);
  }

  void gone(LeaseLost why) {
    gone = why;
  }

  @Override
  public String toString() {
    return content.toString();
  }
}
