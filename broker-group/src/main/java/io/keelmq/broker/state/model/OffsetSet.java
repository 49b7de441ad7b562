package io.keelmq.broker.state.model;

import io.keelmq.v1.log.LogOffsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;

/**
 * Queue offsets in ascending order. They are stored as ranges, because messages that are delivered
 * together are mostly consecutive. Immutable.
 */
public final class OffsetSet {

  public static final OffsetSet EMPTY = new OffsetSet(new long[0], 0);

  /**
   * The first (inclusive) and end (exclusive) of each range, alternating. Ranges do not touch each
   * other.
   */
  private final long[] bounds;

  private final int size;

  private OffsetSet(long[] bounds, int size) {
    this.bounds = bounds;
    this.size = size;
  }

  /**
   * @param first from 0
   * @param count from 1
   */
  public static OffsetSet range(long first, int count) {
    return new Builder().add(first, first + count).build();
  }

  public static OffsetSet of(long... ascending) {
    var set = new Builder();
    for (long offset : ascending) {
      set.add(offset, offset + 1);
    }
    return set.build();
  }

  /**
   * The offsets of a command. The state machine checks their number.
   *
   * @throws IllegalArgumentException if they are not ascending ranges
   */
  public static OffsetSet of(LogOffsets offsets) {
    return offsets.getGapsAndCountsCount() == 0
        ? EMPTY
        : ofGapsAndCounts(offsets.getGapsAndCountsList(), Integer.MAX_VALUE);
  }

  /** The number of valid offsets of a command, without building their set. */
  public static long sizeOf(LogOffsets offsets) {
    long size = 0;
    for (int i = 1; i < offsets.getGapsAndCountsCount(); i += 2) {
      size += offsets.getGapsAndCounts(i);
    }
    return size;
  }

  public LogOffsets toProto() {
    return LogOffsets.newBuilder().addAllGapsAndCounts(gapsAndCounts()).build();
  }

  public boolean isEmpty() {
    return size == 0;
  }

  /** The number of offsets. */
  public int size() {
    return size;
  }

  /** The number of ranges without gaps. */
  public int ranges() {
    return bounds.length / 2;
  }

  public long rangeFirst(int range) {
    return bounds[2 * range];
  }

  /** Exclusive. */
  public long rangeEnd(int range) {
    return bounds[2 * range + 1];
  }

  /** The lowest offset. The set must not be empty. */
  public long first() {
    return bounds[0];
  }

  /** The highest offset. The set must not be empty. */
  public long last() {
    return bounds[bounds.length - 1] - 1;
  }

  public boolean contains(long offset) {
    for (int range = 0; range < ranges(); range++) {
      if (offset < rangeEnd(range)) {
        return offset >= rangeFirst(range);
      }
    }
    return false;
  }

  public void forEach(LongConsumer action) {
    for (int range = 0; range < ranges(); range++) {
      for (long offset = rangeFirst(range); offset < rangeEnd(range); offset++) {
        action.accept(offset);
      }
    }
  }

  public OffsetSet plus(OffsetSet other) {
    if (isEmpty() || other.isEmpty()) {
      return isEmpty() ? other : this;
    }
    var sum = new Builder();
    int mine = 0;
    int theirs = 0;
    while (mine < ranges() || theirs < other.ranges()) {
      if (theirs == other.ranges()
          || (mine < ranges() && rangeFirst(mine) <= other.rangeFirst(theirs))) {
        sum.add(rangeFirst(mine), rangeEnd(mine++));
      } else {
        sum.add(other.rangeFirst(theirs), other.rangeEnd(theirs++));
      }
    }
    return sum.build();
  }

  /** The offsets that are in both sets. */
  public OffsetSet and(OffsetSet other) {
    var both = new Builder();
    int mine = 0;
    int theirs = 0;
    while (mine < ranges() && theirs < other.ranges()) {
      long first = Math.max(rangeFirst(mine), other.rangeFirst(theirs));
      long end = Math.min(rangeEnd(mine), other.rangeEnd(theirs));
      if (first < end) {
        both.add(first, end);
      }
      if (rangeEnd(mine) < other.rangeEnd(theirs)) {
        mine++;
      } else {
        theirs++;
      }
    }
    return both.build();
  }

