package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Hole;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.rows.LiteKeys;
import io.keelmq.broker.state.rows.LiteRows.EntryRow;
import io.keelmq.broker.state.rows.LiteRows.IndexRow;
import io.keelmq.broker.state.rows.LiteRows.NameRow;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.HoleIndex;
import io.keelmq.broker.state.topics.Holes;
import io.keelmq.broker.state.topics.Queues;

/**
 * Deletes the messages of expired names, one at a time. A message loses its rows in the {@link
 * LiteIndex}, which hides it from all readers. A run is deleted with its last message.
 *
 * <p>Owned by the apply thread, for one step of {@link LiteSweep}.
 */
final class ExpiredMessages {

  private static final long CHECKED = Long.MAX_VALUE;

  private final Tables tables;
  private final long topicId;
  private final LeaseStep step;
  private final Holes holes;
  private final LiteIndex index;
  private final boolean isOn;

  // The messages that are left of the name that has expired last.
  private long nameId;
  private long nextNumber;
  private long endNumber;

  /** Names that expired below the feature level may have left messages from this offset on. */
  private long uncheckedOffset;

  ExpiredMessages(Tables tables, long topicId, LeaseStep step) {
    this.tables = tables;
    this.topicId = topicId;
    this.step = step;
    this.holes = new Holes(tables, topicId, Topic.LITE_QUEUE);
    this.index = new LiteIndex(tables, topicId);
    this.isOn = FeatureLevels.allows(tables, Feature.DELETED_LITE_MESSAGES);
    tables
        .get(Table.LEASES, LiteKeys.expired(topicId))
        .map(RowReader::new)
        .ifPresent(row -> {
          nameId = row.varint();
          nextNumber = row.varint();
          endNumber = row.varint();
          uncheckedOffset = row.int64();
        });
  }

  /** Call it only when {@link #deleteNext} has nothing to do. */
  void add(NameRow expired) {
    nameId = expired.id();
    nextNumber = expired.first();
    endNumber = expired.end();
  }

  /**
   * @param totals swept up to the queue's first offset
   * @return false if there was nothing to do
   */
  boolean deleteNext(IndexRow totals) {
    if (!isOn) {
      return false;
    }
    if (nextNumber < endNumber) {
      long offset = index.offset(nameId, nextNumber++);
      // Retention may have come first.
      index.entry(offset).ifPresent(entry -> delete(offset, entry));
      return true;
    }
    if (step.trimFirst(holes)) {
      return true;
    }
    long fromOffset =
        HoleIndex.of(tables, topicId, Topic.LITE_QUEUE)
            .skipGap(Math.max(uncheckedOffset, totals.sweptOffset()));
    if (fromOffset >= totals.agedOffset()) {
      uncheckedOffset = CHECKED;
      return false;
    }
    index
        .entry(fromOffset)
        .filter(entry -> index.name(entry.nameId()).isEmpty())
        .ifPresent(entry -> delete(fromOffset, entry));
    uncheckedOffset = fromOffset + 1;
    return true;
  }

  /** Writes how far the step has come. */
  void end() {
    if (isOn) {
      var row = new RowWriter(24).varint(nameId).varint(nextNumber).varint(endNumber);
      tables.put(Table.LEASES, LiteKeys.expired(topicId), row.int64(uncheckedOffset).done());
    }
  }

  private void delete(long offset, EntryRow entry) {
    tables.delete(Table.LEASES, LiteKeys.offset(topicId, entry.nameId(), entry.number()));
    tables.delete(Table.LEASES, LiteKeys.entry(topicId, offset));
    StoredRun run = Queues.rowAt(tables, topicId, Topic.LITE_QUEUE, offset).orElseThrow();
    long endOffset = run.endOffset();
    // The later messages first, because the store would step over the rows of the earlier ones.
    if (!run.isHole()
        && index.nextEntry(offset, endOffset) == endOffset
        && index.nextEntry(run.firstOffset(), endOffset) == endOffset) {
      holes.replace(run, Hole.Kind.EXPIRED);
    }
  }
}
