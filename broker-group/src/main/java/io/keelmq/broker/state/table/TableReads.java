package io.keelmq.broker.state.table;

import java.util.List;
import java.util.Optional;

/**
 * Rows ordered by key. Keys are compared as unsigned bytes. Neither the caller nor the table
 * changes an array that was passed or returned.
 */
public interface TableReads {

  /** A key with its value. Rows are never compared, so their components may be arrays. */
  @SuppressWarnings("ArrayRecordComponent")
  record Row(byte[] key, byte[] value) {}

  Optional<byte[]> get(Table table, byte[] key);

  /**
   * Like {@link #get}, for a row that is read often. A store may keep it for {@link #getCached}.
   */
  default Optional<byte[]> getAndCache(Table table, byte[] key) {
    return get(table, key);
  }

  /**
   * Returns the same row as {@link #get}, and never blocks.
   *
   * @throws CachedReads.Miss if that is not possible
   */
  default CachedRow getCached(Table table, byte[] key) {
    throw new CachedReads.Miss();
  }

  /** The row with the greatest key from {@code fromKey} to {@code key}, both inclusive. */
  Optional<Row> floor(Table table, byte[] fromKey, byte[] key);

  /**
   * Rows in ascending order.
   *
   * @param fromKey inclusive
   * @param toKey exclusive
   * @param limit the maximum number of rows, from 1
   */
  List<Row> range(Table table, byte[] fromKey, byte[] toKey, int limit);
}
