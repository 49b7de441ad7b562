package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.rows.LeaseRows;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.Optional;

/**
 * The messages of a queue that an operator has parked or skipped, and that grants and pulls must
 * leave out. A lease group lists a message until its cursor passes it. A group of kind offset lists
 * it for longer, because a consumer may still send it back, or commit a lower offset. Stateless.
 */
public final class WithdrawnOffsets {
  private WithdrawnOffsets() {}

  public static OffsetSet find(TableReads tables, Subscription at) {
    Optional<byte[]> row = tables.get(Table.LEASES, LeaseKeys.withdrawn(at));
    return row.isEmpty() ? OffsetSet.EMPTY : LeaseRows.offsets(new RowReader(row.get()));
  }

  /**
   * Adds an offset. If the row is full, the lowest one before the group's position makes space.
   *
   * @return false if there is none; nothing is changed then
   */
  public static boolean add(Tables tables, Subscription at, long offset, long position) {
    OffsetSet all = find(tables, at);
    if (all.size() >= Limits.MAX_WITHDRAWN) {
      if (all.first() >= position) {
        return false;
      }
      all = all.minus(all.lowest(1));
    }
    put(tables, at, all.plus(OffsetSet.of(offset)));
    return true;
  }

  public static void remove(Tables tables, Subscription at, OffsetSet offsets) {
    OffsetSet all = find(tables, at);
    OffsetSet left = all.minus(offsets);
    if (left.size() < all.size()) {
      put(tables, at, left);
    }
  }

  static void clear(Tables tables, Subscription at) {
    remove(tables, at, find(tables, at));
  }

  private static void put(Tables tables, Subscription at, OffsetSet offsets) {
    if (offsets.isEmpty()) {
      tables.delete(Table.LEASES, LeaseKeys.withdrawn(at));
    } else {
      byte[] row = LeaseRows.offsets(new RowWriter(4 * offsets.ranges()), offsets).done();
      tables.put(Table.LEASES, LeaseKeys.withdrawn(at), row);
    }
  }
}
