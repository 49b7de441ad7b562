package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.FeatureLevels;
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
          .filter(group ->
              group.settings().selectsNames(topic)
                  && Subscriptions.exists(tables, group.id(), topic.id()))
          .ifPresent(group -> ids.add(group.id()));
    }
    return ids;
  }

  /**
   * Adds a group that has started, even if it has no client, so that {@link LiteSweep} counts what
   * it misses. Below that feature level, only a group that starts after the first message is added,
   * because the topic's totals do not tell its lag.
   *
   * @return the topic, if the group is in the list for one of these reasons
   */
  public static Optional<Topic> addIfStarted(Tables tables, ConsumerGroup group) {
    Optional<Topic> found =
        group
            .settings()
            .lite()
            .flatMap(binding -> Topics.find(tables, binding.topic()))
            .filter(group.settings()::selectsNames)
            .filter(topic ->
                needsCounts(tables, topic, group.id()) && hasRoom(tables, topic, group.id()));
    found.ifPresent(topic -> add(tables, topic, group.id()));
    return found;
  }

  private static boolean needsCounts(TableReads tables, Topic topic, long groupId) {
    if (FeatureLevels.allows(tables, Feature.MISSED_MESSAGES)) {
      return Subscriptions.exists(tables, groupId, topic.id());
    }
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