  public OffsetSet minus(OffsetSet other) {
    if (isEmpty() || other.isEmpty()) {
      return this;
    }
    var rest = new Builder();
    int theirs = 0;
    for (int mine = 0; mine < ranges(); mine++) {
      long from = rangeFirst(mine);
      long end = rangeEnd(mine);
      while (theirs < other.ranges() && other.rangeEnd(theirs) <= from) {
        theirs++;
      }
      for (int cut = theirs; cut < other.ranges() && other.rangeFirst(cut) < end; cut++) {
        if (other.rangeFirst(cut) > from) {
          rest.add(from, other.rangeFirst(cut));
        }
        from = Math.max(from, other.rangeEnd(cut));
      }
      if (from < end) {
        rest.add(from, end);
      }
    }
    return rest.build();
  }

  /** The offsets from {@code fromOffset} (inclusive) to {@code toOffset} (exclusive). */
  public OffsetSet between(long fromOffset, long toOffset) {
    var part = new Builder();
    for (int range = 0; range < ranges(); range++) {
      long first = Math.max(fromOffset, rangeFirst(range));
      long end = Math.min(toOffset, rangeEnd(range));
      if (first < end) {
        part.add(first, end);
      }
    }
    return part.build();
  }

  /** The lowest {@code count} offsets, or all if there are fewer. */
  public OffsetSet lowest(int count) {
    if (count >= size) {
      return this;
    }
    var part = new Builder();
    long left = count;
    for (int range = 0; left > 0; range++) {
      long end = Math.min(rangeEnd(range), rangeFirst(range) + left);
      part.add(rangeFirst(range), end);
      left -= end - rangeFirst(range);
    }
    return part.build();
  }

  /**
   * The form in the log and in rows. For each range: the gap after the previous range (for the
   * first, the gap after 0) and the number of offsets.
   */
  public List<Long> gapsAndCounts() {
    var numbers = new ArrayList<Long>(bounds.length);
    long end = 0;
    for (int range = 0; range < ranges(); range++) {
      numbers.add(rangeFirst(range) - end);
      end = rangeEnd(range);
      numbers.add(end - rangeFirst(range));
    }
    return numbers;
  }

  /**
   * @throws IllegalArgumentException if the numbers are not gaps and counts of at most {@code
   *     maxSize} offsets
   */
  public static OffsetSet ofGapsAndCounts(List<Long> numbers, int maxSize) {
    if (numbers.size() % 2 != 0) {
      throw new IllegalArgumentException(
          numbers.size() + " numbers: expected a gap and a count in turns");
    }
    var set = new Builder();
    long end = 0;
    long size = 0;
    for (int i = 0; i < numbers.size(); i += 2) {
      long gap = numbers.get(i);
      long count = numbers.get(i + 1);
      size += count;
      if (gap < (i == 0 ? 0 : 1)
          || count < 1
          || size > maxSize
          || gap > Long.MAX_VALUE - count - end) {
        throw new IllegalArgumentException(
            "gap %s and count %s: expected ascending ranges of %s offsets at most"
                .formatted(gap, count, maxSize));
      }
      set.add(end + gap, end + gap + count);
      end += gap + count;
    }
    return set.build();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof OffsetSet set && Arrays.equals(bounds, set.bounds);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bounds);
  }

  @Override
  public String toString() {
    var text = new StringBuilder("[");
    for (int range = 0; range < ranges(); range++) {
      text.append(range == 0 ? "" : " ").append(rangeFirst(range));
      if (rangeEnd(range) - rangeFirst(range) > 1) {
        text.append('-').append(rangeEnd(range) - 1);
      }
    }
    return text.append(']').toString();
  }

  /** Builds a set from ranges in the order of their first offsets. */
  public static final class Builder {
    private long[] bounds = new long[8];
    private int length;

    /**
     * Adds a range that does not begin before the previous one. Overlapping and adjacent ranges are
     * merged.
     *
     * @param end exclusive
     */
    public Builder add(long first, long end) {
      if (first < 0 || end <= first || (length > 0 && first < bounds[length - 2])) {
        throw new IllegalArgumentException(
            "range " + first + " to " + end + ": expected one in ascending order");
      }
      if (length > 0 && first <= bounds[length - 1]) {
        bounds[length - 1] = Math.max(bounds[length - 1], end);
        return this;
      }
      if (length == bounds.length) {
        bounds = Arrays.copyOf(bounds, 2 * length);
      }
      bounds[length++] = first;
      bounds[length++] = end;
      return this;
    }

    public OffsetSet build() {
      if (length == 0) {
        return EMPTY;
      }
      long size = 0;
      for (int i = 0; i < length; i += 2) {
        size += bounds[i + 1] - bounds[i];
      }
      return new OffsetSet(Arrays.copyOf(bounds, length), Math.toIntExact(size));
    }
  }
}
