package io.keelmq.broker.replica.retention;

import java.util.concurrent.atomic.LongAdder;

/** Counters of a replica's retention since it was opened. Thread-safe. */
public final class RetentionCounters {

  public final LongAdder relocatedRows = new LongAdder();
  public final LongAdder relocatedBytes = new LongAdder();

  /** How often a queue was trimmed because of its size, and because of low disk space. */
  public final LongAdder trimsBySize = new LongAdder();

  public final LongAdder trimsByDisk = new LongAdder();

  /** Bytes of the log at the last check as leader; 0 before the first one. */
  public volatile long liveBytes;

  public volatile long deadBytes;
}
