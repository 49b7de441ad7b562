package io.keelmq.broker.replica.jraft;

import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * Decides whether one step of replication should wait longer for larger batches. A batch costs
 * about the same CPU time whatever its size. So the wait pays while the CPUs are busy and the step
 * runs all the time. Otherwise it would only add latency.
 *
 * <p>Not thread-safe: each step has its own.
 */
public final class CpuShortage {

  static final double BUSY_LOAD = 0.7;

  /** How long the step must have run without a gap. */
  static final long STEADY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  static final long GAP_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

  private final LongSupplier nanoClock;
  private final DoubleSupplier load;
  private long steadySinceNanos;
  private long lastNanos;

  public CpuShortage(LongSupplier nanoClock, DoubleSupplier load) {
    this.nanoClock = nanoClock;
    this.load = load;
    this.lastNanos = nanoClock.getAsLong();
    this.steadySinceNanos = lastNanos;
  }

  /** Call this once for each batch. Returns whether the next one should be larger. */
  public boolean check() {
    long now = nanoClock.getAsLong();
    if (now - lastNanos >= GAP_NANOS) {
      steadySinceNanos = now;
    }
    lastNanos = now;
    return now - steadySinceNanos >= STEADY_NANOS && load.getAsDouble() >= BUSY_LOAD;
  }
}
