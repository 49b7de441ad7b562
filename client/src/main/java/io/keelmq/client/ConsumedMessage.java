package io.keelmq.client;

import io.keelmq.client.consume.LeasedMessage;
import io.keelmq.v1.SettlementKind;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;

/**
 * A message that is leased to a {@link Consumer}: hidden from the others of its group until it is
 * settled or its lease ends. Thread-safe.
 *
 * <p>Only the first of {@link #ack}, {@link #nack} and {@link #deadLetter} counts. Repeating it
 * returns the first future; another one fails with {@link IllegalStateException}. The futures
 * complete on the client's thread (callbacks must not block) when the broker has stored the
 * decision, or fail with
 *
 * <ul>
 *   <li>{@link LeaseLost}: nothing was decided; the message is redelivered;
 *   <li>{@link OutcomeUnknown}: a stream broke after the decision was sent, and the lease has
 *       ended, by the decision or before it;
 *   <li>{@link RequestRejected}: the topic or the consumer group was deleted;
 *   <li>{@link ClientClosed}: the consumer was closed before the decision was sent.
 * </ul>
 *
 * A decision waits while no replica is reachable, for as long as the consumer is open.
 */
public final class ConsumedMessage extends ReadMessage {

  private final LeasedMessage leased;

  ConsumedMessage(LeasedMessage leased) {
    super(leased.content());
    this.leased = leased;
  }

  /**
   * The name of the lease at delivery, for logs: the queue's generation, and the log index and
   * ordinal of the grant, separated by '/'. Later leases of a message have a higher log index.
   */
  public String leaseName() {
    return leased.leaseName();
  }

  /** The number of this delivery attempt, from 1. */
  public int attempt() {
    return leased.attempt();
  }

  /**
   * The log time at which the lease ends, as last reported by the broker. With renewal (the
   * default), the broker moves it forward without notice while the consumer's stream lives.
   */
  public Instant deadline() {
    return leased.deadline();
  }

  /** Acknowledges the message: this consumer group never receives it again. */
  public CompletableFuture<Void> ack() {
    return leased.settle(SettlementKind.ACK, 0);
  }

  /**
   * Returns the message to the group: it is redelivered after the delay, to any consumer, or
   * dead-lettered if this was its last attempt. In a FIFO group, this also returns the later
   * messages of the same lease, which are those of its message group: they are redelivered after
   * it, and their own settlements fail with {@link LeaseLost}.
   *
   * @param delay 0 to 12 hours
   */
  public CompletableFuture<Void> nack(Duration delay) {
    return nack(delay, "");
  }

  /**
   * As {@link #nack(Duration)}.
   *
   * @param error for operators: if this was the last attempt, the dead letter keeps 200 characters
   */
  public CompletableFuture<Void> nack(Duration delay, String error) {
    return leased.settle(SettlementKind.NACK, Options.delay(delay).toMillis(), error);
  }

  /** Moves the message to the dead letter topic {@code %DLQ%<group>} at once. */
  public CompletableFuture<Void> deadLetter() {
    return deadLetter("");
  }

  /**
   * As {@link #deadLetter()}.
   *
   * @param error for operators: the dead letter keeps 200 characters
   */
  public CompletableFuture<Void> deadLetter(String error) {
    return leased.settle(SettlementKind.DEAD_LETTER, 0, error);
  }

  /**
   * Ends the lease this long from now instead, also sooner if it is not renewed. While one
   * extension is in progress, another fails with {@link Overloaded}. If the stream breaks before
   * the answer, this can fail with {@link LeaseLost} although the lease was extended. This consumer
   * then receives the message again, as the same attempt.
   *
   * @param time 1 s to 12 h
   * @return the new {@link #deadline}
   */
  public CompletableFuture<Instant> extend(Duration time) {
    return leased.extend(Options.invisible("extend", time).toMillis());
  }
}
