package io.keelmq.broker.state.sends;

import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.StateRecords.MessageIdPosition;
import io.keelmq.broker.state.sends.MessageIds.KnownId;
import io.keelmq.broker.state.sends.MessageIds.Place;
import io.keelmq.broker.state.table.Digest;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.TableReads.Row;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;

/**
 * Message ids from feature level 5 on: one row, a block, has all ids of a log entry. An {@link
 * IdIndex} finds the block of an id, so a new id costs no read and no row of its own.
 *
 * <p>Owned by the apply thread. The index is built from the rows at each start.
 */
final class IdBlocks {

  private static final int ROWS_PER_READ = 64;
  private static final int USUAL_ID_BYTES = 96;
  private static final int DECODED_BLOCKS = 4;

  private record Summary(long logIndex, long timeMillis, int ids) {}

  private record Name(long topicId, String clientId, String messageId) {}

  private final Digest tables;
  private final IdIndex index = new IdIndex();

  /** The ids of the entry that is being applied, which have no row yet. */
  private final List<KnownId> open = new ArrayList<>();

  private long openIndex;

  /**
   * The blocks that were searched last, by log index. The ids of a repeated batch, or of a topic
   * that moves back, share blocks.
   */
  private final Map<Long, Map<Name, KnownId>> decoded =
      new LinkedHashMap<>(2 * DECODED_BLOCKS, 1, true);

  /** The first blocks, read ahead. */
  private final List<Summary> oldest = new ArrayList<>();

  /** The blocks from this log index on are not in {@link #oldest}. */
  private long unlistedIndex;

  private long newestIndex = -1;

  IdBlocks(Digest tables) {
    this.tables = tables;
    index.seedIfEmpty(tables.value());
    for (List<Row> rows = read(tables, 0); !rows.isEmpty(); rows = read(tables, newestIndex + 1)) {
      for (Row row : rows) {
        newestIndex = summary(row).logIndex();
        for (KnownId id : ids(row.value())) {
          index.add(id.topicId(), id.clientId(), id.messageId(), newestIndex);
        }
      }
    }
  }

  /** Finds an id that was stored after a time. A name can occur again once it has expired. */
  Optional<Place> find(long topicId, String clientId, String messageId, long afterMillis) {
    return index.find(
        topicId,
        clientId,
        messageId,
        logIndex ->
            logIndex == openIndex && !open.isEmpty()
                ? open.stream()
                    .filter(
                        id -> id.is(topicId, clientId, messageId) && id.timeMillis() > afterMillis)
                    .findFirst()
                    .map(KnownId::place)
                : Optional.ofNullable(block(logIndex).get(new Name(topicId, clientId, messageId)))
                    .filter(id -> id.timeMillis() > afterMillis)
                    .map(KnownId::place));
  }

  /** Empty if the block is deleted. */
  private Map<Name, KnownId> block(long logIndex) {
    Map<Name, KnownId> places = decoded.get(logIndex);
    if (places == null) {
      places = new HashMap<>();
      for (KnownId id :
          tables.get(Table.DEDUP, Keys.messageIds(logIndex)).map(IdBlocks::ids).orElse(List.of())) {
        places.put(new Name(id.topicId(), id.clientId(), id.messageId()), id);
      }
      if (decoded.size() == DECODED_BLOCKS) {
        decoded.remove(decoded.keySet().iterator().next());
      }
      decoded.put(logIndex, places);
    }
    return places;
  }

  void add(LogEntryInfo entry, KnownId id) {
    openIndex = entry.index();
    open.add(id);
    index.seedIfEmpty(tables.value());
    index.add(id.topicId(), id.clientId(), id.messageId(), openIndex);
  }

  /** Writes the block of an entry, if it has ids. */
  void finish(LogEntryInfo entry) {
    if (!open.isEmpty()) {
      tables.put(Table.DEDUP, Keys.messageIds(openIndex), row(entry.timeMillis(), open));
      newestIndex = openIndex;
      open.clear();
    }
  }

