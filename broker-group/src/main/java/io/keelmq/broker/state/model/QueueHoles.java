package io.keelmq.broker.state.model;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The gaps and the lost messages of a queue. These offsets are neither lag nor missed: a gap never
 * had messages, and lost ones are counted when they are given up. So code that turns offsets into a
 * number of messages asks {@link #countOutside}.
 *
 * <p>A hole stays here after retention has passed it, because a consumer can be further behind. The
 * expired messages of a lite topic are not among them. Thread-safe if its rows are.
 *
 * @param holesEnd where the last hole ends. A query about later offsets reads no row
 */
public record QueueHoles(int queue, long holesEnd, Rows rows) {

  /** Reads the holes. */
  @FunctionalInterface
  public interface Rows {
    /** The first holes that overlap a range, whole and ascending. */
    List<Hole> overlapping(long fromOffset, long toOffset, int limit);
  }

  /** The parts of the holes in a range, ascending. */
  public List<Hole> between(long fromOffset, long toOffset) {
    return between(fromOffset, toOffset, Integer.MAX_VALUE);
  }

  /** The first of those. */
  public List<Hole> between(long fromOffset, long toOffset, int limit) {
    List<Hole> found = overlapping(Math.max(0, fromOffset), toOffset, limit);
    return found.isEmpty()
        ? found
        : found.stream().map(hole -> hole.within(fromOffset, toOffset)).toList();
  }

  /** The number of offsets in a range that are in holes. */
  public long count(long fromOffset, long toOffset) {
    return fromOffset >= holesEnd
        ? 0
        : between(fromOffset, toOffset).stream().mapToLong(Hole::size).sum();
  }

  /** The number of offsets in a range that are in no hole; 0 if it ends before it begins. */
  public long countOutside(long fromOffset, long toOffset) {
    return Math.max(0, toOffset - fromOffset) - count(fromOffset, toOffset);
  }

  /** The number of offsets in a range that are in gaps. */
  public long countGaps(long fromOffset, long toOffset) {
    return between(fromOffset, toOffset).stream().filter(Hole::isGap).mapToLong(Hole::size).sum();
  }

  /** The first offset from this one on that is in no hole. */
  public long skip(long offset) {
    long next = offset;
    for (Optional<Hole> hole = at(next); hole.isPresent(); hole = at(next)) {
      next = hole.get().toOffset();
    }
    return next;
  }

  /** The first offset from this one on that is in no gap. */
  public long skipGap(long offset) {
    return at(offset).filter(Hole::isGap).map(Hole::toOffset).orElse(offset);
  }

  /** The offsets among these that are in holes. */
  public OffsetSet among(OffsetSet offsets) {
    if (offsets.isEmpty() || offsets.first() >= holesEnd) {
      return OffsetSet.EMPTY;
    }
    OffsetSet found = OffsetSet.EMPTY;
    for (Hole hole : between(offsets.first(), offsets.last() + 1)) {
      found = found.plus(offsets.between(hole.fromOffset(), hole.toOffset()));
    }
    return found;
  }

  /** The lowest offsets of a range that are in no hole, as many as a set can have. */
  public OffsetSet outside(long fromOffset, long toOffset) {
    var set = new OffsetSet.Builder();
    long left = Integer.MAX_VALUE;
    long next = fromOffset;
    var ends = new ArrayList<>(between(fromOffset, toOffset));
    ends.add(new Hole(Hole.Kind.GAP, toOffset, toOffset));
    for (Hole hole : ends) {
      long count = Math.min(left, hole.fromOffset() - next);
      if (count > 0) {
        set.add(next, next + count);
        left -= count;
      }
      next = hole.toOffset();
    }
    return set.build();
  }

  private Optional<Hole> at(long offset) {
    return offset < 0 || offset >= holesEnd
        ? Optional.empty()
        : overlapping(offset, offset + 1, 1).stream().findFirst();
  }

  private List<Hole> overlapping(long fromOffset, long toOffset, int limit) {
    return fromOffset >= Math.min(toOffset, holesEnd)
        ? List.of()
        : rows.overlapping(fromOffset, toOffset, limit);
  }
}
