package io.keelmq.broker.serve.read;

import com.google.protobuf.UnsafeByteOperations;
import io.keelmq.broker.MessageLog;
import io.keelmq.broker.serve.rpc.ReplyMapper;
import io.keelmq.broker.state.model.Hole;
import io.keelmq.broker.state.model.QueueHoles;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.v1.CaughtUp;
import io.keelmq.v1.ReadBatch;
import io.keelmq.v1.ReadOpened;
import io.keelmq.v1.ReadResponse;
import io.keelmq.v1.Trimmed;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.function.LongFunction;

/** The events of a read stream. Stateless. */
final class ReadEvents {

  private ReadEvents() {}

  static ReadResponse opened(List<ReadStarts.Start> starts, IntFunction<QueueHoles> holes) {
    var ranges = ReadOpened.newBuilder();
    for (var start : starts) {
      // Clients report the offsets up to the start as lost, so it is not beyond a gap.
      long startOffset =
          firstGap(holes.apply(start.queue()), start.wanted(), start.start())
              .map(Hole::fromOffset)
              .orElse(start.start());
      ranges.addQueues(
          ReadOpened.QueueRange.newBuilder()
              .setQueue(start.queue())
              .setStartOffset(startOffset)
              .setFirstOffset(start.bounds().firstOffset())
              .setEndOffset(start.bounds().endOffset()));
    }
    return ReadResponse.newBuilder().setOpened(ranges).build();
  }

  /**
   * The event for the first offsets of a range without messages. A gap has an event of its own,
   * because readers count the offsets of the others as messages.
   *
   * @param isRetained whether the offsets are after the queue's first one
   */
  static ReadResponse trimmed(
      QueueHoles holes, long fromOffset, long toOffset, boolean isRetained) {
    long end =
        firstGap(holes, fromOffset, toOffset)
            .map(gap -> gap.fromOffset() > fromOffset ? gap.fromOffset() : gap.toOffset())
            .orElse(toOffset);
    Trimmed.Builder range = ReplyMapper.trimmed(holes, fromOffset, end);
    boolean losesNothing =
        range.getGapOffsets() > 0 || (isRetained && holes.count(fromOffset, end) == 0);
    return ReadResponse.newBuilder().setTrimmed(range.setExpired(losesNothing)).build();
  }

  private static Optional<Hole> firstGap(QueueHoles holes, long fromOffset, long toOffset) {
    return holes.between(fromOffset, toOffset).stream().filter(Hole::isGap).findFirst();
  }

  static ReadResponse caughtUp() {
    return ReadResponse.newBuilder().setCaughtUp(CaughtUp.getDefaultInstance()).build();
  }

  /**
   * The cursor's first run, joined with the runs that directly follow it in the same entry.
   *
   * @param maxBytes no run is added once the result has this size
   */
  static StoredRun nextRun(ReadCursor cursor, int maxBytes, MessageLog log) {
    Iterator<StoredRun> runs = cursor.runs.iterator();
    StoredRun joined = runs.next();
    while (runs.hasNext() && joined.bytes() < maxBytes) {
      StoredRun run = runs.next();
      if (!joined.adjoins(run)
          || run.firstOffset() != RecordSource.endOf(joined)
          || run.firstOffset() >= cursor.end
          || joined.isPart()
          || run.isPart()
          // The archive keeps each run by itself.
          || log.isArchived(run.logIndex())) {
        break;
      }
      joined = joined.followedBy(run);
    }
    return joined;
  }

  /**
   * Builds a batch from the cursor's position on. Its records are a view, not a copy.
   *
   * @param first the result of {@link #nextRun}
   * @param records the bytes of that run
   * @param maxBytes maximum size of the records; a single message may be larger
   * @param topicNames topic names by id; empty if the topic does not exist any more
   */
  static ReadBatch batch(
      ReadCursor cursor,
      StoredRun first,
      ByteBuffer records,
      int maxBytes,
      LongFunction<String> topicNames) {
    long endOffset = RecordSource.endOf(first);
    long skip = first.skip() + cursor.next - first.firstOffset();
    long most = Math.min(endOffset, cursor.end) - cursor.next;
    boolean asItLies =
        skip == 0 && !first.isPart() && endOffset <= cursor.end && first.bytes() <= maxBytes;
    RecordCut cut =
        asItLies
            ? new RecordCut(0, first.bytes(), (int) most)
            : RecordCut.of(records, 0, first.bytes(), skip, most, maxBytes);
    var batch =
        ReadBatch.newBuilder()
            .setQueue(cursor.queue())
            .setFirstOffset(cursor.next)
            .setCount(cut.count())
            .setRecords(
                UnsafeByteOperations.unsafeWrap(records.slice(cut.from(), cut.to() - cut.from())))
            .setStoreTimeMillis(first.timeMillis());
    first
        .source()
        .ifPresent(source ->
            batch.setSource(
                ReplyMapper.source(
                    source.plus(cursor.next - first.firstOffset()),
                    topicNames.apply(source.topicId()))));
    return batch.build();
  }
}
