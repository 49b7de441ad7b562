package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.StateRecords.DueRuns;
import io.keelmq.broker.state.model.StateRecords.HeldRun;
import io.keelmq.broker.state.rows.Rows.HeldRow;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.List;
import java.util.Optional;

/**
 * The pending messages that are due or committed, and must get their offsets elsewhere: those of a
 * sealed queue, which another one continues, and those with a timer key whose queue is not a head
 * in this broker group. They keep their pending rows, without a deadline, until the leader has
 * forwarded them. Stateless.
 */
public final class Outbox {

  private Outbox() {}

  static Effect add(Tables tables, long topicId, HeldId id, HeldRow row) {
    tables.put(Table.CATALOG, key(topicId, id, row), new byte[0]);
    return new Effect.OutboxGrew();
  }

  static boolean has(TableReads tables, long topicId, HeldId id, HeldRow row) {
    return tables.get(Table.CATALOG, key(topicId, id, row)).isPresent();
  }

  /** Returns whether the message was here. */
  static boolean remove(Tables tables, long topicId, HeldId id, HeldRow row) {
    boolean wasHere = has(tables, topicId, id, row);
    if (wasHere) {
      tables.delete(Table.CATALOG, key(topicId, id, row));
    }
    return wasHere;
  }

  /** The next queue with due runs, by topic id and number. Topic 0 comes before all others. */
  public static Optional<DueRuns> after(TableReads tables, long topicId, int queue) {
    return tables
        .range(
            Table.CATALOG, Keys.after(Keys.outbox(topicId, queue)), Keys.after(Keys.prefix('F')), 1)
        .stream()
        .findFirst()
        .map(first -> from(tables, first.key()));
  }

  private static DueRuns from(TableReads tables, byte[] firstKey) {
    var first = new RowReader(firstKey).skip(1);
    long topicId = first.int64();
    int queue = first.int32();
    byte[] prefix = Keys.outbox(topicId, queue);
    List<HeldRun> runs =
        tables
            .range(Table.CATALOG, firstKey, Keys.after(prefix), Limits.MAX_FORWARDED_RUNS)
            .stream()
            .map(row -> new RowReader(row.key()).skip(prefix.length + Long.BYTES))
            .flatMap(in ->
                HeldMessages.run(tables, topicId, new HeldId(in.int64(), in.int32())).stream())
            .toList();
    return new DueRuns(topicId, queue, runs);
  }

  private static byte[] key(long topicId, HeldId id, HeldRow row) {
    return Keys.outbox(topicId, row.queue(), row.dueMillis(), id);
  }
}
