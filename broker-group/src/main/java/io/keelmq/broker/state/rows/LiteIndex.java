package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.rows.LiteRows.EntryRow;
import io.keelmq.broker.state.rows.LiteRows.IndexRow;
import io.keelmq.broker.state.rows.LiteRows.NameRow;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.Optional;

/**
 * Reads the names of a lite topic, and finds their messages in its queue. The rows have offsets and
 * no addresses, so relocated bodies do not change them.
 *
 * <p>Thread-safe if its rows are. Other threads use it while the apply thread deletes rows.
 */
public record LiteIndex(TableReads tables, long topicId) {

  public IndexRow totals() {
    return get(LiteKeys.index(topicId)).map(IndexRow::decode).orElse(IndexRow.EMPTY);
  }

  public Optional<NameRow> name(String name) {
    return get(LiteKeys.nameId(topicId, name)).flatMap(id -> name(new RowReader(id).int64()));
  }

  public Optional<NameRow> name(long id) {
    return get(LiteKeys.name(topicId, id)).map(row -> NameRow.decode(id, row));
  }

  public Optional<EntryRow> entry(long offset) {
    return get(LiteKeys.entry(topicId, offset)).map(EntryRow::decode);
  }

  /** The first offset in a range that has an {@link #entry}; the end of the range if none has. */
  public long nextEntry(long fromOffset, long toOffset) {
    long[] first = entries(fromOffset, toOffset, 1);
    return first.length == 0 ? toOffset : first[0];
  }

  /** Empty if the message has no rows, or its name has expired. */
  public Optional<NameRow> nameAt(long offset) {
    return entry(offset).flatMap(entry -> name(entry.nameId()));
  }

  /**
   * The messages that were deleted because their names have expired. It reads a row for each other
   * one that is older than the time of expiry.
   *
   * @param offsets not before the queue's first one
   */
  public OffsetSet expired(OffsetSet offsets) {
    OffsetSet old = offsets.between(0, totals().agedOffset());
    var kept = new OffsetSet.Builder();
    for (int range = 0; range < old.ranges(); range++) {
      for (long offset : entries(old.rangeFirst(range), old.rangeEnd(range), old.size())) {
        kept.add(offset, offset + 1);
      }
    }
    return old.minus(kept.build());
  }

  /**
   * The same in a range of any size. The result ends where {@code maxRows} other messages were
   * found.
   */
  public OffsetSet expired(long fromOffset, long toOffset, int maxRows) {
    long end = Math.min(Math.min(toOffset, totals().agedOffset()), fromOffset + Integer.MAX_VALUE);
    if (fromOffset >= end) {
      return OffsetSet.EMPTY;
    }
    long[] kept = entries(fromOffset, end, maxRows);
    long readTo = kept.length == maxRows ? kept[maxRows - 1] : end;
    return OffsetSet.range(fromOffset, (int) (readTo - fromOffset)).minus(OffsetSet.of(kept));
  }

  /** The offset of a message; -1 if it has no rows. */
  public long offset(NameRow name, long number) {
    return offset(name.id(), number);
  }

  public long offset(long nameId, long number) {
    return Rows.int64(get(LiteKeys.offset(topicId, nameId, number)), -1);
  }

  /** The offsets of up to {@code limit} messages of a name, from a number on. */
  public OffsetSet offsets(NameRow name, long fromNumber, int limit) {
    if (fromNumber >= name.end() || limit < 1) {
      return OffsetSet.EMPTY;
    }
    byte[] from = LiteKeys.offset(topicId, name.id(), fromNumber);
    byte[] to = LiteKeys.offset(topicId, name.id(), name.end());
    return OffsetSet.of(
        tables.range(Table.LEASES, from, to, limit).stream()
            .mapToLong(row -> new RowReader(row.value()).int64())
            .toArray());
  }

  /** The number of a name's first message at or after an offset; its end if there is none. */
  public long numberAt(NameRow name, long offset) {
    long low = name.first();
    // A name that was created at the offset or later needs no search.
    long high = offset < name.id() ? low : name.end();
    while (low < high) {
      long middle = low + (high - low) / 2;
      if (offset(name, middle) < offset) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  /** Deletes the rows that an empty name has kept of its last message. For the apply thread. */
  public static void forgetLastMessage(Tables tables, long topicId, NameRow empty) {
    long offset = new LiteIndex(tables, topicId).offset(empty, empty.end() - 1);
    tables.delete(Table.LEASES, LiteKeys.offset(topicId, empty.id(), empty.end() - 1));
    tables.delete(Table.LEASES, LiteKeys.entry(topicId, offset));
  }

  private long[] entries(long fromOffset, long toOffset, int limit) {
    return tables
        .range(
            Table.LEASES,
            LiteKeys.entry(topicId, fromOffset),
            LiteKeys.entry(topicId, toOffset),
            limit)
        .stream()
        .mapToLong(row -> new RowReader(row.key()).skip(row.key().length - Long.BYTES).int64())
        .toArray();
  }

  private Optional<byte[]> get(byte[] key) {
    return tables.get(Table.LEASES, key);
  }
}
