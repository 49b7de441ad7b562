package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.Hole;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Missed;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.rows.Rows.QueueRow;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import java.util.Optional;

/**
 * Makes the holes of one queue. A {@link Hole} has a row among the runs, which keeps its offsets
 * and refers to no body. So the rows still cover all offsets of the queue, and the log can free the
 * bytes. Adjacent holes of one kind are joined.
 *
 * <p>Owned by the apply thread.
 */
public record Holes(Tables tables, long topicId, int queue) {

  /** Two holes of this size still fit the count in a row of feature level 7. */
  private static final int MAX_JOINED = 1 << 28;

  /**
   * Replaces a run. The hole takes in an earlier one only if that is at most twice as large. To
   * find the row of a hole, the store steps over all rows that were deleted in it, so one that grew
   * by single runs would take quadratic time. A stretch of n offsets keeps about log n rows.
   */
  public void replace(StoredRun run, Hole.Kind kind) {
    StoredRun row = run.asHole(kind);
    if (kind == Hole.Kind.LOST) {
      HoleIndex.add(tables, topicId, queue, row.hole().orElseThrow());
    }
    while (size(row) < MAX_JOINED) {
      Optional<StoredRun> after =
          rowFrom(row.endOffset()).filter(next -> is(next, kind) && size(next) < MAX_JOINED);
      if (after.isEmpty()) {
        break;
      }
      row = join(kind, row, after.get());
    }
    while (size(row) < MAX_JOINED) {
      long most = Math.min(MAX_JOINED, 2 * size(row));
      Optional<StoredRun> before =
          Queues.rowAt(tables, topicId, queue, row.firstOffset() - 1)
              .filter(earlier -> is(earlier, kind) && size(earlier) <= most);
      if (before.isEmpty()) {
        break;
      }
      row = join(kind, before.get(), row);
    }
    put(row);
  }

  /** Lets the queue continue after a gap. Retention deletes its row with the run before it. */
  void appendGap(long size) {
    QueueRow before = Queues.find(tables, topicId, queue);
    var gap = new Hole(Hole.Kind.GAP, before.endOffset(), before.endOffset() + size);
    QueueRow after = before.grown(gap.toOffset(), before.lastRun(), 0);
    if (before.firstOffset() == before.endOffset()) {
      // An empty queue stays empty.
      after = after.from(gap.toOffset());
    } else {
      StoredRun last = Queues.rowAt(tables, topicId, queue, before.endOffset() - 1).orElseThrow();
      put(StoredRun.of(gap, last.timeMillis()));
    }
    tables.put(Table.CATALOG, Keys.queue(topicId, queue), Rows.queue(after));
    HoleIndex.add(tables, topicId, queue, gap);
  }

  /**
   * Moves the first offset of a lite topic's queue past a hole. Lost messages stay, because their
   * names may live on.
   *
   * @return false if the queue begins with no such hole
   */
  public boolean trimFirst(Deadlines deadlines, LogEntryInfo entry) {
    QueueRow bounds = Queues.find(tables, topicId, queue);
    Optional<StoredRun> first =
        rowFrom(bounds.firstOffset()).filter(row -> row.isHole() && !is(row, Hole.Kind.LOST));
    if (first.isEmpty()) {
      return false;
    }
    long toOffset = first.get().endOffset();
    tables.delete(Table.RUNS, key(bounds.firstOffset()));
    tables.put(Table.CATALOG, Keys.queue(topicId, queue), Rows.queue(bounds.from(toOffset)));
    var deleted = new Deletions.Stretch(toOffset, Missed.Cause.EXPIRY);
    Deletions.add(tables, deadlines, entry, topicId, queue, bounds.firstOffset(), deleted);
    return true;
  }

  /** The run or hole that begins at an offset. */
  public Optional<StoredRun> rowFrom(long offset) {
    return tables.get(Table.RUNS, key(offset)).map(row -> Rows.run(offset, row));
  }

  /** A hole has the time of its last run, so that the rows stay ordered by time. */
  private StoredRun join(Hole.Kind kind, StoredRun earlier, StoredRun later) {
    tables.delete(Table.RUNS, key(later.firstOffset()));
    return StoredRun.of(
        new Hole(kind, earlier.firstOffset(), later.endOffset()), later.timeMillis());
  }

  private void put(StoredRun row) {
    tables.put(Table.RUNS, key(row.firstOffset()), Rows.run(row));
  }

  private static boolean is(StoredRun row, Hole.Kind kind) {
    return row.hole().filter(hole -> hole.kind() == kind).isPresent();
  }

  private static long size(StoredRun row) {
    return row.endOffset() - row.firstOffset();
  }

  private byte[] key(long firstOffset) {
    return Keys.run(topicId, queue, firstOffset);
  }
}
