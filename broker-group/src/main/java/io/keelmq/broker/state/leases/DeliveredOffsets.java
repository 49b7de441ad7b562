package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The highest offset that a FIFO group has delivered of each message group in one queue. It shows
 * whether an unclaimed message can still be delivered in order, so it is stored only while the
 * queue has an unclaimed message below it. Unclaimed messages, which may be the great majority,
 * need no rows by message group.
 *
 * <p>A message group has one row by its hash, and one by the offset, which lets old rows be found.
 * Owned by the apply thread, for one command.
 */
final class DeliveredOffsets {

  private static final long NONE = -1;

  /** Each has two rows. */
  private static final int FORGOTTEN_PER_STEP = Limits.SWEEP_ROWS / 2;

  private final Tables tables;
  private final QueueLeases queue;

  /** By hash, the deliveries of this command. */
  private final Map<Long, Long> added = new LinkedHashMap<>();

  DeliveredOffsets(Tables tables, QueueLeases queue) {
    this.tables = tables;
    this.queue = queue;
  }

  void add(long hash, long offset) {
    added.merge(hash, offset, Math::max);
  }

  /**
   * The result is exact if it is above an unclaimed message. Otherwise it may be too low, or -1.
   */
  long highest(long hash) {
    return Math.max(added.getOrDefault(hash, NONE), stored(hash));
  }

  /** Stores the deliveries of this command. */
  void store() {
    added.forEach((hash, offset) -> {
      long before = stored(hash);
      if (offset > before) {
        if (before != NONE) {
          tables.delete(Table.LEASES, byOffset(before));
        }
        tables.put(Table.LEASES, byHash(hash), Rows.int64(offset));
        tables.put(Table.LEASES, byOffset(offset), Rows.int64(hash));
      }
    });
  }

  /** Deletes some of the rows that no unclaimed message needs. Returns true when none are left. */
  boolean forget() {
    long needed = LeaseQueries.lowestUnclaimed(tables, queue.at());
    List<TableReads.Row> old =
        tables.range(Table.LEASES, byOffset(0), byOffset(needed), FORGOTTEN_PER_STEP);
    for (TableReads.Row row : old) {
      tables.delete(Table.LEASES, row.key());
      tables.delete(Table.LEASES, byHash(new RowReader(row.value()).int64()));
    }
    return old.size() < FORGOTTEN_PER_STEP;
  }

  private long stored(long hash) {
    return Rows.int64(tables.get(Table.LEASES, byHash(hash)), NONE);
  }

  private byte[] byHash(long hash) {
    return LeaseKeys.delivered(queue.at(), queue.generation(), hash);
  }

  private byte[] byOffset(long offset) {
    return LeaseKeys.deliveredAt(queue.at(), queue.generation(), offset);
  }
}
