package io.keelmq.bench.size;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.BitSet;
import org.HdrHistogram.Histogram;

/** Which numbered messages have arrived, and how long after they were due. Thread-safe. */
final class Arrivals {

  /** A body begins with its number, and the microsecond at which it is due. */
  static final int LEAST_BODY_BYTES = 2 * Long.BYTES;

  private final BitSet arrived = new BitSet();
  private final Histogram delayMicros = new Histogram(3);
  private int early;

  static byte[] body(long number, Instant due, int bytes) {
    return ByteBuffer.allocate(bytes).putLong(number).putLong(micros(due)).array();
  }

  static int numberOf(ByteBuffer body) {
    return Math.toIntExact(body.getLong(body.position()));
  }

  void add(ByteBuffer body) {
    add(body, Instant.now());
  }

  /** Only the first arrival of a message counts. */
  synchronized void add(ByteBuffer body, Instant time) {
    int number = numberOf(body);
    if (arrived.get(number)) {
      return;
    }
    arrived.set(number);
    long delay = micros(time) - body.getLong(body.position() + Long.BYTES);
    if (delay < 0) {
      early++;
    } else {
      delayMicros.recordValue(delay);
    }
  }

  /** How many of the numbers below {@code sent} have not arrived. */
  synchronized int missing(int sent) {
    return sent - arrived.get(0, sent).cardinality();
  }

  synchronized int early() {
    return early;
  }

  /** NaN if nothing has arrived. */
  synchronized double delayMillis(double percentile) {
    return delayMicros.getTotalCount() == 0
        ? Double.NaN
        : delayMicros.getValueAtPercentile(percentile) / 1e3;
  }

  synchronized void forgetDelays() {
    delayMicros.reset();
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }
}
