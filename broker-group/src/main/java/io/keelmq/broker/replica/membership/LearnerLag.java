package io.keelmq.broker.replica.membership;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.LongSupplier;

/**
 * How far a learner is behind its group, in time. The learner asks the leader for its applied index
 * once a round. When it has that entry, it has everything that was acknowledged before it asked. So
 * the lag is never too low, needs no common clock, and grows while the leader is out of reach.
 *
 * <p>Thread-safe: its lock guards all fields. One thread asks.
 */
public final class LearnerLag {

  /** An hour of answers. Without the further ones, the lag is too high for a while. */
  static final int MAX_MARKS = 3_600;

  /** The leader had applied at most this entry at this time. */
  private record Mark(long index, long nanos) {}

  private final LongSupplier nanos;
  private final Deque<Mark> ahead = new ArrayDeque<>();
  private long askedNanos;
  private OptionalLong completeNanos = OptionalLong.empty();

  public LearnerLag(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /** Call this before a question to the leader. */
  public synchronized void asks() {
    askedNanos = nanos.getAsLong();
  }

  /**
   * @param leaderIndex the answer to the last question; 0 if the leader does not tell
   * @param ownIndex the last entry that this replica has applied and stored
   */
  public synchronized void answered(long leaderIndex, long ownIndex) {
    pass(ownIndex);
    if (leaderIndex > 0 && ahead.size() < MAX_MARKS) {
      ahead.add(new Mark(leaderIndex, askedNanos));
    }
  }

  /** Empty until this replica has reached one of the leader's answers. */
  public synchronized Optional<Duration> at(long ownIndex) {
    pass(ownIndex);
    return completeNanos.isEmpty()
        ? Optional.empty()
        : Optional.of(Duration.ofNanos(nanos.getAsLong() - completeNanos.getAsLong()));
  }

  private void pass(long ownIndex) {
    while (!ahead.isEmpty() && ahead.peek().index() <= ownIndex) {
      completeNanos = OptionalLong.of(ahead.remove().nanos());
    }
  }
}
