package io.keelmq.broker.state.store;

import io.keelmq.broker.state.table.TableReads.Row;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.WriteBatch;

/**
 * Rows that a replica derives from its tables. They are flushed and checkpointed with the tables,
 * but are not replicated state: the state machine and the digests do not read them. They are in
 * RocksDB's default family, which every version opens. Keys begin with a capital letter.
 *
 * <p>Thread-safe.
 */
public final class LocalRows {

  private static final byte[] FIRST_KEY = {'A'};
  private static final byte[] END_KEY = {'Z' + 1};

  private final CommittedRows store;
  final AtomicLong unflushedBytes = new AtomicLong();

  LocalRows(CommittedRows store) {
    this.store = store;
  }

  public Optional<byte[]> get(byte[] key) {
    return store.reading(rocks -> Optional.ofNullable(rocks.db().get(key)));
  }

  /**
   * @param toKey exclusive
   */
  public List<Row> range(byte[] fromKey, byte[] toKey, int limit) {
    return store.range(LocalRows::family, RocksDatabase::readOptions, fromKey, toKey, limit);
  }

  /**
   * Writes atomically.
   *
   * @param rows one with an empty value is deleted
   * @param deletesOthers whether all other local rows are deleted
   */
  public void write(List<Row> rows, boolean deletesOthers) {
    store.reading(rocks -> {
      try (var writes = new WriteBatch()) {
        if (deletesOthers) {
          writes.deleteRange(FIRST_KEY, END_KEY);
        }
        for (Row row : rows) {
          if (row.value().length == 0) {
            writes.delete(row.key());
          } else {
            writes.put(row.key(), row.value());
          }
        }
        rocks.db().write(rocks.writeOptions(), writes);
        return unflushedBytes.addAndGet(writes.getDataSize());
      }
    });
  }

  /** Whether a writer that can wait must do so until the store is flushed. */
  public boolean flushDue() {
    return unflushedBytes.get() >= RocksOptions.FLUSH_BYTES / 4;
  }

  static ColumnFamilyHandle family(RocksDatabase rocks) {
    return rocks.db().getDefaultColumnFamily();
  }

  boolean flushOverdue() {
    return unflushedBytes.get() >= RocksOptions.FLUSH_BYTES;
  }
}
