package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.rows.LiteKeys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.Subscriptions;
import io.keelmq.broker.state.topics.Topics;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The consumer groups that have positions in the names of a lite topic. One row lists them.
 * Stateless.
 */
public final class LiteGroups {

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

  /**
   * Adds a group that starts after the first message of its topic, even if it has no client. The
   * topic's totals do not tell the lag of such a group, so {@link LiteSweep} must count for it.
   *
   * @return the topic, if the group is ahead and in the list
   */
  public static Optional<Topic> addIfAhead(Tables tables, ConsumerGroup group) {
    Optional<Topic> found =
        group
            .settings()
            .lite()
            .flatMap(binding -> Topics.find(tables, binding.topic()))
            .filter(group.settings()::selectsNames)
            .filter(
                topic -> isAhead(tables, topic, group.id()) && hasRoom(tables, topic, group.id()));
    found.ifPresent(topic -> add(tables, topic, group.id()));
    return found;
  }

  private static boolean isAhead(TableReads tables, Topic topic, long groupId) {
    long sweptOffset = new LiteIndex(tables, topic.id()).totals().sweptOffset();
    return Subscriptions.cursor(tables, Subscription.ofLite(topic.id(), groupId))
        .filter(cursor -> cursor.nextOffset() > sweptOffset)
        .isPresent();
  }

  static boolean hasRoom(TableReads tables, Topic topic, long groupId) {
    return of(tables, topic).stream().filter(id -> id != groupId).count() < Limits.MAX_LITE_GROUPS;
  }

  static void add(Tables tables, Topic topic, long groupId) {
    var row = new RowWriter(Long.BYTES);
    Stream.concat(of(tables, topic).stream(), Stream.of(groupId)).distinct().forEach(row::int64);
    tables.put(Table.LEASES, LiteKeys.groups(topic.id()), row.done());
  }
}
