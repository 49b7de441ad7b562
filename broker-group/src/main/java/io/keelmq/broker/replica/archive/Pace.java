package io.keelmq.broker.replica.archive;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Makes the archiver rest between short turns of work, so that a backlog does not delay sends and
 * deliveries. It takes no rest that would let the disks fill. Owned by the archiver's thread.
 */
final class Pace {
  private static final Duration TURN = Duration.ofMillis(1);
  private static final Duration REST = Duration.ofMillis(7);

  /**
   * The leader goes over each body four times. So its rests leave the archive at least twice as
   * fast as the log grows.
   */
  private static final int PASSED_PER_APPENDED_BYTE = 8;

  private final LongSupplier nanos;
  private final Consumer<Duration> sleep;
  private final LongSupplier appendedBytes;
  private final BooleanSupplier isUrgent;

  private long appendedBefore;
  private long passedBytes;
  private long turnBeganNanos;

  /**
   * @param appendedBytes the log's count
   */
  Pace(
      LongSupplier nanos,
      Consumer<Duration> sleep,
      LongSupplier appendedBytes,
      BooleanSupplier isUrgent) {
    this.nanos = nanos;
    this.sleep = sleep;
    this.appendedBytes = appendedBytes;
    this.isUrgent = isUrgent;
  }

  /** What the log has gained before does not count for the next object. */
  void beginStep() {
    appendedBefore = appendedBytes.getAsLong();
    passedBytes = 0;
    turnBeganNanos = nanos.getAsLong();
  }

  /** Counts a body that was written or checked, and may sleep. */
  void passed(int bytes) {
    passedBytes += bytes;
    if (nanos.getAsLong() - turnBeganNanos < TURN.toNanos()) {
      return;
    }
    long grown = appendedBytes.getAsLong() - appendedBefore;
    if (passedBytes >= PASSED_PER_APPENDED_BYTE * grown && !isUrgent.getAsBoolean()) {
      sleep.accept(REST);
    }
    turnBeganNanos = nanos.getAsLong();
  }
}
