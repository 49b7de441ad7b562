package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.StateRecords.QueueStart;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;

/**
 * Keeps each {@link QueueStart}. It lets any broker check the offset of a consumer that has lost
 * its connection while it took a queue. A queue has such a row only until the group's next commit.
 *
 * <p>Owned by the apply thread.
 */
public record QueueStarts(Tables tables) {

  public static QueueStart find(TableReads tables, Subscription at) {
    return tables
        .get(Table.LEASES, LeaseKeys.queueStart(at))
        .map(RowReader::new)
        .map(row -> new QueueStart(row.int64(), row.int8() == 1))
        .orElse(QueueStart.NONE);
  }

  void asked(Subscription at) {
    if (!hasCommit(at)) {
      put(at, new QueueStart(find(tables, at).lowestPull(), true));
    }
  }

  void reset(Subscription at) {
    if (FeatureLevels.read(tables).allows(Feature.OFFSET_START)) {
      put(at, new QueueStart(QueueStart.NO_PULL, true));
    }
  }

  void pulled(Subscription at, long offset) {
    if (hasCommit(at)) {
      delete(at);
    } else {
      put(at, new QueueStart(Math.min(offset, find(tables, at).lowestPull()), false));
    }
  }

  void delete(Subscription at) {
    if (!find(tables, at).equals(QueueStart.NONE)) {
      tables.delete(Table.LEASES, LeaseKeys.queueStart(at));
    }
  }

  boolean hasCommit(Subscription at) {
    return tables
        .get(Table.CATALOG, Keys.committed(at.topicId(), at.groupId(), at.queue()))
        .isPresent();
  }

  private void put(Subscription at, QueueStart start) {
    tables.put(
        Table.LEASES,
        LeaseKeys.queueStart(at),
        new RowWriter(9).int64(start.lowestPull()).int8(start.awaitsPull() ? 1 : 0).done());
    byte[] epoch = Keys.epoch(at.groupId(), at.topicId());
    if (tables.get(Table.CATALOG, epoch).isEmpty()) {
      // The sweep of a deleted group finds its topics by this row. The complement means "not
      // subscribed".
      tables.put(Table.CATALOG, epoch, Rows.int64(~0L));
    }
  }
}
