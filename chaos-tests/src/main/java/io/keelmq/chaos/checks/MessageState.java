package io.keelmq.chaos.checks;

import io.keelmq.chaos.checks.Event.LeaseName;
import io.keelmq.chaos.checks.Event.Outcome;

/**
 * One message from the point of view of one consumer group, from when it can be delivered until it
 * is acknowledged: its last delivery and the decisions since. Owned by {@link MessageStates}.
 */
final class MessageState {

  static final long UNSEEN = Long.MIN_VALUE;

  final ConsumerGroupRules group;
  final int queue;
  final long offset;

  /** When it was first known to be in its queue. */
  long visibleNanos = UNSEEN;

  /** The number of deliveries in the history. */
  int deliveries;

  int attempt;
  LeaseName lease;
  int consumer;
  boolean renews;
  long tookNanos;

  /** When its lease was granted, which is before its consumer handed it out. */
  long grantedNanos;

  /** The earliest and the latest log time at which the lease may end. */
  long earliestEndMillis;

  long latestEndMillis;

  private long extendedToMillis;
  private long extendMillis;

  /** Whether an extension was sent and has not succeeded as far as its consumer knows. */
  private boolean extending;

  /** When its consumer left, 0 if it has not. */
  long leftNanos;

  boolean returned;

  /** When a decision was sent that may have succeeded; 0 if there is none. */
  long ackNanos;

  long nackNanos;
  long nackMillis;
  long releaseNanos;
  long deadNanos;
  Outcome nackOutcome = Outcome.UNKNOWN;
  Outcome releaseOutcome = Outcome.UNKNOWN;

  /**
   * FIFO: when an earlier message of the same lease was released, and this one with it; 0 if not.
   */
  long cutNanos;

  /** FIFO: whether another message comes before it in its lease. */
  boolean behindOther;

  /** For {@link NeverHidden}: a later due time invalidates an earlier one. */
  int dueVersion;

  boolean due;

  /** FIFO: whether only an earlier message prevents its delivery. */
  boolean heldBack;

  long hungryAtDue;
  long askingAtDue;

  MessageState(ConsumerGroupRules group, int queue, long offset) {
    this.group = group;
    this.queue = queue;
    this.offset = offset;
  }

  /** Whether this delivery belongs to an older lease than the last known delivery. */
  boolean isStale(Event.Took took) {
    return deliveries > 0 && took.lease().compareTo(lease) < 0;
  }

  /**
   * Whether this delivery replaces the lost answer to an extension. The extension has moved the
   * message to a new lease, and the leader delivers every lease that a new stream does not list.
   */
  boolean isLostExtension(Event.Took took) {
    return extending
        && took.consumer() == consumer
        && took.attempt() == attempt
        && took.deadlineMillis() >= extendedToMillis;
  }

  void take(Event.Took took, long granted, boolean renewed, boolean behind) {
    deliveries++;
    attempt = took.attempt();
    lease = took.lease();
    consumer = took.consumer();
    renews = renewed;
    tookNanos = took.nanos();
    grantedNanos = granted;
    earliestEndMillis = took.deadlineMillis();
    latestEndMillis = took.deadlineMillis();
    leftNanos = 0;
    returned = false;
    extending = false;
    // The redelivery proves that none of these was applied: a settlement ends a lease, and one for
    // an ended lease has no effect after another consumer has received the message.
    ackNanos = 0;
    nackNanos = 0;
    releaseNanos = 0;
    deadNanos = 0;
    cutNanos = 0;
    behindOther = behind;
    nackOutcome = Outcome.UNKNOWN;
    releaseOutcome = Outcome.UNKNOWN;
  }

  /**
   * An extension was sent; until it is answered the lease may end at the old time or at the new
   * one.
   */
  void extend(long millis, long wallMillis) {
    // Log time runs at most a tenth faster.
    extendedToMillis = wallMillis + millis * 9 / 10;
    earliestEndMillis = Math.min(earliestEndMillis, extendedToMillis);
    latestEndMillis = Math.max(latestEndMillis, wallMillis + millis);
    extendMillis = millis;
    extending = true;
  }

  void extended(long wallMillis) {
    extending = false;
    earliestEndMillis = extendedToMillis;
    latestEndMillis = wallMillis + extendMillis;
  }

  /** The decision changed nothing. */
  void refused(Event.Settling how) {
    switch (how) {
      case ACK -> ackNanos = 0;
      case NACK -> nackNanos = 0;
      case RELEASE -> releaseNanos = 0;
      case DEAD_LETTER -> deadNanos = 0;
      case EXTEND -> {}
    }
  }

  /** Whether a final decision was sent and has not been refused. */
  boolean mayBeDone() {
    return ackNanos != 0 || deadNanos != 0;
  }

  /** Whether the decision concerns the last delivery. */
  boolean isOf(int byConsumer, LeaseName name) {
    return deliveries > 0 && consumer == byConsumer && lease.equals(name);
  }

  /** Whether the lease may have expired. */
  boolean mayHaveExpired(long wallMillis) {
    return wallMillis >= earliestEndMillis;
  }

  /** Whether the message may never be delivered again, as far as is known. */
  boolean mayBeOver(long wallMillis) {
    if (deliveries == 0) {
      return false;
    }
    boolean lastAttempt = attempt >= group.maxAttempts();
    return mayBeDone()
        || (lastAttempt && (nackNanos != 0 || leftNanos != 0 || mayHaveExpired(wallMillis)));
  }

  @Override
  public String toString() {
    return "group %s queue %d offset %d".formatted(group.name(), queue, offset);
  }
}
