package io.keelmq.chaos.checks;

import io.keelmq.chaos.checks.Event.LeaseName;
import io.keelmq.chaos.checks.Event.Outcome;
import java.util.Collections;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * An acknowledged message is never redelivered. Any other message is redelivered only if its lease
 * ended or it was released; after a nack, not before its delay has passed.
 *
 * <p>Deadlines are in log time, which is at most {@link #TOLERANCE_MILLIS} ahead of this machine's
 * wall clock, and runs at most a tenth faster than real time.
 */
public final class RedeliveryExplained extends LeaseCheck {

  /** The cause of a redelivery. */
  public enum Cause {
    NACK,
    RELEASE,
    /** An earlier message of its message group was released. */
    BLOCKED,
    CONSUMER_LEFT,
    DEADLINE,
    /** The stream broke before the answer to an extension arrived. */
    LOST_EXTENSION,
    /** Brokers were being killed: the consumer's stream broke, or its lease was not renewed. */
    PAUSE,
    /** The consumer handed it out late, after its lease had ended and others could receive it. */
    HANDED_OUT_LATE
  }

  static final long TOLERANCE_MILLIS = 100;

  private final Timeline timeline;
  private final Map<Cause, Long> causes = new EnumMap<>(Cause.class);

  RedeliveryExplained(Timeline timeline) {
    super("acknowledged messages are not redelivered, others only after the end of their lease");
    this.timeline = timeline;
  }

  /** The number of redeliveries, by cause. */
  Map<Cause, Long> causes() {
    return Collections.unmodifiableMap(causes);
  }

  @Override
  void beforeTook(Event.Took took, MessageState messageState, LeaseName done) {
    if (done != null) {
      if (took.lease().compareTo(done) >= 0) {
        report("delivered after its acknowledgement had succeeded: " + took);
      } else {
        late(took, messageState);
      }
    } else if (messageState.isStale(took)) {
      late(took, messageState);
    } else if (messageState.deliveries > 0) {
      explain(took, messageState);
    }
  }

  @Override
  void settled(Event.Settled event, MessageState messageState) {
    boolean valid =
        event.outcome() == Outcome.FAIL
            && event.how() == Event.Settling.ACK
            && messageState.leftNanos == 0
            && messageState.nackNanos == 0
            && messageState.releaseNanos == 0
            && messageState.deadNanos == 0
            && messageState.cutNanos == 0
            && !expired(messageState, event.nanos())
            && timeline.pausedNanos(messageState.grantedNanos, event.nanos()) == 0;
    if (valid) {
      report(
          "refused to acknowledge " + messageState + " although its lease had not ended: " + event);
    }
  }

  @Override
  void settledLate(Event.Settled event, MessageState messageState) {
    boolean taken = event.lease().compareTo(messageState.lease) < 0;
    if (taken && event.outcome() == Outcome.OK && event.how() == Event.Settling.ACK) {
      report(
          "acknowledged with an ended lease while consumer %d had it: %s"
              .formatted(messageState.consumer, event));
    }
  }

  private void explain(Event.Took took, MessageState messageState) {
    boolean paused = timeline.pausedNanos(messageState.grantedNanos, took.nanos()) > 0;
    boolean expired = expired(messageState, took.nanos());
    if (messageState.nackNanos != 0) {
      long waitedMillis = TimeUnit.NANOSECONDS.toMillis(took.nanos() - messageState.nackNanos);
      // In a FIFO group only the lowest message of a lease is delayed; the others wait for it.
      boolean otherwise =
          messageState.behindOther
              || messageState.leftNanos != 0
              || messageState.cutNanos != 0
              || expired
              || paused;
      if (!otherwise && waitedMillis < messageState.nackMillis * 9 / 10 - TOLERANCE_MILLIS) {
        report(
            "redelivered %d ms after a nack with a delay of %d ms: %s"
                .formatted(waitedMillis, messageState.nackMillis, took));
      }
      count(Cause.NACK);
    } else if (messageState.releaseNanos != 0) {
      count(Cause.RELEASE);
    } else if (messageState.cutNanos != 0) {
      count(Cause.BLOCKED);
    } else if (messageState.leftNanos != 0) {
      count(Cause.CONSUMER_LEFT);
    } else if (messageState.isLostExtension(took)) {
      count(Cause.LOST_EXTENSION);
    } else if (expired) {
      count(Cause.DEADLINE);
    } else if (paused) {
      count(Cause.PAUSE);
    } else {
      report(
          "redelivered without a reason: consumer %d has had it for %d ms (deadline in %d ms): %s"
              .formatted(
                  messageState.consumer,
                  TimeUnit.NANOSECONDS.toMillis(took.nanos() - messageState.tookNanos),
                  messageState.earliestEndMillis - timeline.wallMillis(took.nanos()),
                  took));
    }
  }

  /**
   * After a pause, a client hands out messages that it received before, and cannot know that
   * another consumer has them. Two valid leases at the same time are an error.
   */
  private void late(Event.Took took, MessageState messageState) {
    long leftMillis = took.deadlineMillis() - timeline.wallMillis(took.nanos());
    long grantedNanos = timeline.nanos(took.deadlineMillis() - messageState.group.leaseMillis());
    boolean explained =
        leftMillis <= TOLERANCE_MILLIS
            || timeline.pausedNanos(grantedNanos, took.nanos()) > 0
            || settledSince(messageState);
    if (!explained) {
      report(
          "delivered with %d ms left of its lease, after another consumer had got it: %s"
              .formatted(leftMillis, took));
    }
    count(Cause.HANDED_OUT_LATE);
  }

  private static boolean settledSince(MessageState messageState) {
    return messageState.nackNanos != 0
        || messageState.releaseNanos != 0
        || messageState.leftNanos != 0;
  }

  /** Renewed leases do not expire while their consumer is alive and connected. */
  private boolean expired(MessageState messageState, long nanos) {
    return !messageState.renews
        && messageState.mayHaveExpired(timeline.wallMillis(nanos) + TOLERANCE_MILLIS);
  }

  private void count(Cause cause) {
    causes.merge(cause, 1L, Long::sum);
  }
}
