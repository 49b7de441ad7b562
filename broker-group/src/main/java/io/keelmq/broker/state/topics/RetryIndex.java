package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.StateRecords.Source;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.rows.Rows.HeldRow;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.List;
import java.util.Optional;

/**
 * The retries or dead letters of one consumer group, by the position of their original messages.
 * The rows belong to the topic that has them, and are deleted with it. Stateless.
 */
public final class RetryIndex {

  /** Stands for the offset of a client's own copy, which has none while it waits. */
  private static final long OF_COPY = Long.MAX_VALUE - 1;

  /** Messages of an original topic, as the keys of their rows. Ranges are never compared. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Range(byte[] fromKey, byte[] toKey) {

    public static Range ofTopic(long holderId, long topicId) {
      return new Range(
          prefix(holderId, topicId, 0, 0).done(), prefix(holderId, topicId + 1, 0, 0).done());
    }

    public static Range of(long holderId, long topicId, int queue, long fromOffset, long toOffset) {
      return new Range(
          prefix(holderId, topicId, queue, fromOffset).done(),
          prefix(holderId, topicId, queue, toOffset).done());
    }
  }

  /**
   * A retry or a dead letter.
   *
   * @param held present while it waits for its time; otherwise it has a queue and an offset
   * @param logIndex of the entry that wrote the row
   */
  public record Entry(
      long sourceOffset, Optional<HeldId> held, int queue, long offset, long logIndex) {

    public static Entry of(TableReads.Row row) {
      var key = new RowReader(row.key()).skip(row.key().length - 2 * Long.BYTES - Integer.BYTES);
      long sourceOffset = key.int64();
      long first = key.int64();
      int second = key.int32();
      long logIndex = new RowReader(row.value()).int64();
      return second >= 0
          ? new Entry(sourceOffset, Optional.of(new HeldId(first, second)), -1, -1, logIndex)
          : new Entry(sourceOffset, Optional.empty(), ~second, first, logIndex);
    }
  }

  private RetryIndex() {}

  public static boolean isKept(TableReads tables) {
    return FeatureLevels.read(tables).allows(Feature.OPEN_RETRIES);
  }

  public static List<Entry> entries(TableReads tables, Range range, int limit) {
    return tables.range(Table.CATALOG, range.fromKey(), range.toKey(), limit).stream()
        .map(Entry::of)
        .toList();
  }

  /** The consumer group in the queue of the original message of a row. */
  static Subscription source(TableReads.Row row, long groupId) {
    var key = new RowReader(row.key()).skip(Keys.ofRetries(0, 'S').done().length);
    return new Subscription(key.int64(), groupId, key.int32());
  }

  /** The retries of one queue's messages that wait for their time. */
  public static long waiting(TableReads tables, long partId, long topicId, int queue) {
    return Rows.int64(tables.get(Table.CATALOG, countKey(partId, topicId, queue)), 0);
  }

  /** A delayed message of any topic begins to wait. */
  static void held(Tables tables, Topic topic, HeldId id) {
    if (RetryTopics.isPart(tables, topic) && isKept(tables)) {
      HeldRow row = HeldMessages.find(tables, topic.id(), id).orElseThrow();
      Source source = sourceOf(topic, row);
      tables.put(
          Table.CATALOG,
          key(topic.id(), source, id.logIndex(), id.position()),
          Rows.int64(id.logIndex()));
      count(tables, countKey(topic.id(), source.topicId(), source.queue()), row.count());
      RetryLinks.add(tables, source.topicId(), topic.id());
    }
  }

  /** A delayed message of any topic is due or recalled. */
  static void released(Tables tables, Topic topic, HeldId id, HeldRow row) {
    if (RetryTopics.isPart(tables, topic)) {
      Source source = sourceOf(topic, row);
      if (remove(tables, key(topic.id(), source, id.logIndex(), id.position()))) {
        count(tables, countKey(topic.id(), source.topicId(), source.queue()), -row.count());
      }
    }
  }

  /** Whether a delayed message is a retry that was dropped, and that no step has reached yet. */
  static boolean isDropped(TableReads tables, long topicId, HeldId id, HeldRow row) {
    return row.source()
        .map(source -> key(topicId, source, id.logIndex(), id.position()))
        .filter(key -> RetryDrops.covers(tables, topicId, key, id.logIndex()))
        .isPresent();
  }

  /** A stored run of any topic has got an offset. Dead letters of lease groups need no rows. */
  static void placed(
      Tables tables, LogEntryInfo entry, Topic topic, int queue, long offset, StoredRun run) {
    if (run.source().isEmpty() || !isKept(tables)) {
      return;
    }
    Source source = run.source().get();
    boolean isRetry = RetryTopics.isPart(tables, topic);
    if (isRetry
        || source.reconsumeTimes() > 0
        || source.failure().reason() == DeadLetterReason.NOT_HANDED_OVER
        || source.failure().reason() == DeadLetterReason.PARKED) {
      tables.put(Table.CATALOG, key(topic.id(), source, offset, ~queue), Rows.int64(entry.index()));
    }
    if (isRetry) {
      RetryLinks.add(tables, source.topicId(), topic.id());
    }
  }

  /** A run of any topic is deleted. */
  static void trimmed(Tables tables, long topicId, int queue, StoredRun run) {
    if (run.source().isPresent()) {
      remove(tables, key(topicId, run.source().get(), run.firstOffset(), ~queue));
      RetryMarks.trimmed(tables, topicId, run.firstOffset());
    }
  }

  static boolean remove(Tables tables, byte[] key) {
    boolean isPresent = tables.get(Table.CATALOG, key).isPresent();
    if (isPresent) {
      tables.delete(Table.CATALOG, key);
    }
    return isPresent;
  }

  static void count(Tables tables, byte[] key, long change) {
    long count = Rows.int64(tables.get(Table.CATALOG, key), 0) + change;
    if (count == 0) {
      tables.delete(Table.CATALOG, key);
    } else {
      tables.put(Table.CATALOG, key, Rows.int64(count));
    }
  }

  private static Source sourceOf(Topic part, HeldRow row) {
    return row.source().orElseGet(() -> new Source(part.id(), row.queue(), OF_COPY));
  }

  /** Ends with a held id, or with an offset and the complement of its queue. */
  private static byte[] key(long holderId, Source source, long first, int second) {
    return prefix(holderId, source.topicId(), source.queue(), source.offset())
        .int64(first)
        .int32(second)
        .done();
  }

  private static RowWriter prefix(long holderId, long topicId, int queue, long offset) {
    return Keys.ofRetries(holderId, 'S').int64(topicId).int32(queue).int64(offset);
  }

  private static byte[] countKey(long partId, long topicId, int queue) {
    return Keys.ofRetries(partId, 'N').int64(topicId).int32(queue).done();
  }
}
