package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.Hole;
import io.keelmq.broker.state.model.QueueHoles;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.rows.Rows.QueueRow;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.ArrayList;
import java.util.List;

/**
 * The rows by which {@link QueueHoles} finds the holes of a queue without reading its runs. Each
 * has the end of its hole in its key. Thread-safe if its rows are.
 */
public record HoleIndex(TableReads tables, long topicId, int queue) {

  private static final int PAGE = 64;

  public static QueueHoles of(TableReads tables, Subscription at) {
    return of(tables, at.topicId(), at.queue());
  }

  public static QueueHoles of(TableReads tables, long topicId, int queue) {
    return of(tables, topicId, queue, Queues.find(tables, topicId, queue));
  }

  public static QueueHoles of(TableReads tables, long topicId, int queue, QueueRow row) {
    return new QueueHoles(
        queue, row.holesEnd(), new HoleIndex(tables, topicId, queue)::overlapping);
  }

  /** Adds a hole, and joins it with its neighbours of the same kind. */
  static void add(Tables tables, long topicId, int queue, Hole hole) {
    long from = hole.fromOffset();
    long to = hole.toOffset();
    var index = new HoleIndex(tables, topicId, queue);
    for (Hole near : index.overlapping(Math.max(0, from - 1), to + 1, 2)) {
      if (near.kind() == hole.kind()) {
        tables.delete(Table.CATALOG, index.key(near.toOffset()));
        from = Math.min(from, near.fromOffset());
        to = Math.max(to, near.toOffset());
      }
    }
    tables.put(
        Table.CATALOG, index.key(to), new RowWriter(9).int8(hole.kind().code()).int64(from).done());
    QueueRow row = Queues.find(tables, topicId, queue);
    tables.put(Table.CATALOG, Keys.queue(topicId, queue), Rows.queue(row.withHoleUpTo(to)));
  }

  private List<Hole> overlapping(long fromOffset, long toOffset, int limit) {
    var found = new ArrayList<Hole>();
    for (long next = fromOffset; found.size() < limit; ) {
      int wanted = Math.min(PAGE, limit - found.size());

      var rows = tables.range(Table.CATALOG, key(next + 1), key(Long.MAX_VALUE), wanted);
      for (TableReads.Row row : rows) {
        Hole hole = read(row);
        if (hole.fromOffset() >= toOffset) {
          return found;
        }
        found.add(hole);
        next = hole.toOffset();
      }
      if (rows.size() < wanted) {
        break;
      }
    }
    return found;
  }

  private static Hole read(TableReads.Row row) {
    var value = new RowReader(row.value());
    long toOffset = new RowReader(row.key()).skip(row.key().length - Long.BYTES).int64();
    return new Hole(Hole.Kind.ofCode(value.int8()), value.int64(), toOffset);
  }

  private byte[] key(long toOffset) {
    return Keys.hole(topicId, queue, toOffset);
  }
}
