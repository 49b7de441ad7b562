package io.keelmq.broker.sizes;

import com.google.protobuf.CodedInputStream;
import io.keelmq.broker.MessageLog;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * The size of stored messages, as storage quotas and size limits count it: the bytes of their own
 * records in the log.
 *
 * <p>A row has the size of its batch. That is the size of its messages, except for dead letters,
 * which point into the batch that they were sent in. Their records are measured in the log. Their
 * topics have no size limit, only quotas. A run that a purge has cut is measured there too.
 *
 * <p>Stateless.
 */
public final class QueueSizes {

  private static final int RUNS_OF_FIRST_READ = 16;
  private static final int RUNS_PER_READ = 1_000;

  /**
   * @param toOffset the messages below it exceed the limit
   * @param isComplete false if only a part of the queue was measured, so that more may exceed it
   */
  public record Excess(long toOffset, boolean isComplete) {}

  private QueueSizes() {}

  /** Empty if the log entry cannot be read at the moment. May read from disk. */
  public static OptionalInt bytes(MessageLog log, StoredRun run) {
    if (!run.isPart()) {
      return OptionalInt.of(run.storedBytes());
    }
    Optional<ByteBuffer> stored = log.stored(run);
    if (stored.isEmpty()) {
      return OptionalInt.empty();
    }
    CodedInputStream records = CodedInputStream.newInstance(stored.get());
    int from = skip(records, run.skip());
    return OptionalInt.of(skip(records, run.count()) - from);
  }

  /** The oldest messages by which a queue exceeds a limit. The last run never counts among them. */
  public static Excess excess(
      StateView state, long topicId, int queue, long limitBytes, BooleanSupplier stopped) {
    StateRecords.QueueBounds bounds = state.bounds(topicId, queue);
    long[] excess = {-limitBytes};
    boolean isComplete =
        walk(
            state,
            topicId,
            queue,
            bounds,
            run -> {
              excess[0] += run.storedBytes();
              return !stopped.getAsBoolean();
            });
    return new Excess(
        endOfOldest(state, topicId, queue, bounds, excess[0], () -> false), isComplete);
  }

  /**
   * The offset after the oldest runs that together have this many bytes. The last run is never
   * among them.
   *
   * @param stopped asked after each run
   */
  public static long endOfOldest(
      StateView state,
      long topicId,
      int queue,
      StateRecords.QueueBounds bounds,
      long bytes,
      BooleanSupplier stopped) {
    long[] excess = {bytes};
    long[] to = {bounds.firstOffset()};
    if (excess[0] > 0) {
      walk(
          state,
          topicId,
          queue,
          bounds,
          run -> {

            // If rows are missing, retention has deleted runs that the excess includes.
            if (run.firstOffset() > to[0]
                || state.holes(topicId, queue).skip(run.endOffset()) >= bounds.endOffset()) {
              return false;
            }
            excess[0] -= run.storedBytes();
            to[0] = run.endOffset();
            return !stopped.getAsBoolean() && excess[0] > 0;
          });
    }
    return to[0];
  }

  /**
   * Visits the runs of a queue, oldest first, until the visitor returns false. Returns false if it
   * did.
   */
  public static boolean walk(
      StateView state,
      long topicId,
      int queue,
      StateRecords.QueueBounds bounds,
      Predicate<StoredRun> visitor) {
    int limit = RUNS_OF_FIRST_READ;
    for (long next = bounds.firstOffset(); next < bounds.endOffset(); ) {
      List<StoredRun> runs = state.runsAndHoles(topicId, queue, next, limit);
      for (StoredRun run : runs) {
        if (!visitor.test(run)) {
          return false;
        }
        next = run.endOffset();
      }
      if (runs.size() < limit) {
        break;
      }
      limit = Math.min(RUNS_PER_READ, 2 * limit);
    }
    return true;
  }

  /** Returns the position after these records. */
  private static int skip(CodedInputStream records, int count) {
    try {
      for (int i = 0; i < count; i++) {
        records.skipRawBytes(records.readRawVarint32());
      }
      return records.getTotalBytesRead();
    } catch (IOException e) {
      throw new IllegalStateException("a run has fewer records than its row says", e);
    }
  }
}
