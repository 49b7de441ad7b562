package io.keelmq.raftlog;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;

/** Counters of one log since it was opened. The log thread counts, any thread reads. */
public final class LogStats {

  private final LongSupplier nanos;
  private final LongAdder forces = new LongAdder();
  private final LongAdder forceNanos = new LongAdder();
  private final LongAdder records = new LongAdder();
  private final LongAdder bytes = new LongAdder();
  private final LongAdder rolls = new LongAdder();
  private final LongAdder rebuiltSidecars = new LongAdder();
  private volatile boolean forcing;
  private volatile long forceBegan;

  LogStats(LongSupplier nanos) {
    this.nanos = nanos;
  }

  public long forces() {
    return forces.sum();
  }

  public long forceNanos() {
    return forceNanos.sum();
  }

  /** How long the current force has been running, in nanoseconds; 0 if none is. */
  public long runningForceNanos() {
    return forcing ? Math.max(0, nanos.getAsLong() - forceBegan) : 0;
  }

  public long appendedRecords() {
    return records.sum();
  }

  /** Includes the records' headers. */
  public long appendedBytes() {
    return bytes.sum();
  }

  /** Segments sealed because they were full. */
  public long rolls() {
    return rolls.sum();
  }

  /** Sidecars that were damaged, and were rebuilt. */
  public long rebuiltSidecars() {
    return rebuiltSidecars.sum();
  }

  void rebuiltSidecar() {
    rebuiltSidecars.increment();
  }

  void appended(long recordCount, long byteCount) {
    records.add(recordCount);
    bytes.add(byteCount);
  }

  void rolled() {
    rolls.increment();
  }

  void forceBegins() {
    forceBegan = nanos.getAsLong();
    forcing = true;
  }

  void forceEnded() {
    long took = nanos.getAsLong() - forceBegan;
    forcing = false;
    forces.increment();
    forceNanos.add(took);
  }
}
