package io.keelmq.broker.state.sends;

import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.StateRecords.MessageIdPosition;
import io.keelmq.broker.state.sends.MessageIds.KnownId;
import io.keelmq.broker.state.sends.MessageIds.Place;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.OldestRows;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Message ids below feature level 5: each has one row by its name, and one by its age. At a higher
 * level they stay until they expire. Owned by the apply thread.
 */
final class IdRows {

  private final Tables tables;
  private final OldestRows byAge;
  private boolean empty;

  IdRows(Tables tables) {
    this.tables = tables;
    this.byAge = new OldestRows(tables, Table.DEDUP, Keys.prefix('n'));
    this.empty = byAge.first(1).isEmpty();
  }

  Optional<Place> find(long topicId, String clientId, String messageId) {
    return empty
        ? Optional.empty()
        : tables.get(Table.DEDUP, Keys.messageId(topicId, clientId, messageId)).map(IdRows::place);
  }

  void add(LogEntryInfo entry, KnownId id) {
    byte[] key = Keys.messageId(id.topicId(), id.clientId(), id.messageId());
    byte[] age = Keys.messageIdByAge(id.timeMillis(), entry.index(), id.ordinal());
    tables.put(Table.DEDUP, key, row(id.place()));
    tables.put(Table.DEDUP, age, key);
    byAge.added(age);
    empty = false;
  }

  /** The number of ids up to this time. Counting stops when there are {@code enough}. */
  int countUpTo(long timeMillis, int enough) {
    return (int) byAge.first(enough).stream().filter(row -> timeOf(row) <= timeMillis).count();
  }

  /** Deletes a few of the ids up to this time, and returns their number. */
  int forgetUpTo(long timeMillis) {
    if (empty) {
      return 0;
    }
    var oldest = byAge.first(Limits.FORGET_PER_INSERT);
    empty = oldest.isEmpty();
    int forgotten = 0;
    for (var row : oldest) {
      if (timeOf(row) > timeMillis) {
        break;
      }
      tables.delete(Table.DEDUP, row.value());
      tables.delete(Table.DEDUP, row.key());
      forgotten++;
    }
    return forgotten;
  }

  /** Visits at most {@code limit} ids after a position, oldest first, and returns their number. */
  static int visit(
      TableReads tables,
      Optional<MessageIdPosition> after,
      int limit,
      BiConsumer<MessageIdPosition, KnownId> visitor) {
    byte[] from = after.map(IdRows::keyAfter).orElse(Keys.prefix('n'));
    var rows = tables.range(Table.DEDUP, from, Keys.after(Keys.prefix('n')), limit);
    for (var row : rows) {
      var age = new RowReader(row.key()).skip(1);
      var at = new MessageIdPosition(age.int64(), age.int64(), age.int32());
      var name = new RowReader(row.value()).skip(1);
      tables
          .get(Table.DEDUP, row.value())
          .map(IdRows::place)
          .map(place ->
              new KnownId(
                  at.ordinal(), at.timeMillis(), name.int64(), name.text(), name.text(), place))
          .ifPresent(id -> visitor.accept(at, id));
    }
    return rows.size();
  }

  private static byte[] keyAfter(MessageIdPosition position) {
    // Ordinals are far from the largest number.
    return Keys.messageIdByAge(position.timeMillis(), position.logIndex(), position.ordinal() + 1);
  }

  private static byte[] row(Place place) {
    var row = new RowWriter(12).int32(place.queue()).int64(place.offset());
    place.held().ifPresent(id -> row.int64(id.logIndex()).int32(id.position()));
    return row.done();
  }

  private static Place place(byte[] row) {
    var in = new RowReader(row);
    int queue = in.int32();
    long offset = in.int64();
    return new Place(
        queue,
        offset,
        in.hasMore() ? Optional.of(new HeldId(in.int64(), in.int32())) : Optional.empty());
  }

  private static long timeOf(TableReads.Row byAge) {
    return new RowReader(byAge.key()).skip(1).int64();
  }
}
