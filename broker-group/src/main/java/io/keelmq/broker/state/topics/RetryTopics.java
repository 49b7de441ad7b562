package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.model.Outcome.failedCheck;
import static io.keelmq.broker.state.model.Outcome.invalid;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords.BrokerGroups;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.rows.CatalogueRows;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.rows.Deadlines.Kind;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.List;
import java.util.Optional;

/**
 * This broker group's parts of the retry topics {@code %RETRY%<group>}. A part has one queue, whose
 * number is that of the broker group. It keeps its messages until its consumer group has committed
 * them, and is deleted with that group.
 *
 * <p>A row marks each part. A topic that an operator created under such a name has none: it gets no
 * retries, and is neither trimmed nor deleted.
 *
 * <p>Owned by the apply thread.
 */
public final class RetryTopics {
  /** The commits of this time share one trim. */
  private static final long TRIM_INTERVAL_MILLIS = 10_000;

  private final Tables tables;
  private final Deadlines deadlines;
  private final Topics topics;
  private final Subscriptions subscriptions;

  public RetryTopics(Tables tables, Deadlines deadlines, Topics topics) {
    this.tables = tables;
    this.deadlines = deadlines;
    this.topics = topics;
    this.subscriptions = new Subscriptions(tables, deadlines);
  }

  public static int ownQueue(TableReads tables) {
    return CatalogueRows.groups(tables).self();
  }

  public static boolean isPart(TableReads tables, Topic topic) {
    return groupId(tables, topic) != 0;
  }

  /** The consumer group whose retries a topic has; 0 for other topics. */
  public static long groupId(TableReads tables, Topic topic) {
    return topic.name().startsWith(Names.RETRIES)
        ? Rows.int64(tables.get(Table.CATALOG, Keys.retryTopic(topic.id())), 0)
        : 0;
  }

  public static Optional<Topic> part(TableReads tables, String consumerGroup) {
    return Topics.find(tables, Names.RETRIES + consumerGroup)
        .filter(topic -> isPart(tables, topic));
  }

  /** The offset before which the consumer group has consumed a part. */
  public static long consumed(TableReads tables, Topic part) {
    byte[] key = Keys.committed(part.id(), groupId(tables, part), ownQueue(tables));
    return Rows.int64(tables.get(Table.CATALOG, key), 0);
  }

  /** The rejection of a change of a topic's settings, if it is a part. */
  static Optional<Outcome> checkChange(TableReads tables, String name) {
    return name.startsWith(Names.RETRIES)
            && Topics.find(tables, name).filter(topic -> isPart(tables, topic)).isPresent()
        ? invalid("topic " + name + " holds the retries of a consumer group, and has no settings")
        : Optional.empty();
  }

  /** Why a consumer group cannot have a part; empty if it has one or can get one. */
  public Optional<Outcome> checkOpen(String consumerGroup) {
    String name = Names.RETRIES + consumerGroup;
    Optional<Topic> present = Topics.find(tables, name);
    if (present.isEmpty()) {
      return topics.checkInternalCapacity();
    }
    return isPart(tables, present.get())
        ? Optional.empty()
        : failedCheck(Rejection.TOPIC_EXISTS, Names.retryTopicIsTaken(name));
  }

  /**
   * Returns the part of a consumer group of kind offset, and creates it if it does not exist. The
   * group is subscribed to it, so that its retries count as lag.
   *
   * @param effects the resulting effects are added to it
   */
  public Topic open(LogEntryInfo entry, ConsumerGroup group, List<Effect> effects) {
    String name = Names.RETRIES + group.name();
    BrokerGroups known = CatalogueRows.groups(tables);
    int queue = known.self();
    if (Topics.find(tables, name).isEmpty()) {
      Optional<Spread> spread =
          queue == 0
              ? Optional.empty()
              : Optional.of(Spread.ofOneQueue(known.names().get(queue), queue));
      var settings = new Topic(0, name, TopicType.MIXED, queue + 1, 0, 0, spread);
      effects.addAll(topics.make(entry, settings).effects());
      long id = Topics.find(tables, name).orElseThrow().id();
      tables.put(Table.CATALOG, Keys.retryTopic(id), Rows.int64(group.id()));
    }
    Topic part = Topics.find(tables, name).orElseThrow();
    if (!Subscriptions.exists(tables, group.id(), part.id())) {
      subscriptions.subscribe(part, group);
      tables.put(
          Table.CATALOG,
          Keys.committed(part.id(), group.id(), queue),
          Rows.int64(Queues.find(tables, part.id(), queue).firstOffset()));
    }
    return part;
  }

  /** Schedules the deletion of what a group has committed, if the topic has its retries. */
  List<Effect> committed(LogEntryInfo entry, Topic topic, long groupId) {
    if (groupId(tables, topic) != groupId) {
      return List.of();
    }
    long now = entry.timeMillis();
    long due = now + TRIM_INTERVAL_MILLIS - Math.floorMod(now, TRIM_INTERVAL_MILLIS);
    return List.of(
        deadlines.add(new Deadline(due, Kind.QUEUE_RETENTION, topic.id(), ownQueue(tables))));
  }

  /** Deletes the part of a consumer group, if it has one. */
  public List<Effect> delete(LogEntryInfo entry, String consumerGroup) {
    return part(tables, consumerGroup)
        .map(part -> topics.remove(entry, part).effects())
        .orElse(List.of());
  }
}
