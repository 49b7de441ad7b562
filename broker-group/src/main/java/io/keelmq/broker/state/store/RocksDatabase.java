package io.keelmq.broker.state.store;

import io.keelmq.broker.state.table.Table;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.FlushOptions;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.Snapshot;
import org.rocksdb.WriteOptions;

/**
 * An open database and its native objects. Any use after {@link #close} crashes the process, so
 * only {@link CommittedRows} gives access to it.
 */
final class RocksDatabase implements AutoCloseable {

  private final RocksOptions options;
  private final RocksDB db;
  private final Map<Table, ColumnFamilyHandle> families;
  private final List<ColumnFamilyHandle> allFamilies;
  private final ReadOptions readOptions;
  private final WriteOptions writeOptions;
  private final FlushOptions background;
  private final FlushOptions waiting;

  /** Guarded by itself. */
  private final Map<Pin, Pinned> pins = new HashMap<>();

  /** Identifies the rows of one moment. */
  static final class Pin {}

  private record Pinned(Snapshot snapshot, ReadOptions options) {}

  /**
   * @param options with which it was opened; closed with it
   */
  RocksDatabase(RocksOptions options, RocksFolder.Opened opened) {
    this.options = options;
    this.db = opened.db();
    this.families = opened.families();
    this.allFamilies = opened.allFamilies();
    this.readOptions = options.read();
    this.writeOptions = options.write();
    this.background = options.flush(false);
    this.waiting = options.flush(true);
  }

  RocksDB db() {
    return db;
  }

  ColumnFamilyHandle family(Table table) {
    return families.get(table);
  }

  ReadOptions readOptions() {
    return readOptions;
  }

  WriteOptions writeOptions() {
    return writeOptions;
  }

  /** Keeps the rows of this moment readable. */
  Pin pin() {
    var pin = new Pin();
    Snapshot snapshot = db.getSnapshot();
    var pinned = new Pinned(snapshot, options.readOnce().setSnapshot(snapshot));
    synchronized (pins) {
      pins.put(pin, pinned);
    }
    return pin;
  }

  /**
   * @throws StoreException if the pin belongs to another database, or was released
   */
  ReadOptions readOptions(Pin pin) {
    synchronized (pins) {
      Pinned pinned = pins.get(pin);
      if (pinned == null) {
        throw new StoreException("the rows were replaced while they were read");
      }
      return pinned.options();
    }
  }

  /**
   * Releases the rows, which no thread may be reading. Does nothing for a pin of another database.
   */
  void unpin(Pin pin) {
    synchronized (pins) {
      Pinned pinned = pins.remove(pin);
      if (pinned != null) {
        release(pinned);
      }
    }
  }

  private void release(Pinned pinned) {
    pinned.options().close();
    db.releaseSnapshot(pinned.snapshot());
    pinned.snapshot().close();
  }

  void flush(boolean wait) throws RocksDBException {
    db.flush(wait ? waiting : background, allFamilies);
  }

  /** Whether one more generation of memtables, or one more file, would slow writes down. */
  boolean flushWouldSlowWrites() throws RocksDBException {
    for (ColumnFamilyHandle family : allFamilies) {
      if (db.getLongProperty(family, "rocksdb.num-immutable-mem-table")
              >= RocksOptions.MOST_UNFLUSHED_GENERATIONS
          || Long.parseLong(db.getProperty(family, "rocksdb.num-files-at-level0"))
              >= RocksOptions.MOST_NEW_FILES) {
        return true;
      }
    }
    return false;
  }

  long sum(String property) throws RocksDBException {
    long sum = 0;
    for (ColumnFamilyHandle family : allFamilies) {
      sum += db.getLongProperty(family, property);
    }
    return sum;
  }

  @Override
  public void close() {
    synchronized (pins) {
      pins.values().forEach(this::release);
      pins.clear();
    }
    allFamilies.forEach(ColumnFamilyHandle::close);
    db.close();
    options.close();
  }
}
