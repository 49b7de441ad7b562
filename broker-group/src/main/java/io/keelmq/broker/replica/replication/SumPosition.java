package io.keelmq.broker.replica.replication;

import io.keelmq.broker.state.store.LocalRows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.TableReads.Row;
import java.util.List;
import java.util.Optional;

/**
 * A pass of {@link RowSums} between two steps. It is a local row, so a crash never leaves a
 * position that is newer than the rows.
 *
 * @param firstIndex the entry of the first step
 * @param firstMinute of log time, of that entry
 * @param rank the pass began at a multiple of 2^rank minutes
 */
record SumPosition(long firstIndex, long firstMinute, int rank, RowCursor cursor) {

  private static final byte[] KEY = {'Z'};

  /** A row of another version is ignored. */
  private static final int VERSION = 1;

  /**
   * Empty unless this node wrote it after the step of this minute. The rows of a missed step are
   * gone, and the hash in another node's snapshot says nothing about the rows here.
   */
  static Optional<SumPosition> read(LocalRows local, String node, long minute) {
    byte[] stamp = stamp(node, minute).done();
    return local
        .get(KEY)
        .filter(row -> Keys.startsWith(row, stamp))
        .map(row -> new RowReader(row).skip(stamp.length))
        .map(in -> new SumPosition(in.int64(), in.int64(), in.int8(), new RowCursor(in)));
  }

  /** Durable with the next flush of the store. */
  void write(LocalRows local, String node, long minute) {
    RowWriter row =
        stamp(node, minute).int64(firstIndex).int64(firstMinute).int8(rank).raw(cursor.encode());
    local.write(List.of(new Row(KEY, row.done())), false);
  }

  private static RowWriter stamp(String node, long minute) {
    return new RowWriter(96).int8(VERSION).text(node).int64(minute);
  }
}
