package io.keelmq.broker.replica.datadir;

import java.time.Duration;
import java.util.Arrays;

/**
 * The usual time of the log's latest forces. Each sample is the mean of the forces between two
 * polls, and the result is the median of the last samples, so a single long force does not change
 * it. Owned by the thread that polls; any thread may read the result.
 */
public final class RecentForces {
  /** Three seconds of a busy log. */
  static final int SAMPLES = 15;

  private final long[] samples = new long[SAMPLES];
  private long taken;
  private long lastForces;
  private long lastNanos;
  private volatile long medianNanos;

  /** Takes the log's counters: the number of its forces, and their total time. */
  public void poll(long forces, long nanos) {
    if (forces == lastForces) {
      return;
    }
    samples[(int) (taken++ % SAMPLES)] = (nanos - lastNanos) / (forces - lastForces);
    lastForces = forces;
    lastNanos = nanos;
    if (taken >= SAMPLES) {
      long[] sorted = samples.clone();
      Arrays.sort(sorted);
      medianNanos = sorted[SAMPLES / 2];
    }
  }

  /** Zero while there are too few samples. */
  public Duration usual() {
    return Duration.ofNanos(medianNanos);
  }
}
