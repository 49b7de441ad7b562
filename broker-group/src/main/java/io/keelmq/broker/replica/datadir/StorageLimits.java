package io.keelmq.broker.replica.datadir;

import java.time.Duration;

/**
 * A replica's requirements for its disk. Immutable.
 *
 * @param stall if a force takes longer, the disk is considered broken and the replica does not lead
 * @param minFreeBytes below this the replica is low on disk; 0 to use {@link #minFreePercent}
 * @param minFreePercent of the whole disk, and at most {@link #CAP_BYTES} or a hundredth of the
 *     disk, whichever is more
 * @param standAfter how long after its start the replica does not stand for election
 */
public record StorageLimits(
    Duration stall, long minFreeBytes, double minFreePercent, Duration standAfter) {

  /** On a large disk, a percentage would reserve more space than recovery needs. */
  private static final long CAP_BYTES = 1L << 30;

  public static final StorageLimits DEFAULT =
      new StorageLimits(Duration.ofSeconds(5), 0, 5, Duration.ZERO);

  public StorageLimits {
    if (stall.toMillis() < 100 || minFreeBytes < 0 || minFreePercent < 0 || minFreePercent > 50) {
      throw new IllegalArgumentException(
          "stall %s, min free %d bytes or %s percent: expected 100ms or more, not negative, at most"
                  .formatted(stall, minFreeBytes, minFreePercent)
              + " 50 percent");
    }
  }

  /** A replica with less free space than this is low on disk. */
  public long lowBelow(long diskBytes) {
    return minFreeBytes > 0
        ? minFreeBytes
        : Math.min(
            Math.max(CAP_BYTES, diskBytes / 100), (long) (diskBytes / 100.0 * minFreePercent));
  }

  /**
   * With this much free space a replica is not low on disk. Between the two limits its status does
   * not change.
   */
  public long enoughFrom(long diskBytes) {
    long low = lowBelow(diskBytes);
    return low + low / 4;
  }

  /**
   * These limits on a disk whose oldest messages are deleted below {@code trimBytes}. That has to
   * begin before sends are refused, so a percentage gives way down to {@link #CAP_BYTES}.
   */
  public StorageLimits below(long trimBytes, long diskBytes) {
    return minFreeBytes == 0
            && trimBytes > CAP_BYTES
            && trimBytes <= enoughFrom(diskBytes)
            && lowBelow(diskBytes) > CAP_BYTES
        ? new StorageLimits(stall, CAP_BYTES, 0, standAfter)
        : this;
  }

  public StorageLimits withStandAfter(Duration value) {
    return new StorageLimits(stall, minFreeBytes, minFreePercent, value);
  }
}
