package io.keelmq.chaos.checks;

import io.keelmq.chaos.checks.Event.LeaseName;
import io.keelmq.chaos.checks.Event.Outcome;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntPredicate;

/**
 * Attempt numbers begin at 1 and rise by one with each delivery. A message that was released
 * without having been processed is redelivered with the same attempt number.
 *
 * <p>An attempt number may be missing if the consumer or the leader died between the grant and the
 * delivery, or if the lease expired while the message waited at its consumer; these are counted. If
 * it is unknown whether the message was processed (its consumer closed or was killed, or brokers
 * were being killed), both numbers are correct.
 */
public final class AttemptsExact extends LeaseCheck {

  private final Timeline timeline;
  private final Map<Integer, Long> lastLeft = new HashMap<>();
  private final IntPredicate renews;
  private long unseen;

  AttemptsExact(Timeline timeline, IntPredicate renews) {
    super("attempts rise by one with each delivery");
    this.timeline = timeline;
    this.renews = renews;
  }

  /** Attempts that no consumer handed out. */
  long unseen() {
    return unseen;
  }

  @Override
  void left(Event.Leaves event, MessageState messageState) {
    lastLeft.put(messageState.group.group(), event.nanos());
  }

  /** A leaving consumer may have been granted messages that it never handed out. */
  void leaves(int group, long nanos) {
    lastLeft.put(group, nanos);
  }

  @Override
  void beforeTook(Event.Took took, MessageState messageState, LeaseName done) {
    if (done != null || messageState.isStale(took)) {
      return;
    }
    if (took.attempt() > messageState.group.maxAttempts()) {
      report(
          "more than the " + messageState.group.maxAttempts() + " attempts of its group: " + took);
    }
    long lowest = messageState.attempt + 1L;
    long highest = lowest;
    if (messageState.deliveries > 0 && mayBeTheSame(took, messageState)) {
      lowest = messageState.attempt;
      highest = mustBeTheSame(messageState) ? messageState.attempt : highest;
    }
    if (took.attempt() < lowest) {
      report("attempt %d, expected %d: %s".formatted(took.attempt(), lowest, took));
    } else if (took.attempt() > highest) {
      long since =
          messageState.deliveries > 0 ? messageState.grantedNanos : messageState.visibleNanos;
      // A dead consumer is granted messages until its broker notices.
      long grantedUntil =
          lastLeft.getOrDefault(messageState.group.group(), Long.MIN_VALUE)
              + NeverHidden.SESSION_NANOS;
      boolean died =
          grantedUntil >= since
              || timeline.pausedNanos(earliestGrant(took, messageState), took.nanos()) > 0;
      if (died || ranOut(took, messageState, took.attempt() - highest)) {
        unseen += took.attempt() - highest;
      } else {
        report(
            "attempt %d, expected %d, and no consumer or leader died meanwhile: %s"
                .formatted(took.attempt(), highest, took));
      }
    }
  }

  /**
   * When the first lost attempt may have been granted. A message can be granted before any reader
   * has seen it, and comes again when that lease has ended.
   */
  private static long earliestGrant(Event.Took took, MessageState messageState) {
    long leasesNanos =
        TimeUnit.MILLISECONDS.toNanos(messageState.group.leaseMillis()) * (took.attempt() - 1);
    return messageState.deliveries > 0
        ? messageState.grantedNanos
        : Math.min(messageState.visibleNanos, took.nanos() - leasesNanos);
  }

  /**
   * After a pause, a consumer does not hand out messages whose leases expired while they waited,
   * unless its leases are renewed. Each attempt that is lost in this way takes the time of one
   * lease.
   */
  private boolean ranOut(Event.Took took, MessageState messageState, long attempts) {
    long sinceNanos =
        messageState.deliveries > 0 ? messageState.tookNanos : messageState.visibleNanos;
    // Log time runs at most a tenth faster.
    long leasesNanos =
        TimeUnit.MILLISECONDS.toNanos(messageState.group.leaseMillis()) * attempts * 9 / 10;
    return !renews.test(took.consumer()) && took.nanos() - sinceNanos >= leasesNanos;
  }

  private boolean mayBeTheSame(Event.Took took, MessageState messageState) {
    return messageState.releaseNanos != 0
        || messageState.cutNanos != 0
        || messageState.returned
        || (messageState.leftNanos != 0 && messageState.nackOutcome != Outcome.OK)
        || messageState.behindOther
        || messageState.isLostExtension(took)
        || took.lease().equals(messageState.lease)
        || timeline.pausedNanos(messageState.grantedNanos, took.nanos()) > 0;
  }

  /** Whether the message was released, and nothing else can have ended the lease. */
  private static boolean mustBeTheSame(MessageState messageState) {
    return messageState.releaseNanos != 0
        && messageState.releaseOutcome == Outcome.OK
        && messageState.nackNanos == 0
        && messageState.leftNanos == 0;
  }
}
