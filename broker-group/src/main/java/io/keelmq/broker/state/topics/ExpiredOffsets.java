package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.rows.LiteKeys;
import io.keelmq.broker.state.rows.LiteRows.IndexRow;
import io.keelmq.broker.state.rows.Rows.QueueRow;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads a queue without the messages whose names have expired. Their offsets lie between those of
 * other messages, in {@link Gaps} or in a run that also has a message of a living name. Only the
 * queue of a lite topic has such offsets.
 *
 * <p>Thread-safe if its rows are.
 */
public final class ExpiredOffsets {

  /** The messages of living names that one query reads, to find the offsets between them. */
  private static final int MAX_READ = 65_536;

  private final TableReads tables;
  private final long topicId;
  private final int queue;
  private final LiteIndex index;

  public ExpiredOffsets(TableReads tables, long topicId, int queue) {
    this.tables = tables;
    this.topicId = topicId;
    this.queue = queue;
    this.index = new LiteIndex(tables, topicId);
  }

  /**
   * The expired offsets in a range, as far as {@link #MAX_READ} reaches.
   *
   * @param fromOffset not before the queue's first offset, unless this command has moved that
   */
  public OffsetSet between(long fromOffset, long toOffset) {
    return isPossible() ? index.expired(fromOffset, toOffset, MAX_READ) : OffsetSet.EMPTY;
  }

  /** Their number from the queue's first offset on. For the whole queue, the totals have it. */
  public long count(long fromOffset, long toOffset) {
    if (!isPossible()) {
      return 0;
    }
    QueueRow bounds = Queues.find(tables, topicId, queue);
    IndexRow totals = index.totals();
    return fromOffset <= bounds.firstOffset()
            && toOffset >= totals.agedOffset()
            && totals.sweptOffset() == bounds.firstOffset()
        ? Math.max(0, bounds.endOffset() - bounds.firstOffset() - totals.messages())
        : between(Math.max(fromOffset, bounds.firstOffset()), toOffset).size();
  }

  /** Like {@link Queues#rows}, but with no gap, and with runs cut around their expired messages. */
  public List<StoredRun> runs(long fromOffset, long toOffset, int limit) {
    List<StoredRun> rows = Queues.rows(tables, topicId, queue, fromOffset, toOffset, limit);
    if ((rows.isEmpty() || !isPossible()) && rows.stream().noneMatch(StoredRun::isGap)) {
      return rows;
    }
    var runs = new ArrayList<StoredRun>();
    while (true) {
      for (StoredRun row : rows) {
        living(row).stream()
            .filter(run -> endOf(run) > fromOffset && run.firstOffset() < toOffset)
            .forEach(runs::add);
      }
      long next = rows.size() < limit ? toOffset : endOf(rows.get(limit - 1));
      if (runs.size() >= limit || next >= toOffset) {
        return runs.subList(0, Math.min(limit, runs.size()));
      }
      rows = Queues.rows(tables, topicId, queue, next, toOffset, limit);
    }
  }

  /** The last run that begins before an offset, cut likewise. */
  public Optional<StoredRun> runBefore(long offset) {
    Optional<StoredRun> row = Queues.rowAt(tables, topicId, queue, offset - 1);
    while (row.isPresent()) {
      Optional<StoredRun> last =
          living(row.get()).stream()
              .filter(run -> run.firstOffset() < offset)
              .reduce((earlier, later) -> later);
      if (last.isPresent()) {
        return last;
      }
      row = Queues.rowAt(tables, topicId, queue, row.get().firstOffset() - 1);
    }
    return Optional.empty();
  }

  /** The offset at which a reader continues: the same one, unless its message has expired. */
  public long skip(long offset) {
    long endOffset = Queues.find(tables, topicId, queue).endOffset();
    if (offset >= endOffset || !isPossible()) {
      return offset;
    }
    long next =
        runs(offset, endOffset, 1).stream()
            .mapToLong(StoredRun::firstOffset)
            .findFirst()
            .orElse(endOffset);
    // Read last, because rows are also missing after a trim, and while a topic is deleted.
    boolean isRetained =
        offset >= Queues.find(tables, topicId, queue).firstOffset()
            && Topics.find(tables, topicId).isPresent();
    return isRetained ? Math.max(offset, next) : offset;
  }

  private List<StoredRun> living(StoredRun row) {
    if (row.isGap()) {
      return List.of();
    }
    // A run of one message becomes a gap when that expires.
    OffsetSet expired = row.count() == 1 ? OffsetSet.EMPTY : between(row.firstOffset(), endOf(row));
    if (expired.isEmpty()) {
      return List.of(row);
    }
    OffsetSet kept = OffsetSet.range(row.firstOffset(), row.count()).minus(expired);
    var runs = new ArrayList<StoredRun>();
    for (int range = 0; range < kept.ranges(); range++) {
      runs.add(row.between(kept.rangeFirst(range), kept.rangeEnd(range)));
    }
    return runs;
  }

  private boolean isPossible() {
    return queue == Topic.LITE_QUEUE
        && tables.get(Table.LEASES, LiteKeys.expired(topicId)).isPresent();
  }

  private static long endOf(StoredRun run) {
    return run.firstOffset() + run.count();
  }
}
