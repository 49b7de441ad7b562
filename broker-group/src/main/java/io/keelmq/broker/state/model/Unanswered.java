package io.keelmq.broker.state.model;

/**
 * The deliveries of a batch that ended without an answer, because the consumer went away or the
 * lease expired. A consumer that prefetches may never have shown these messages to the application,
 * so such deliveries are counted apart from the attempts. Immutable.
 *
 * @param times such deliveries since the application last failed the messages
 * @param isAttempt whether the latest delivery counts as an attempt. While the batch is leased:
 *     whether it will count if the lease expires
 */
public record Unanswered(int times, boolean isAttempt) {
  public static final Unanswered NONE = new Unanswered(0, true);

  /** After one more delivery that ended without an answer, and did not count as an attempt. */
  public Unanswered again() {
    return new Unanswered(times == Integer.MAX_VALUE ? times : times + 1, false);
  }

  public Unanswered asAttempt(boolean counts) {
    return counts == isAttempt ? this : new Unanswered(times, counts);
  }
}
