package io.keelmq.broker.serve.rpc;

import java.util.Arrays;
import java.util.List;

/**
 * The sums of a few counters over periods that end with the last complete step. Time moves only
 * when they are used, so idle sums cost no work. Guarded by its owner.
 */
final class SlidingSums {
  static final int STEP_SECONDS = 10;

  /** A period is a ring of slots, and loses its oldest slot when a new one begins. */
  enum Period {
    TEN_SECONDS(1, 1),
    MINUTE(6, 1),
    TEN_MINUTES(5, 12),
    HOUR(6, 60),
    DAY(24, 360);

    private final int slots;
    private final int stepsPerSlot;

    Period(int slots, int stepsPerSlot) {
      this.slots = slots;
      this.stepsPerSlot = stepsPerSlot;
    }

    private long slotOf(long step) {
      return Math.floorDiv(step, stepsPerSlot);
    }
  }

  private static final List<Period> PERIODS = List.of(Period.values());

  /** The counts of the current step. */
  private final long[] open;

  /** For each period: all counters of its first slot, then those of the second, and so on. */
  private final long[][] rings;

  private long step;

  SlidingSums(int counters, long step) {
    this.open = new long[counters];
    this.rings =
        PERIODS.stream().map(period -> new long[period.slots * counters]).toArray(long[][]::new);
    this.step = step;
  }

  /** Returns whether a new step has begun. An earlier step counts as the current one. */
  boolean moveTo(long next) {
    if (next <= step) {
      return false;
    }
    for (Period period : PERIODS) {
      long[] ring = ring(period);
      long newest = period.slotOf(next - 1);
      long oldest = newest - period.slots + 1;
      for (long slot = Math.max(oldest, period.slotOf(step - 1) + 1); slot <= newest; slot++) {
        Arrays.fill(ring, start(period, slot), start(period, slot) + open.length, 0);
      }
      if (period.slotOf(step) >= oldest) {
        for (int counter = 0; counter < open.length; counter++) {
          ring[start(period, period.slotOf(step)) + counter] += open[counter];
        }
      }
    }
    Arrays.fill(open, 0);
    step = next;
    return true;
  }

  void add(int counter, long amount) {
    open[counter] += amount;
  }

  long sum(Period period, int counter) {
    long[] ring = ring(period);
    long sum = 0;
    for (int at = counter; at < ring.length; at += open.length) {
      sum += ring[at];
    }
    return sum;
  }

  /** The time that the sums of a period cover. Its newest slot may not be full. */
  long seconds(Period period) {
    long inNewest = Math.floorMod(step - 1, period.stepsPerSlot) + 1L;
    return ((period.slots - 1L) * period.stepsPerSlot + inNewest) * STEP_SECONDS;
  }

  private long[] ring(Period period) {
    return rings[PERIODS.indexOf(period)];
  }

  private int start(Period period, long slot) {
    return Math.floorMod(slot, period.slots) * open.length;
  }
}
