package io.keelmq.broker.state.rows;

import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;

/**
 * Deletes unreachable lease rows: those of older generations of a queue, of a deleted consumer
 * group, and of a deleted topic. Each step deletes a limited number of rows.
 *
 * <p>Owned by the apply thread.
 */
public final class LeaseSweeps {

  private final Tables tables;
  private final Deadlines deadlines;

  public LeaseSweeps(Tables tables, Deadlines deadlines) {
    this.tables = tables;
    this.deadlines = deadlines;
  }

  /**
   * Deletes the rows of generations below {@code generation}.
   *
   * @param rows the maximum number of rows
   * @return the unused part of {@code rows}; 0 if there may be more to do
   */
  public int generations(Subscription at, int generation, int rows) {
    int left = rows;
    for (char letter : LeaseKeys.OF_GENERATION) {
      left =
          range(LeaseKeys.all(at, letter, 0), LeaseKeys.all(at, letter, generation), left, false);
    }
    return left;
  }

  /** The same for all rows of a group at a topic. */
  public int group(long topicId, long groupId, int rows) {
    byte[] prefix = LeaseKeys.ofGroup(topicId, groupId);
    return range(prefix, Keys.after(prefix), rows, false);
  }

  /** The same for all rows of a topic, and the epochs of its consumer groups. */
  public int topic(long topicId, int rows) {
    byte[] prefix = LeaseKeys.ofTopic(topicId);
    return range(prefix, Keys.after(prefix), rows, true);
  }

  private int range(byte[] from, byte[] to, int rows, boolean epochsToo) {
    int left = rows;
    // Half of them, because each batch can have a deadline row too.
    int limit = rows / 2;
    if (limit < 1) {
      return 0;
    }
    var found = tables.range(Table.LEASES, from, to, limit);
    for (var row : found) {
      tables.delete(Table.LEASES, row.key());
      left--;
      var in = new RowReader(row.key()).skip(LeaseKeys.PREFIX_BYTES);
      int letter = in.int8();
      Subscription at = LeaseKeys.subscription(row.key());
      if ((letter == LeaseKeys.CURSOR
              || letter == LeaseKeys.START_QUEUES
              || letter == LeaseKeys.QUEUE_START
              || letter == LeaseKeys.FIRST_GENERATION)
          && epochsToo) {
        // A group without committed offsets has one of these rows wherever it has an epoch.
        tables.delete(Table.CATALOG, Keys.epoch(at.groupId(), at.topicId()));
        left--;
      } else if (letter == LeaseKeys.START_TIME
          && epochsToo
          && FeatureLevels.read(tables).allows(Feature.OFFSET_START)) {
        // A group of kind offset has only this row until its first commit.
        tables.delete(Table.CATALOG, Keys.epoch(at.groupId(), at.topicId()));
        left--;
      } else if (letter == LiteKeys.NAME || letter == LiteKeys.SUBSCRIBER) {
        new Counters(tables)
            .add(letter == LiteKeys.NAME ? Counters.LITE_NAMES : Counters.LITE_SUBSCRIPTIONS, -1);
        left--;
      } else if (letter == LeaseKeys.BATCH || letter == LeaseKeys.WAITING) {
        int generation = in.int32();
        LeaseBatch batch = LeaseRows.batch(LeaseKeys.batchId(row.key()), row.value());
        if (!batch.isOffered() || batch.deadlineMillis() != 0) {
          deadlines.remove(Deadline.ofLease(batch.deadlineMillis(), at, generation, batch.id()));
          left--;
        }
      }
    }
    return found.size() == limit ? 0 : left;
  }
}
