package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.CatalogueRows;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.SubscriptionsInherited;
import java.util.List;
import java.util.OptionalInt;
import java.util.TreeSet;

/**
 * The queues that topics got after they were created. A consumer group that started before such a
 * queue existed gets all its messages. This broker group may never have seen that consumer group,
 * so a topic that gets a queue here <i>inherits</i> the subscriptions of its other broker groups. A
 * topic that never got a queue has none of these rows.
 *
 * <p>Owned by the apply thread.
 */
public record AddedQueues(Tables tables) {

  /**
   * What a new part of a dead letter topic inherits from. Any broker group may have another part,
   * so all are asked, and no queue waits for their answers.
   */
  static final int NO_QUEUE = Limits.MAX_QUEUES;

  /** The number of queues that a topic had before it got more; empty if it never did. */
  static OptionalInt first(TableReads tables, long topicId) {
    return Rows.queueNumber(tables.get(Table.CATALOG, Keys.firstAddedQueue(topicId)));
  }

  /** The lowest queue whose consumer groups may not be known here; empty if all are known. */
  public static OptionalInt inheritsFrom(TableReads tables, long topicId) {
    return Rows.queueNumber(tables.get(Table.CATALOG, Keys.inheritsFrom(topicId)));
  }

  /** The ids of the topics that have subscriptions to inherit, ascending. */
  public static List<Long> inheriting(TableReads tables, long afterTopicId, int limit) {
    return tables
        .range(
            Table.CATALOG, Keys.inheritsFrom(afterTopicId + 1), Keys.after(Keys.prefix('P')), limit)
        .stream()
        .map(row -> new RowReader(row.key()).skip(1).int64())
        .toList();
  }

  /** Called when this broker group gets a topic, which may have existed in others for long. */
  void created(Topic topic) {
    if (topic.spread().filter(spread -> spread.moves().hasAddedQueues()).isPresent()) {
      record(0, List.of(), topic);
    }
  }

  /** Called when this broker group has created its part of a dead letter topic. */
  static void createdDeadLetterPart(Tables tables, Topic part) {
    if (CatalogueRows.groups(tables).staying().size() > 1
        && FeatureLevels.allows(tables, Feature.INHERITED_DEAD_LETTER_READERS)) {
      tables.put(Table.CATALOG, Keys.inheritsFrom(part.id()), Rows.int64(NO_QUEUE));
    }
  }

  void changed(Topic before, Topic after) {
    record(before.queues(), before.readableQueues(), after);
  }

  private void record(int queuesBefore, List<Integer> ownBefore, Topic topic) {
    if (!FeatureLevels.read(tables).allows(Feature.INHERITED_SUBSCRIPTIONS)) {
      return;
    }
    if (topic.queues() > queuesBefore && first(tables, topic.id()).isEmpty()) {
      tables.put(Table.CATALOG, Keys.firstAddedQueue(topic.id()), Rows.int64(queuesBefore));
    }
    if (topic.spread().filter(spread -> spread.groups().size() > 1).isEmpty()) {
      return;
    }
    var known = new TreeSet<>(ownBefore);
    int inherits = inheritsFrom(tables, topic.id()).orElse(Integer.MAX_VALUE);
    topic.readableQueues().stream()
        .filter(queue -> queue < inherits && !known.contains(queue))
        .findFirst()
        .ifPresent(
            queue -> tables.put(Table.CATALOG, Keys.inheritsFrom(topic.id()), Rows.int64(queue)));
  }

  public Outcome inherited(SubscriptionsInherited command) {
    // A later version may have added a queue that the other groups did not know when they answered.
    if (Topics.find(tables, command.getTopicId())
        .filter(topic -> topic.version() == command.getVersion())
        .isPresent()) {
      deleteIfPresent(Keys.inheritsFrom(command.getTopicId()));
    }
    return Outcome.of(new Reply.Done());
  }

  void deleted(long topicId) {
    deleteIfPresent(Keys.firstAddedQueue(topicId));
    deleteIfPresent(Keys.inheritsFrom(topicId));
  }

  /** Deleting a missing row changes the digest, which must equal that of earlier versions. */
  private void deleteIfPresent(byte[] key) {
    if (tables.get(Table.CATALOG, key).isPresent()) {
      tables.delete(Table.CATALOG, key);
    }
  }
}
