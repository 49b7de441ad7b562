package io.keelmq.broker.replica.retention;

import io.keelmq.raftlog.SegmentSummary;
import io.keelmq.raftlog.SegmentedLog;
import java.util.List;

/**
 * The sizes of a log's segments at one moment. {@link LogUse} tells how much of them is live.
 *
 * @param freeableBefore segments that end before this index need no further snapshot
 * @param slack dead bytes that are tolerated, however few live bytes there are
 */
record LogSpace(List<SegmentSummary> sealed, long freeableBefore, long activeBytes, long slack) {

  static LogSpace of(SegmentedLog log, long slack) {
    List<SegmentSummary> sealed = log.sealedSegments();
    return new LogSpace(sealed, log.logicalFirst() - 1, log.bytesAfter(lastIndex(sealed)), slack);
  }

  private static long lastIndex(List<SegmentSummary> sealed) {
    return sealed.isEmpty() ? 0 : sealed.getLast().lastIndex();
  }

  /** For more dead bytes than this, the snapshots that free them will follow. */
  long worthBytes() {
    return Math.max(slack, DeadBytes.LEAST_BYTES);
  }

  /** Whether the log is large enough for a relocation or a new segment to help. */
  boolean mayFreeSpace(boolean urgent) {
    if (activeBytes + bytesBefore(Long.MAX_VALUE) > worthBytes()) {
      return true;
    }
    return !sealed.isEmpty() && (urgent || bytesBefore(freeableBefore) > slack);
  }

  /** Whether a sealed segment cannot be freed before another snapshot. */
  boolean waitsForSnapshot() {
    return !sealed.isEmpty() && lastIndex(sealed) >= freeableBefore;
  }

  private long bytesBefore(long index) {
    return sealed.stream()
        .filter(segment -> segment.lastIndex() < index)
        .mapToLong(SegmentSummary::bytes)
        .sum();
  }
}
