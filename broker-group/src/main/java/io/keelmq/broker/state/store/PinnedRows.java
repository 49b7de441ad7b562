package io.keelmq.broker.state.store;

import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksIterator;

/**
 * All rows as they were at one moment, to be read in parts while other threads write. Rows that are
 * read do not fill the cache. Used by one thread at a time; the caller closes it.
 */
public final class PinnedRows implements AutoCloseable {

  private final CommittedRows rows;

  /** Closed with its database, if that is closed first. */
  private final RocksDatabase.Pin pin;

  PinnedRows(CommittedRows rows) {
    this.rows = rows;
    this.pin = rows.reading(RocksDatabase::pin);
  }

  /**
   * Visits rows of a table in the order of their keys.
   *
   * @param from the first key to visit, if it has a row; empty: from the beginning
   * @return the key to continue with, if the visitor stopped; empty at the end of the table
   * @throws StoreException if the rows were replaced, or the store was closed, since they were
   *     pinned
   */
  public Optional<byte[]> read(Table table, byte[] from, RowVisitor visitor) {
    return read(table, found -> found.seek(from), RocksIterator::next, visitor);
  }

  /** See {@link TableReads#range}. Throws like {@link #read}. */
  public List<TableReads.Row> range(Table table, byte[] fromKey, byte[] toKey, int limit) {
    return rows.range(
        rocks -> rocks.family(table), rocks -> rocks.readOptions(pin), fromKey, toKey, limit);
  }

  /** The same for the {@link LocalRows}. */
  public List<TableReads.Row> local(byte[] fromKey, byte[] toKey, int limit) {
    return rows.range(LocalRows::family, rocks -> rocks.readOptions(pin), fromKey, toKey, limit);
  }

  /** Like {@link #read}, in descending order. An empty key stands for the end of the table. */
  public Optional<byte[]> readBackward(Table table, byte[] from, RowVisitor visitor) {
    return read(
        table,
        from.length == 0 ? RocksIterator::seekToLast : found -> found.seekForPrev(from),
        RocksIterator::prev,
        visitor);
  }

  private Optional<byte[]> read(
      Table table, Consumer<RocksIterator> seek, Consumer<RocksIterator> step, RowVisitor visitor) {
    return rows.reading(rocks -> {
      ReadOptions options = rocks.readOptions(pin);
      try (RocksIterator found = rocks.db().newIterator(rocks.family(table), options)) {
        for (seek.accept(found); found.isValid(); step.accept(found)) {
          byte[] key = found.key();
          if (!visitor.visit(key, found.value())) {
            return Optional.of(key);
          }
        }
        found.status();
        return Optional.empty();
      }
    });
  }

  @Override
  public void close() {
    rows.ifOpen(rocks -> rocks.unpin(pin));
  }
}
