package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Missed;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.rows.Rows.QueueRow;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import java.util.Optional;

/**
 * Deletes runs anywhere in the queue of a lite topic. Such a run becomes a <i>gap</i>: a row that
 * keeps its offsets and refers to no body. So the rows still cover all offsets of the queue, and
 * the log can free the bytes. Adjacent gaps are joined.
 *
 * <p>Owned by the apply thread, for one command.
 */
public record Gaps(Tables tables, Deadlines deadlines, LogEntryInfo entry) {

  /** Two gaps of this size still fit the count in the row of a run. */
  private static final int MAX_JOINED = 1 << 28;

  /**
   * Replaces a run. The gap takes in an earlier one only if that is at most twice as large. To find
   * the row of a gap, the store steps over all rows that were deleted in it, so one that grew by
   * single runs would take quadratic time. A stretch of n offsets keeps about log n rows.
   */
  public void replace(long topicId, StoredRun run) {
    StoredRun gap = StoredRun.gap(run.firstOffset(), run.count(), run.timeMillis());
    while (gap.count() < MAX_JOINED) {
      Optional<StoredRun> after =
          gapFrom(topicId, gap.firstOffset() + gap.count())
              .filter(next -> next.count() < MAX_JOINED);
      if (after.isEmpty()) {
        break;
      }
      gap = join(topicId, gap, after.get());
    }
    while (gap.count() < MAX_JOINED) {
      int most = Math.min(MAX_JOINED, 2 * gap.count());
      Optional<StoredRun> before =
          Queues.rowAt(tables, topicId, Topic.LITE_QUEUE, gap.firstOffset() - 1)
              .filter(row -> row.isGap() && row.count() <= most);
      if (before.isEmpty()) {
        break;
      }
      gap = join(topicId, before.get(), gap);
    }
    tables.put(Table.RUNS, key(topicId, gap.firstOffset()), Rows.run(gap));
  }

  /** Moves the queue's first offset past a gap. Returns false if the queue begins with none. */
  public boolean trimFirst(long topicId) {
    QueueRow queue = Queues.find(tables, topicId, Topic.LITE_QUEUE);
    Optional<StoredRun> gap = gapFrom(topicId, queue.firstOffset());
    if (gap.isEmpty()) {
      return false;
    }
    long toOffset = queue.firstOffset() + gap.get().count();
    tables.delete(Table.RUNS, key(topicId, queue.firstOffset()));
    tables.put(
        Table.CATALOG, Keys.queue(topicId, Topic.LITE_QUEUE), Rows.queue(queue.from(toOffset)));
    var deleted = new Deletions.Stretch(toOffset, Missed.Cause.EXPIRY);
    Deletions.add(
        tables, deadlines, entry, topicId, Topic.LITE_QUEUE, queue.firstOffset(), deleted);
    return true;
  }

  /** A gap has the time of its last run, so that the rows stay ordered by time. */
  private StoredRun join(long topicId, StoredRun earlier, StoredRun later) {
    tables.delete(Table.RUNS, key(topicId, later.firstOffset()));
    return StoredRun.gap(
        earlier.firstOffset(), earlier.count() + later.count(), later.timeMillis());
  }

  private Optional<StoredRun> gapFrom(long topicId, long offset) {
    return tables
        .get(Table.RUNS, key(topicId, offset))
        .map(row -> Rows.run(offset, row))
        .filter(StoredRun::isGap);
  }

  private static byte[] key(long topicId, long firstOffset) {
    return Keys.run(topicId, Topic.LITE_QUEUE, firstOffset);
  }
}
