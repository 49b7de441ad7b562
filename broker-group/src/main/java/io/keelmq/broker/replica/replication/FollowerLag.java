package io.keelmq.broker.replica.replication;

import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongUnaryOperator;

/**
 * Decides whether the leader should slow down for a follower. A majority commits without the
 * slowest follower, and serving that one from disk is slower still. So under lasting full load it
 * would fall behind until it needs a snapshot, again and again. A follower that stores nothing
 * slows nobody down.
 *
 * <p>Any thread may report progress; one thread checks.
 */
public final class FollowerLag {
  static final long BEHIND_BYTES = 128L << 20;
  static final long CAUGHT_UP_BYTES = 16L << 20;

  /** A follower that catches up may store nothing for some seconds. */
  private static final int REMEMBERED_CHECKS = 5;

  /** The last entry of each follower that has stored any since the last check. */
  private final Map<String, Long> stored = new ConcurrentHashMap<>();

  private boolean behind;

  /** The last entry of the slowest follower, at the last check that found it behind. */
  private volatile long slowestIndex;

  /** The number of checks since a follower was behind, up to {@link #REMEMBERED_CHECKS}. */
  private volatile int checksSinceBehind = REMEMBERED_CHECKS;

  public void stored(String follower, long lastIndex) {
    stored.put(follower, lastIndex);
  }

  /**
   * Call this every second.
   *
   * @param bytesAfter the size of the leader's log after an entry
   */
  public boolean isAnyBehind(LongUnaryOperator bytesAfter) {
    long limit = behind ? CAUGHT_UP_BYTES : BEHIND_BYTES;
    OptionalLong slowest = stored.values().stream().mapToLong(Long::longValue).min();
    behind = slowest.isPresent() && bytesAfter.applyAsLong(slowest.getAsLong()) > limit;
    if (behind) {
      slowestIndex = slowest.getAsLong();
    }
    stored.clear();
    checksSinceBehind = behind ? 0 : Math.min(REMEMBERED_CHECKS, checksSinceBehind + 1);
    return behind;
  }

  /** The last entry of the slowest follower, if it was behind at one of the last checks. */
  public OptionalLong catchingUpAfter() {
    return checksSinceBehind < REMEMBERED_CHECKS
        ? OptionalLong.of(slowestIndex)
        : OptionalLong.empty();
  }
}
