package io.keelmq.broker.replica.replication;

import io.keelmq.broker.state.store.PinnedRows;
import io.keelmq.broker.state.table.RowHash;
import io.keelmq.broker.state.table.Table;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;

/**
 * A position in the rows of all tables, and the hash of those before it. For one thread at a time.
 */
final class RowCursor {

  final RowHash hash = new RowHash();

  private final Queue<Table> tables = new ArrayDeque<>(List.of(Table.values()));
  private byte[] fromKey = new byte[0];
  private long count;

  boolean isAtEnd() {
    return tables.isEmpty();
  }

  /** The number of rows that were hashed. */
  long count() {
    return count;
  }

  /** Hashes the next rows of the current table. */
  void read(PinnedRows rows, long most) {
    Table table = tables.element();
    long end = count + most;
    Optional<byte[]> next =
        rows.read(
            table,
            fromKey,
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
            });
    fromKey = next.orElse(new byte[0]);
    if (next.isEmpty()) {
      tables.remove();
    }
  }
}
