package io.keelmq.broker.replica.snapshot;

import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/** Counters of a replica's snapshots since it was opened. Thread-safe. */
public final class SnapshotCounters {

  /** Duration of the last snapshot taken here, from the request to its publication. */
  public volatile long lastMillis;

  /** Snapshots that were installed from another replica. */
  public final LongAdder installs = new LongAdder();

  public final LongAdder failedDownloads = new LongAdder();
  public final LongAdder segmentsCopied = new LongAdder();

  /** Segments that the receiver had already, or kept from an earlier attempt. */
  public final LongAdder segmentsSkipped = new LongAdder();

  public final LongAdder bytesCopied = new LongAdder();

  /** Segments that an operator provided; see {@link SeedFolder}. */
  public final LongAdder seedSegments = new LongAdder();

  public final LongAdder seedBytes = new LongAdder();

  /** Seeds that were damaged, or of another log. */
  public final LongAdder seedRefused = new LongAdder();

  /** Segments of the log that were deleted because they contained no live message. */
  public final LongAdder freedSegments = new LongAdder();

  /** Bytes of segments that were deleted since the last snapshot, which still links to them. */
  public final AtomicLong freedBytes = new AtomicLong();

  /**
   * Bytes of deleted segments that a replaced snapshot still links to, for a receiver or a backup.
   */
  public volatile long lentBytes;
}
