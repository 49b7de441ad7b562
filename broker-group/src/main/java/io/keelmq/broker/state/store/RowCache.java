package io.keelmq.broker.state.store;

import io.keelmq.broker.state.table.CachedReads;
import io.keelmq.broker.state.table.CachedRow;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Committed rows that calls read again and again, and the absence of such rows. It is never older
 * than the store: a row leaves it before it changes, and a read that overlaps a change adds
 * nothing.
 *
 * <p>After the change the row returns with its new value, and the row of a queue brings its new
 * runs. So a reader that keeps up with a queue does not read the store.
 *
 * <p>Any thread reads; the apply thread changes. The lock guards the writes of all fields.
 */
final class RowCache {

  /** What the objects of a row take besides its key and value. */
  static final int OVERHEAD_BYTES = 128;

  static final int MAX_RUNS = 1_024;

  /**
   * Clients choose names, and can make their hashes collide. The order keeps a lookup short then.
   */
  private static final class Key implements Comparable<Key> {
    private final Table table;
    private final byte[] bytes;

    Key(Table table, byte[] bytes) {
      this.table = table;
      this.bytes = bytes;
    }

    @Override
    public int hashCode() {
      // With the factor 31 of Arrays.hashCode, many small ids would have the same hash.
      int hash = 0;
      for (byte each : bytes) {
        hash = hash * 1_000_003 + each;
      }
      return hash;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Key key && table == key.table && Arrays.equals(bytes, key.bytes);
    }

    @Override
    public int compareTo(Key other) {
      return table == other.table
          ? Arrays.compare(bytes, other.bytes)
          : table.compareTo(other.table);
    }
  }

  private final LongSupplier limitBytes;
  private volatile Map<Key, CachedRow> rows = new ConcurrentHashMap<>();

  /** Rises at the end of each change. */
  private volatile long changes;

  /** Oldest first. Some may have left. */
  private final ArrayDeque<Key> runs = new ArrayDeque<>();

  private boolean isOff;
  private long bytes;

  /**
   * @param limitBytes a full cache starts again
   */
  RowCache(LongSupplier limitBytes) {
    this.limitBytes = limitBytes;
  }

  /** Reads a row from the store unless it is here, and keeps it. */
  Optional<byte[]> get(Table table, byte[] key, Supplier<Optional<byte[]>> store) {
    if (!Keys.isCacheable(table, key)) {
      return store.get();
    }
    var wanted = new Key(table, key);
    CachedRow cached = rows.get(wanted);
    if (cached != null) {
      return cached.value();
    }
    long changesBefore = changes;
    Optional<byte[]> row = store.get();
    add(wanted, row, changesBefore);
    return row;
  }

  /**
   * @throws CachedReads.Miss if the row is not here
   */
  CachedRow get(Table table, byte[] key) {
    CachedRow row = rows.get(new Key(table, key));
    if (row == null) {
      throw new CachedReads.Miss();
    }
    return row;
  }

  /** Runs the write of a batch. If it fails, no row is added any more. */
  void change(RowBatch batch, Runnable write) {
    Map<Key, Optional<byte[]>> returning = remove(batch);
    write.run();
    turnOn(returning);
  }

  /** The same for a change of all rows. */
  void change(Runnable write) {
    turnOff();
    write.run();
    turnOn(Map.of());
  }

  synchronized void turnOff() {
    isOff = true;
    clear();
  }

  private synchronized void turnOn(Map<Key, Optional<byte[]>> written) {
    changes++;
    isOff = false;
    for (var row : written.entrySet()) {
      add(row.getKey(), row.getValue(), changes);
      if (row.getKey().table == Table.RUNS) {
        runs.add(row.getKey());
        if (runs.size() > MAX_RUNS) {
          remove(runs.remove());
        }
      }
    }
  }

  private synchronized void add(Key key, Optional<byte[]> row, long changesBefore) {
    if (isOff || changes != changesBefore) {
      return;
    }
    if (bytes + size(key, row) > limitBytes.getAsLong()) {
      clear();
    }
    if (rows.putIfAbsent(key, new CachedRow(row)) == null) {
      bytes += size(key, row);
    }
  }

  /** Returns the rows to add after the write. */
  private synchronized Map<Key, Optional<byte[]>> remove(RowBatch batch) {
    isOff = true;
    var returning = new LinkedHashMap<Key, Optional<byte[]>>();
    for (Table table : Table.values()) {
      for (var change : batch.changes(table).entrySet()) {
        if (Keys.isCacheable(table, change.getKey())) {
          var key = new Key(table, change.getKey());
          if (remove(key) && change.getValue().isPresent()) {
            returning.put(key, change.getValue());
          }
        }
      }
    }
    if (!runs.isEmpty() || !returning.isEmpty()) {
      removeRuns(batch, returning);
    }
    return returning;
  }

  private void removeRuns(RowBatch batch, Map<Key, Optional<byte[]>> returning) {
    for (var change : batch.changes(Table.RUNS).entrySet()) {
      var key = new Key(Table.RUNS, change.getKey());
      remove(key);
      if (change.getValue().isPresent()
          && Keys.isOfRun(key.table, key.bytes)
          && returning.containsKey(new Key(Table.CATALOG, Keys.queueOfRun(key.bytes)))) {
        returning.put(key, change.getValue());
      }
    }
  }

  private boolean remove(Key key) {
    CachedRow row = rows.remove(key);
    if (row != null) {
      row.leave();
      bytes -= size(key, row.value());
    }
    return row != null;
  }

  private void clear() {
    rows.values().forEach(CachedRow::leave);
    rows = new ConcurrentHashMap<>();
    bytes = 0;
  }

  private static int size(Key key, Optional<byte[]> row) {
    return OVERHEAD_BYTES + key.bytes.length + row.map(value -> value.length).orElse(0);
  }
}
