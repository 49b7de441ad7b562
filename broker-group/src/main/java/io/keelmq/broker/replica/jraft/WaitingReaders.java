package io.keelmq.broker.replica.jraft;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Whether consumers wait for messages at this replica. A consumer does not wait between an answer
 * and its next request, so it counts for a while longer. Thread-safe; never blocks.
 */
public final class WaitingReaders {

  static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final BooleanSupplier waitsNow;
  private final LongSupplier nanos;
  private volatile long seenNanos;

  public WaitingReaders(BooleanSupplier waitsNow, LongSupplier nanos) {
    this.waitsNow = waitsNow;
    this.nanos = nanos;
    this.seenNanos = nanos.getAsLong() - REMEMBERED_NANOS;
  }

  public boolean exist() {
    long now = nanos.getAsLong();
    if (waitsNow.getAsBoolean()) {
      seenNanos = now;
    }
    return now - seenNanos < REMEMBERED_NANOS;
  }
}
