package io.keelmq.bench.load;

import io.keelmq.common.Json;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * How long sends paused around each fault, computed from the times of acks. Owned by one thread.
 */
public final class Pauses {

  /**
   * One fault.
   *
   * @param longestGapNanos between two consecutive acks, the later of which came after the fault
   * @param firstOkNanos from the fault to the first ack of a send that began after it; -1 if there
   *     was none
   */
  public record Pause(long faultNanos, long longestGapNanos, long firstOkNanos) {}

  private final long[] faults;
  private final long[] gaps;
  private final long[] firstOks;
  private long lastOk = Long.MIN_VALUE;

  /**
   * @param faultNanos ascending
   */
  public Pauses(List<Long> faultNanos) {
    faults = faultNanos.stream().mapToLong(Long::longValue).toArray();
    gaps = new long[faults.length];
    firstOks = new long[faults.length];
    Arrays.fill(firstOks, -1);
  }

  /** Adds an ack; acks come in the order of their arrival. */
  public void ok(long invokedNanos, long okNanos) {
    // The last fault before this ack; the gap counts only for that fault.
    int fault = Arrays.binarySearch(faults, okNanos);
    fault = fault >= 0 ? fault : -fault - 2;
    if (fault >= 0) {
      long since = lastOk == Long.MIN_VALUE ? faults[fault] : lastOk;
      gaps[fault] = Math.max(gaps[fault], okNanos - since);
      if (firstOks[fault] < 0 && invokedNanos >= faults[fault]) {
        firstOks[fault] = okNanos - faults[fault];
      }
    }
    lastOk = okNanos;
  }

  public List<Pause> pauses() {
    var pauses = new ArrayList<Pause>();
    for (int i = 0; i < faults.length; i++) {
      pauses.add(new Pause(faults[i], gaps[i], firstOks[i]));
    }
    return pauses;
  }

  /** Values need not be sorted; {@code quantile} 0.5 is the median (the lower of two). */
  public static long quantile(List<Long> values, double quantile) {
    if (values.isEmpty()) {
      return 0;
    }
    var sorted = values.stream().sorted().toList();
    int index = (int) Math.ceil(quantile * sorted.size()) - 1;
    return sorted.get(Math.max(0, Math.min(sorted.size() - 1, index)));
  }

  /** The distribution of times, in milliseconds. */
  public static Json summary(List<Long> nanos) {
    return new Json()
        .put("min", millis(quantile(nanos, 0)))
        .put("median", millis(quantile(nanos, 0.5)))
        .put("p99", millis(quantile(nanos, 0.99)))
        .put("max", millis(quantile(nanos, 1)));
  }

  public static double millis(long nanos) {
    return Math.round(nanos / 1e4) / 1e2;
  }
}
