package io.keelmq.broker.replica.retention;

import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.store.LocalRows;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.TableReads.Row;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * The stored tallies of a {@link RowLedger}, with the changes that are not written yet. Each write
 * includes a stamp, which says what the tallies describe. Guarded by the ledger's lock.
 */
final class Tallies {

  /** With this many changed tallies, they should be written. */
  private static final int MAX_CHANGED = 8_192;

  private static final byte[] STAMP = {'A'};

  /** What a tally is about. */
  record Key(char kind, long index, long id, int number) {

    static final Key PENDING = new Key('H', 0, 0, 0);

    static Key queue(long topicId, int queue) {
      return new Key('Q', 0, topicId, queue);
    }

    static Key segment(long firstIndex) {
      return new Key('S', firstIndex, 0, 0);
    }

    static Key span(long firstIndex, long topicId, int queue) {
      return new Key('P', firstIndex, topicId, queue);
    }

    static Key sharedBody(BodyAddress address, int bytes) {
      return new Key('B', address.logIndex(), address.position(), bytes);
    }

    boolean isOfQueue() {
      return kind == 'Q';
    }

    byte[] encode() {
      return new RowWriter(21).int8(kind).int64(index).int64(id).int32(number).done();
    }

    static Key decode(byte[] key) {
      var in = new RowReader(key);
      return new Key((char) in.int8(), in.int64(), in.int64(), in.int32());
    }
  }

  private final LocalRows stored;
  private final Map<Key, Tally> changed = new HashMap<>();

  /** Whether the stored tallies are invalid. The next write deletes them. */
  private boolean isDiscarded;

  Tallies(LocalRows stored, boolean isDiscarded) {
    this.stored = stored;
    this.isDiscarded = isDiscarded;
  }

  static byte[] stamp(LocalRows stored) {
    return stored.get(STAMP).orElse(new byte[0]);
  }

  Tally get(Key key) {
    Tally tally = changed.get(key);
    return tally != null ? tally : read(key);
  }

  /** Like {@link #get}, and saves the read of the change that follows. */
  Tally getToChange(Key key) {
    return changed.computeIfAbsent(key, this::read);
  }

  /** See {@link Tally#with}. */
  Tally change(Key key, Tally row, int sign) {
    Tally after = get(key).with(row, sign);
    changed.put(key, after);
    return after;
  }

  void forEachChanged(BiConsumer<Key, Tally> action) {
    changed.forEach(action);
  }

  boolean isFull() {
    return changed.size() >= MAX_CHANGED;
  }

  /** In the order of the keys, without the changes since the last write. */
  Map<Key, Tally> written(byte[] fromKey, Key to, int limit) {
    var found = new LinkedHashMap<Key, Tally>();
    if (!isDiscarded && Arrays.compareUnsigned(fromKey, to.encode()) < 0) {
      stored
          .range(fromKey, to.encode(), limit)
          .forEach(row -> found.put(Key.decode(row.key()), Tally.decode(row.value())));
    }
    return found;
  }

  void write(byte[] stamp) {
    if (changed.isEmpty() && !isDiscarded && Arrays.equals(stamp, stamp(stored))) {
      return;
    }
    var rows = new ArrayList<Row>(changed.size() + 1);
    changed.forEach((key, tally) -> rows.add(new Row(key.encode(), tally.encode())));
    rows.add(new Row(STAMP, stamp));
    stored.write(rows, isDiscarded);
    changed.clear();
    isDiscarded = false;
  }

  private Tally read(Key key) {
    return isDiscarded
        ? Tally.EMPTY
        : stored.get(key.encode()).map(Tally::decode).orElse(Tally.EMPTY);
  }
}
