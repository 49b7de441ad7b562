package io.keelmq.client.migrate.source;

import java.io.IOException;

/** A binary search over offsets. */
public final class Bisection {
  @FunctionalInterface
  public interface Probe {
    boolean holdsAt(long offset) throws IOException;
  }

  private Bisection() {}

  /**
   * The offset from which the probe holds; {@code toOffset}, which is exclusive, if it never does.
   */
  public static long first(long fromOffset, long toOffset, Probe probe) throws IOException {
    long low = fromOffset;
    for (long high = toOffset; low < high; ) {
      long middle = low + (high - low) / 2;
      if (probe.holdsAt(middle)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }
}
