package io.keelmq.broker.replica.jraft;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.DoubleSupplier;
import java.util.function.LongSupplier;

/**
 * How much of the machine's CPU time is in use, or of the container's quota. It is measured only
 * while callers ask, so an idle broker pays nothing. Thread-safe.
 */
public final class CpuLoad implements DoubleSupplier {

  private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private final LongSupplier nanos;
  private final AtomicLong measuredNanos;
  private volatile double latest;

  public CpuLoad(LongSupplier nanos) {
    this.nanos = nanos;
    this.measuredNanos = new AtomicLong(nanos.getAsLong());
  }

  /** The last measurement, from 0 to 1; 0 or less if there is none. Does not block. */
  @Override
  public double getAsDouble() {
    long now = nanos.getAsLong();
    long measured = measuredNanos.get();
    if (now - measured >= PERIOD_NANOS && measuredNanos.compareAndSet(measured, now)) {
      // The JDK reads files for it.
      var unused = RaftTimers.after(0, this::measure);
    }
    return latest;
  }

  private void measure() {
    if (ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
      latest = system.getCpuLoad();
    }
  }
}
