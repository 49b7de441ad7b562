package io.keelmq.broker.replica.retention;

import io.keelmq.broker.state.store.PinnedRows;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The position of one pass over all rows that refer to the log. Not thread-safe. */
final class RowPass {

  /** The index in {@link BodyRow#TABLES}. */
  private int table;

  private byte[] nextKey = new byte[0];

  static RowPass decode(RowReader in) {
    var pass = new RowPass();
    pass.table = in.int8();
    pass.nextKey = in.rest();
    return pass;
  }

  byte[] encode() {
    return new RowWriter(21).int8(table).raw(nextKey).done();
  }

  boolean isOver() {
    return table == BodyRow.TABLES.size();
  }

  boolean hasPassed(Table of, byte[] key) {
    int number = BodyRow.TABLES.indexOf(of);
    return number < table || (number == table && Arrays.compareUnsigned(key, nextKey) < 0);
  }

  /** Reads the next rows, as they are at one moment. */
  List<BodyRow> next(RocksTables store, int limit) {
    var found = new ArrayList<BodyRow>();
    try (PinnedRows rows = store.pin()) {
      while (!isOver() && found.size() < limit) {
        Table of = BodyRow.TABLES.get(table);
        Optional<byte[]> unread =
            rows.read(
                of,
                nextKey,
                (key, value) -> found.size() < limit && found.add(BodyRow.of(of, key, value)));
        nextKey = unread.orElse(new byte[0]);
        if (unread.isEmpty()) {
          table++;
        }
      }
    }
    return found;
  }
}
