package io.keelmq.broker.sizes;

import io.keelmq.broker.state.model.Hole;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import java.util.ArrayDeque;

/**
 * The size of the retained messages of one queue. It reads each run once, and remembers the sizes
 * of stretches of offsets. The size of a stretch that retention has partly deleted is estimated.
 * Owned by one thread.
 */
final class QueueBytes {

  /**
   * A stretch has at most this part of the queue, so their number grows only with the logarithm of
   * its size.
   */
  private static final int STRETCHES = 32;

  private record Stretch(long fromOffset, long toOffset, long bytes) {}

  private final ArrayDeque<Stretch> stretches = new ArrayDeque<>();
  private long bytes;

  /** The first offset that is not counted. */
  long nextOffset() {
    return stretches.isEmpty() ? 0 : stretches.getLast().toOffset();
  }

  void add(StoredRun run, long runBytes) {
    bytes += runBytes;
    Stretch last = stretches.peekLast();
    // A gap would spoil the estimate for a part of its stretch, so it is in none.
    boolean isGap = run.hole().filter(Hole::isGap).isPresent();
    if (last != null
        && last.toOffset() == run.firstOffset()
        && last.bytes() + runBytes <= bytes / STRETCHES
        && !isGap) {
      stretches.removeLast();
      stretches.add(new Stretch(last.fromOffset(), run.endOffset(), last.bytes() + runBytes));
    } else {
      stretches.add(
          new Stretch(isGap ? run.endOffset() : run.firstOffset(), run.endOffset(), runBytes));
    }
  }

  /**
   * @param firstOffset the oldest retained one; never lower than in the call before
   */
  long retained(long firstOffset) {
    while (!stretches.isEmpty() && stretches.getFirst().toOffset() <= firstOffset) {
      bytes -= stretches.removeFirst().bytes();
    }
    Stretch oldest = stretches.peekFirst();
    if (oldest == null || firstOffset <= oldest.fromOffset()) {
      return bytes;
    }
    double deleted =
        (double) (firstOffset - oldest.fromOffset()) / (oldest.toOffset() - oldest.fromOffset());
    return bytes - (long) (deleted * oldest.bytes());
  }
}
