package io.keelmq.broker.replica.jraft;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * What a replica has heard from leaders since its start: when it last heard one, and how far it has
 * to catch up. Thread-safe: one thread at a time calls {@link #heard}.
 */
public final class LeaderContact {

  private final LongSupplier nanos;
  private volatile long heardNanos;

  /** The first commit index that a leader has named; 0 before that. */
  private volatile long targetIndex;

  LeaderContact(LongSupplier nanos) {
    this.nanos = nanos;
    this.heardNanos = nanos.getAsLong();
  }

  /**
   * @param committedIndex of the leader; 0 until a restarted group has committed again
   */
  void heard(long committedIndex) {
    heardNanos = nanos.getAsLong();
    if (targetIndex == 0) {
      targetIndex = committedIndex;
    }
  }

  /**
   * This replica leads. If it steps down, it has heard no majority for about an election timeout.
   */
  public void leads(long electionTimeoutMillis) {
    long earliest = nanos.getAsLong() - TimeUnit.MILLISECONDS.toNanos(electionTimeoutMillis);
    if (earliest - heardNanos > 0) {
      heardNanos = earliest;
    }
  }

  public long silentMillis() {
    return TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - heardNanos);
  }

  /** Whether a follower has applied everything that was committed when it first heard a leader. */
  public boolean hasCaughtUp(long appliedIndex) {
    return targetIndex > 0 && appliedIndex >= targetIndex;
  }
}
