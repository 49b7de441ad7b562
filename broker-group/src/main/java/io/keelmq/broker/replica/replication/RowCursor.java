package io.keelmq.broker.replica.replication;

import io.keelmq.broker.state.store.PinnedRows;
import io.keelmq.broker.state.store.RowVisitor;
import io.keelmq.broker.state.table.RowHash;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import java.util.List;
import java.util.Optional;

/**
 * A position in the rows of all tables, and the hash of those that it has passed. For one thread at
 * a time.
 */
final class RowCursor {

  private static final List<Table> TABLES = List.of(Table.values());

  final RowHash hash;
  private final boolean backward;
  private int tablesRead;
  private byte[] fromKey = new byte[0];
  private long count;

  /**
   * @param backward whether each table is read from its last key to its first
   */
  RowCursor(boolean backward) {
    this.backward = backward;
    this.hash = new RowHash();
  }

  /** Continues from the result of {@link #encode}, which must be the rest of the row. */
  RowCursor(RowReader stored) {
    this.backward = stored.int8() == 1;
    this.hash = new RowHash(stored.int64());
    this.count = stored.int64();
    this.tablesRead = stored.int8();
    this.fromKey = stored.rest();
  }

  boolean isAtEnd() {
    return tablesRead == TABLES.size();
  }

  /** The number of rows that were hashed. */
  long count() {
    return count;
  }

  /** Hashes the next rows of the current table. */
  void read(PinnedRows rows, long most) {
    Table table = TABLES.get(tablesRead);
    long end = count + most;
    RowVisitor hashing =
        (key, row) -> {
          if (!RowHash.covers(table, key)) {
            // Replicas differ in these rows, and must still stop at the same key.
            return true;
          }
          if (count == end) {
            return false;
          }
          count++;
          hash.add(table, key, row);
          return true;
        };
    Optional<byte[]> next =
        backward ? rows.readBackward(table, fromKey, hashing) : rows.read(table, fromKey, hashing);
    fromKey = next.orElse(new byte[0]);
    if (next.isEmpty()) {
      tablesRead++;
    }
  }

  byte[] encode() {
    return new RowWriter(18 + fromKey.length)
        .int8(backward ? 1 : 0)
        .int64(hash.value())
        .int64(count)
        .int8(tablesRead)
        .raw(fromKey)
        .done();
  }
}
