package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.LiteKeys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.Subscriptions;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * The consumer groups that have positions in the names of a lite topic. One row lists them.
 * Stateless.
 */
final class LiteGroups {

  private LiteGroups() {}

  /** Their ids. The row may still have groups that were deleted or have left, which are skipped. */
  static List<Long> of(TableReads tables, Topic topic) {
    var ids = new ArrayList<Long>();
    var row =
        new RowReader(tables.get(Table.LEASES, LiteKeys.groups(topic.id())).orElse(new byte[0]));
    while (row.hasMore()) {
      ConsumerGroups.find(tables, row.int64())
          .filter(
              group ->
                  group.settings().selectsNames(topic)
                      && Subscriptions.exists(tables, group.id(), topic.id()))
          .ifPresent(group -> ids.add(group.id()));
    }
    return ids;
  }

  static void add(Tables tables, Topic topic, long groupId) {
    var row = new RowWriter(Long.BYTES);
    Stream.concat(of(tables, topic).stream(), Stream.of(groupId)).distinct().forEach(row::int64);
    tables.put(Table.LEASES, LiteKeys.groups(topic.id()), row.done());
  }
}
