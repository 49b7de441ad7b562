package io.keelmq.bench.load;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.BitSet;
import org.HdrHistogram.Histogram;

/** Which numbered messages have arrived, and how long after they were due. Thread-safe. */
public final class Arrivals {

  /** A body begins with its number, and the microsecond at which it is due. */
  public static final int LEAST_BODY_BYTES = 2 * Long.BYTES;

  private final BitSet arrived = new BitSet();
  private final Histogram delayMicros = new Histogram(3);
  private int early;

  public static byte[] body(long number, Instant due, int bytes) {
    return stamp(new byte[bytes], number, due);
  }

  /** Overwrites the beginning of a body, and returns it. */
  public static byte[] stamp(byte[] body, long number, Instant due) {
    return ByteBuffer.wrap(body).putLong(number).putLong(micros(due)).array();
  }

  public static int numberOf(ByteBuffer body) {
    return Math.toIntExact(body.getLong(body.position()));
  }

  public void add(ByteBuffer body) {
    add(body, Instant.now());
  }

  /** Only the first arrival of a message counts. */
  public synchronized void add(ByteBuffer body, Instant time) {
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
  public synchronized int missing(int sent) {
    return sent - arrived.get(0, sent).cardinality();
  }

  public synchronized int count() {
    return arrived.cardinality();
  }

  public synchronized int early() {
    return early;
  }

  /** NaN if nothing has arrived. */
  public synchronized double delayMillis(double percentile) {
    return delayMicros.getTotalCount() == 0
        ? Double.NaN
        : delayMicros.getValueAtPercentile(percentile) / 1e3;
  }

  public synchronized void forgetDelays() {
    delayMicros.reset();
  }

  private static long micros(Instant time) {
    return ChronoUnit.MICROS.between(Instant.EPOCH, time);
  }
}
