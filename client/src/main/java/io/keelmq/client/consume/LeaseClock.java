package io.keelmq.client.consume;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Determines when a lease that is not renewed has certainly ended: no later than its length after
 * the message arrived, because it was granted before, or after the answer to an extension.
 * Immutable.
 */
final class LeaseClock {

  private static final long LEAST_MARGIN_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  private final LongSupplier nanos;
  private final boolean renewed;
  private final long invisibleNanos;

  LeaseClock(LongSupplier nanos, boolean renewed, long invisibleNanos) {
    this.nanos = nanos;
    this.renewed = renewed;
    this.invisibleNanos = invisibleNanos;
  }

  long nanoTime() {
    return nanos.getAsLong();
  }

  /** True when the message's lease has expired, unless the broker was slow to end it. */
  boolean isOver(LeasedMessage message) {
    return !renewed && nanos.getAsLong() - endNanos(message) >= 0;
  }

  /** True when so little of the lease is left that a release may just reach the broker in time. */
  boolean endsSoon(LeasedMessage message) {
    long marginNanos = Math.max(LEAST_MARGIN_NANOS, invisibleNanos / 10);
    return !renewed && nanos.getAsLong() + marginNanos - endNanos(message) >= 0;
  }

  private long endNanos(LeasedMessage message) {
    return message.extendedToNanos().orElse(message.arrivedNanos() + invisibleNanos);
  }
}
