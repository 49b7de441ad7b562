package io.keelmq.broker.replica.retention;

import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.broker.replica.snapshot.SnapshotCounters;
import io.keelmq.raftlog.SegmentSummary;
import io.keelmq.raftlog.SegmentedLog;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The disk space of a replica that only waits for snapshots: segments that contain no live message,
 * and deleted ones that the last snapshot still links to. It decides when these snapshots are due.
 *
 * <p>Thread-safe: the timer calls {@link #measure}.
 */
public final class DeadBytes {

  /** Less space is not worth a snapshot. */
  static final long LEAST_BYTES = 16L << 20;

  /** Growth by this much, or by a share of the log if that is more, ends a pause. */
  private static final long FAST_BYTES = 256L << 20;

  private static final int FAST_SHARE = 4;

  /** A dead segment needs up to three snapshots, and so three pauses. */
  private static final int PAUSES_PER_REST = 2;

  /** A snapshot links every segment, so the pause grows with a log that has more than these. */
  private static final int SEGMENTS_PER_PAUSE = 1_024;

  /** A log that grows by less than this between two regular checks is quiet. */
  private static final long QUIET_BYTES = 1L << 20;

  private final SegmentedLog log;
  private final SnapshotCounters counters;
  private final Duration rest;
  private final LongSupplier nanos;

  /** Owned by the timer. */
  private long measuredNanos;

  private volatile long measuredBytes;

  /** The growth of the log in the last period. A log that was just opened is not quiet yet. */
  private volatile long grownBytes = QUIET_BYTES;

  private volatile long neededIndex;

  /**
   * @param rest the time between two regular checks
   */
  public DeadBytes(SegmentedLog log, SnapshotCounters counters, Duration rest, LongSupplier nanos) {
    this.log = log;
    this.counters = counters;
    this.rest = rest;
    this.nanos = nanos;
    this.measuredNanos = nanos.getAsLong();
    this.measuredBytes = log.stats().appendedBytes();
  }

  /** Counts the segments of the last snapshot that were deleted before this process started. */
  public void countLinksIn(Path snapshot) throws IOException {
    String firstLive = "%020d".formatted(log.physicalFirst());
    try (var links = Files.newDirectoryStream(snapshot.resolve(SnapshotFile.LOG), "*.seg")) {
      for (Path link : links) {
        if (link.getFileName().toString().compareTo(firstLive) < 0) {
          counters.freedBytes.addAndGet(Files.size(link));
        }
      }
    } catch (NoSuchFileException e) {
      // There is no snapshot, or the leader's has just replaced it.
    }
  }

  /** Called about once a second. */
  public void measure() {
    long now = nanos.getAsLong();
    if (now - measuredNanos >= rest.toNanos()) {
      long appended = log.stats().appendedBytes();
      grownBytes = appended - measuredBytes;
      measuredBytes = appended;
      measuredNanos = now;
    }
  }

  private long recentBytes() {
    return Math.max(grownBytes, log.stats().appendedBytes() - measuredBytes);
  }

  boolean isQuiet() {
    return recentBytes() < QUIET_BYTES;
  }

  /** Whether the log grows so fast that regular checks would come too late. */
  public boolean isGrowingFast() {
    return recentBytes() >= FAST_BYTES;
  }

  /** Reports the oldest entry that a row refers to. */
  void neededFrom(long index) {
    neededIndex = index;
  }

  /** Whether there are enough of them to take snapshots. */
  boolean areWorthSnapshots() {
    return bytesInLog() + counters.freedBytes.get() >= LEAST_BYTES;
  }

  /**
   * Whether the next of these snapshots is due.
   *
   * @param grown bytes appended since the last snapshot
   * @param sinceNanos how long ago that was
   */
  public boolean isSnapshotDue(long grown, long sinceNanos) {
    return areWorthSnapshots()
        && (counters.freedBytes.get() > 0 || waitForRaft())
        && (sinceNanos >= pause(rest, log.segmentsBefore(Long.MAX_VALUE)).toNanos()
            || (grown >= FAST_BYTES && grown >= liveSegmentBytes() / FAST_SHARE));
  }

  /** Whether a snapshot is needed for its links only, so that Raft may keep its entries. */
  public boolean areOnlyLinks() {
    return areWorthSnapshots() && !waitForRaft();
  }

  /** The time from the end of one snapshot to the next. */
  static Duration pause(Duration rest, int segments) {
    return rest.dividedBy(PAUSES_PER_REST)
        .multipliedBy(Math.max(segments, SEGMENTS_PER_PAUSE))
        .dividedBy(SEGMENTS_PER_PAUSE);
  }

  /** Whether a dead segment has entries that Raft has not forgotten. */
  private boolean waitForRaft() {
    return log.segmentsBefore(neededIndex) > log.segmentsBefore(log.logicalFirst() - 1);
  }

  private long liveSegmentBytes() {
    return log.sealedSegments().stream()
        .skip(log.segmentsBefore(neededIndex))
        .mapToLong(SegmentSummary::bytes)
        .sum();
  }

  private long bytesInLog() {
    int dead = log.segmentsBefore(neededIndex);
    return dead == 0
        ? 0
        : log.sealedSegments().stream().limit(dead).mapToLong(SegmentSummary::bytes).sum();
  }
}
