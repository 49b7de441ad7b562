package io.keelmq.broker.replica.snapshot;

import java.time.Duration;

/**
 * When a replica takes a snapshot by itself: when its log has grown by {@code bytes} since the last
 * one, or by {@code agedBytes} if the last one is older than {@code age}. Never by time alone: an
 * idle group needs no snapshot, and JRaft would truncate its whole log.
 *
 * <p>A follower that was away catches up from the log if it needs only entries after the last
 * snapshot but one; otherwise it gets a snapshot. Large values need no additional disk space,
 * because the segments are kept anyway.
 *
 * @param keptBytes the most log that is kept for a returning follower once retention has deleted
 *     everything before it
 */
public record SnapshotPolicy(long bytes, Duration age, long agedBytes, long keptBytes) {

  private static final long KEPT_BYTES = 4L << 30;

  public static final SnapshotPolicy DEFAULT =
      new SnapshotPolicy(4L << 30, Duration.ofMinutes(30), 64L << 20);

  public SnapshotPolicy {
    if (bytes < 1 || agedBytes < 1 || age.isNegative() || age.isZero()) {
      throw new IllegalArgumentException(
          "snapshots after %d bytes, or %d and %s: expected 1 or more"
              .formatted(bytes, agedBytes, age));
    }
  }

  public SnapshotPolicy(long bytes, Duration age, long agedBytes) {
    this(bytes, age, agedBytes, KEPT_BYTES);
  }

  /**
   * @param grown bytes appended since the last snapshot
   * @param sinceNanos how long ago that was
   */
  boolean due(long grown, long sinceNanos) {
    return grown >= bytes || (grown >= agedBytes && sinceNanos >= age.toNanos());
  }
}