  /** The number of ids in blocks up to this time. Counting stops when there are {@code enough}. */
  int countUpTo(long timeMillis, int enough) {
    int ids = 0;
    for (int i = 0; ids < enough && isUpTo(i, timeMillis); i++) {
      ids += oldest.get(i).ids();
    }
    return ids;
  }

  /** Deletes a few of the blocks up to this time, and returns the number of their ids. */
  int forgetUpTo(long timeMillis) {
    int ids = 0;
    for (int i = 0; i < Limits.FORGET_PER_INSERT && isUpTo(0, timeMillis); i++) {
      Summary block = oldest.remove(0);
      tables.delete(Table.DEDUP, Keys.messageIds(block.logIndex()));
      index.forgetUpTo(block.logIndex());
      decoded.remove(block.logIndex());
      ids += block.ids();
    }
    return ids;
  }

  /** Whether the block at this position, by age, exists and is not later than the time. */
  private boolean isUpTo(int position, long timeMillis) {
    if (position == oldest.size() && unlistedIndex <= newestIndex) {
      read(tables, unlistedIndex).forEach(row -> oldest.add(summary(row)));
      unlistedIndex = oldest.getLast().logIndex() + 1;
    }
    return position < oldest.size() && oldest.get(position).timeMillis() <= timeMillis;
  }

  /** Visits at most {@code limit} ids after a position, oldest first, and returns their number. */
  static int visit(
      TableReads tables,
      Optional<MessageIdPosition> after,
      int limit,
      BiConsumer<MessageIdPosition, KnownId> visitor) {
    long firstIndex = after.map(MessageIdPosition::logIndex).orElse(0L);
    int lastOrdinal = after.map(MessageIdPosition::ordinal).orElse(-1);
    int visited = 0;
    for (List<Row> rows = read(tables, firstIndex);
        !rows.isEmpty();
        rows = read(tables, summary(rows.getLast()).logIndex() + 1)) {
      for (Row row : rows) {
        Summary block = summary(row);
        for (KnownId id : ids(row.value())) {
          if (visited == limit) {
            return visited;
          }
          if (block.logIndex() > firstIndex || id.ordinal() > lastOrdinal) {
            visitor.accept(
                new MessageIdPosition(block.timeMillis(), block.logIndex(), id.ordinal()), id);
            visited++;
          }
        }
      }
    }
    return visited;
  }

  private static List<Row> read(TableReads tables, long fromIndex) {
    return tables.range(
        Table.DEDUP, Keys.messageIds(fromIndex), Keys.messageIds(Long.MAX_VALUE), ROWS_PER_READ);
  }

  private static byte[] row(long timeMillis, List<KnownId> ids) {
    var row = new RowWriter(12 + USUAL_ID_BYTES * ids.size()).int64(timeMillis).int32(ids.size());
    for (KnownId id : ids) {
      Place place = id.place();
      row.varint(id.ordinal()).varint(timeMillis - id.timeMillis()).varint(id.topicId());
      row.text(id.clientId()).text(id.messageId()).varint(place.queue()).varint(place.offset());
      row.int8(place.held().isPresent() ? 1 : 0);
      place.held().ifPresent(held -> row.varint(held.logIndex()).varint(held.position()));
    }
    return row.done();
  }

  private static Summary summary(Row row) {
    var in = new RowReader(row.value());
    return new Summary(new RowReader(row.key()).skip(1).int64(), in.int64(), in.int32());
  }

  private static List<KnownId> ids(byte[] row) {
    var in = new RowReader(row);
    long timeMillis = in.int64();
    int count = in.int32();
    var ids = new ArrayList<KnownId>(count);
    for (int i = 0; i < count; i++) {
      ids.add(
          new KnownId(
              (int) in.varint(),
              timeMillis - in.varint(),
              in.varint(),
              in.text(),
              in.text(),
              place(in)));
    }
    return ids;
  }

  private static Place place(RowReader in) {
    return new Place(
        (int) in.varint(),
        in.varint(),
        in.int8() == 0
            ? Optional.empty()
            : Optional.of(new HeldId(in.varint(), (int) in.varint())));
  }
}
