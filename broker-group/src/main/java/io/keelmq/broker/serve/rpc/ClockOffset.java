package io.keelmq.broker.serve.rpc;

/**
 * How far the log time of a broker group is ahead of a local clock. It is a range, because the call
 * that reads the log time takes a while.
 */
public record ClockOffset(long leastMillis, long mostMillis) {
  /** The offset of the local clock itself. */
  public static final ClockOffset NONE = new ClockOffset(0, 0);

  /** Clocks that agree can differ by this, because each reading is rounded. */
  private static final long ROUNDING_MILLIS = 2;

  /**
   * @param askedMillis the local clock before the call
   * @param answeredMillis the local clock after it
   */
  public static ClockOffset of(long askedMillis, long logTimeMillis, long answeredMillis) {
    return new ClockOffset(logTimeMillis - answeredMillis, logTimeMillis - askedMillis);
  }

  /** Whether a reading proves that its clock is behind another one, which was read before it. */
  public static boolean isBehind(long millis, long readBeforeMillis) {
    return millis + ROUNDING_MILLIS < readBeforeMillis;
  }

  /**
   * Translates a past time of this clock for another clock. If that is behind, the time moves back
   * by the most that they may differ. It never moves forward: they may have agreed at that time.
   *
   * @return at least 1, because 0 stands for an unknown time
   */
  public long translate(long millis, ClockOffset to) {
    return isBehind(to.mostMillis, leastMillis)
        ? Math.max(1, millis - (mostMillis - to.leastMillis))
        : millis;
  }
}
