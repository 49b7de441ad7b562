package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.Hole;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.QueueHoles;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.rows.LiteKeys;
import io.keelmq.broker.state.rows.LiteRows.IndexRow;
import io.keelmq.broker.state.rows.Rows.QueueRow;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;

/**
 * Finds the messages whose names have expired. Their offsets lie between those of other messages,
 * in {@link Holes} or in a run that also has a message of a living name. Only the queue of a lite
 * topic has such offsets. Those that {@link QueueHoles} has are not among them.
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
    if (!isPossible()) {
      return OffsetSet.EMPTY;
    }
    long end = Math.min(toOffset, index.totals().agedOffset());
    OffsetSet old = HoleIndex.of(tables, topicId, queue).outside(fromOffset, end);
    OffsetSet expired = OffsetSet.EMPTY;
    for (int range = 0; range < old.ranges(); range++) {
      expired = expired.plus(index.expired(old.rangeFirst(range), old.rangeEnd(range), MAX_READ));
    }
    return expired;
  }

  /** Their number from the queue's first offset on. For the whole queue, the totals have it. */
  public long count(long fromOffset, long toOffset) {
    if (!isPossible()) {
      return 0;
    }
    QueueRow bounds = Queues.find(tables, topicId, queue);
    IndexRow totals = index.totals();
    QueueHoles holes = HoleIndex.of(tables, topicId, queue);
    return fromOffset <= bounds.firstOffset()
            && toOffset >= totals.agedOffset()
            && totals.sweptOffset() == bounds.firstOffset()
            // The totals include the lost messages of living names.
            && holes.between(bounds.firstOffset(), bounds.endOffset()).stream()
                .allMatch(Hole::isGap)
        ? Math.max(
            0, holes.countOutside(bounds.firstOffset(), bounds.endOffset()) - totals.messages())
        : between(Math.max(fromOffset, bounds.firstOffset()), toOffset).size();
  }

  boolean isPossible() {
    return queue == Topic.LITE_QUEUE
        && tables.get(Table.LEASES, LiteKeys.expired(topicId)).isPresent();
  }
}
