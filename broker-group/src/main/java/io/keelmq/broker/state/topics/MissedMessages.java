package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Missed;
import io.keelmq.broker.state.model.Missed.Cause;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.QueueHoles;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Counts the messages that consumer groups miss. One row for each group and topic has the counts,
 * and it stays when the subscription ends. Below its feature level, this class writes nothing.
 *
 * <p>A message is counted once. Unread messages are counted by their range of offsets, which ends
 * at a <i>mark</i> of the queue. All others are counted when they leave their batch or their row.
 * The offsets of the {@link QueueHoles} never count in a range.
 *
 * <p>Owned by the apply thread.
 */
public record MissedMessages(Tables tables) {

  /**
   * @param unreadFrom the unread messages before it are counted, or were fetched in time
   * @param replayEnd the group had finished the messages before it when it was moved back, so they
   *     do not count again
   * @param excused how many messages of a lite topic had expired when the group began, and are not
   *     passed yet
   * @param excusedEnd those messages are before this offset
   */
  private record Marks(long unreadFrom, long replayEnd, long excused, long excusedEnd) {

    Marks withUnreadFrom(long offset) {
      return new Marks(offset, replayEnd, excused, excusedEnd);
    }

    Marks withReplayEnd(long offset) {
      return new Marks(unreadFrom, offset, excused, excusedEnd);
    }

    Marks withExcused(long messages, long endOffset) {
      return new Marks(unreadFrom, replayEnd, messages, endOffset);
    }
  }

  public static Missed find(TableReads tables, long topicId, long groupId) {
    return tables
        .get(Table.LEASES, LeaseKeys.missed(topicId, groupId))
        .map(MissedMessages::decode)
        .orElse(Missed.NONE);
  }

  /**
   * The first offset that a group has not read, if it is subscribed or imported. For a group of
   * kind offset that is the committed one.
   */
  public static long position(TableReads tables, Subscription at, ConsumerGroup group) {
    return group.kind() == ConsumptionKind.LEASE
            && Subscriptions.exists(tables, at.groupId(), at.topicId())
        ? Subscriptions.cursor(tables, at).orElseThrow().nextOffset()
        : Rows.int64(
            tables.get(Table.CATALOG, Keys.committed(at.topicId(), at.groupId(), at.queue())), 0);
  }

  /** Counts messages that the caller knows not to be counted yet. */
  public void add(Subscription at, Cause cause, long messages, long timeMillis) {
    if (messages > 0 && isOn()) {
      Missed more = find(tables, at.topicId(), at.groupId()).plus(cause, messages, timeMillis);
      tables.put(Table.LEASES, LeaseKeys.missed(at.topicId(), at.groupId()), encode(more));
    }
  }

  /** Counts messages that the group gives up although they are retained. */
  public void skipped(Subscription at, Cause cause, OffsetSet offsets, long timeMillis) {
    if (!offsets.isEmpty()) {
      Marks marks = marks(at);
      OffsetSet counted = offsets.between(marks.replayEnd(), Long.MAX_VALUE);
      long excused = excuse(at, cause, counted.between(0, marks.excusedEnd()).size());
      add(at, cause, counted.size() - excused, timeMillis);
    }
  }

  /**
   * Counts the expired messages of a lite topic that a group passes unread.
   *
   * @return their number
   */
  public long passExpired(Subscription at, long position, long toOffset, long timeMillis) {
    long fromOffset = Math.max(firstOffset(at), uncountedFrom(at, position));
    OffsetSet expired =
        new ExpiredOffsets(tables, at.topicId(), at.queue()).between(fromOffset, toOffset);
    skipped(at, Cause.EXPIRY, expired, timeMillis);
    return expired.size();
  }

  /**
   * Counts messages that the group had read but not finished, by the causes of their deletion.
   *
   * @param offsets those that are retained are ignored
   */
  public void deleted(Subscription at, OffsetSet offsets, long timeMillis) {
    if (offsets.isEmpty() || offsets.first() >= firstOffset(at)) {
      return;
    }
    long fromOffset = 0;
    for (var stretch : Deletions.stretchesOf(tables, at.topicId(), at.queue())) {
      skipped(at, stretch.cause(), offsets.between(fromOffset, stretch.toOffset()), timeMillis);
      fromOffset = stretch.toOffset();
    }
  }

  /** Counts the deleted messages from a group's position on. Call it before the position moves. */
  public void countUnread(Subscription at, long position) {
    long firstOffset = firstOffset(at);
    if (position < firstOffset) {
      countUnread(at, position, firstOffset);
    }
  }

  /** The same up to an offset that is not after the queue's first one. */
  public void countUnread(Subscription at, long position, long toOffset) {
    Optional<Deletions> deletions = Deletions.find(tables, at.topicId(), at.queue());
    if (deletions.isEmpty()) {
      return;
    }
    long fromOffset = Math.max(uncountedFrom(at, position), deletions.get().countedOffset());
    if (fromOffset >= toOffset) {
      return;
    }
    long excusedEnd = marks(at).excusedEnd();
    QueueHoles holes = HoleIndex.of(tables, at);
    for (var stretch : deletions.get().stretches()) {
      long end = Math.min(stretch.toOffset(), toOffset);
      long excused =
          excuse(at, stretch.cause(), holes.countOutside(fromOffset, Math.min(end, excusedEnd)));
      add(
          at,
          stretch.cause(),
          holes.countOutside(fromOffset, end) - excused,
          deletions.get().timeMillis());
      fromOffset = Math.max(fromOffset, end);
    }
    put(at, marks(at).withUnreadFrom(toOffset));
  }

  /** The first unread offset that counts if it is deleted or skipped. */
  public long uncountedFrom(Subscription at, long position) {
    Marks marks = marks(at);
    return Math.max(position, Math.max(marks.unreadFrom(), marks.replayEnd()));
  }

  /** A consumer of a group of kind offset has fetched the messages before an offset. */
  void fetched(Subscription at, long offset) {
    countUnread(at, offset);
    excuseDeleted(at);
  }

  /** A group begins to consume a topic. It has not missed what is deleted already. */
  void begins(Topic topic, long groupId) {
    topic.ownQueues().forEach(queue -> excuseDeleted(new Subscription(topic.id(), groupId, queue)));
    var at = Subscription.ofLite(topic.id(), groupId);
    long expired =
        topic.isLite()
            ? new ExpiredOffsets(tables, topic.id(), at.queue()).count(0, Long.MAX_VALUE)
            : 0;
    if (expired > 0) {
      put(
          at,
          marks(at).withExcused(expired, new LiteIndex(tables, topic.id()).totals().agedOffset()));
    }
  }

  /** A group that has finished the messages before an offset is moved back. */
  public void replays(Subscription at, long finishedOffset) {
    Marks marks = marks(at);
    if (finishedOffset > marks.replayEnd() && isOn()) {
      put(at, marks.withReplayEnd(finishedOffset));
    }
  }

  /** Deletes the rows of a group that has never consumed a topic. */
  void forget(Topic topic, long groupId) {
    var keys = new ArrayList<>(List.of(LeaseKeys.missed(topic.id(), groupId)));
    topic
        .ownQueues()
        .forEach(
            queue -> keys.add(LeaseKeys.missedMarks(new Subscription(topic.id(), groupId, queue))));
    keys.stream()
        .filter(key -> tables.get(Table.LEASES, key).isPresent())
        .forEach(key -> tables.delete(Table.LEASES, key));
  }

  private void excuseDeleted(Subscription at) {
    if (Deletions.find(tables, at.topicId(), at.queue()).filter(Deletions::isCounting).isEmpty()) {
      return;
    }
    Marks marks = marks(at);
    long firstOffset = firstOffset(at);
    if (marks.unreadFrom() < firstOffset) {
      put(at, marks.withUnreadFrom(firstOffset));
    }
  }

  /** Returns how many of these messages before {@code excusedEnd} do not count. */
  private long excuse(Subscription at, Cause cause, long messages) {
    if (cause != Cause.EXPIRY || messages <= 0) {
      return 0;
    }
    Marks marks = marks(at);
    long excused = Math.min(messages, marks.excused());
    if (excused > 0) {
      put(at, marks.withExcused(marks.excused() - excused, marks.excusedEnd()));
    }
    return excused;
  }

  private boolean isOn() {
    return FeatureLevels.allows(tables, Feature.MISSED_MESSAGES);
  }

  private long firstOffset(Subscription at) {
    return Queues.find(tables, at.topicId(), at.queue()).firstOffset();
  }

  private Marks marks(Subscription at) {
    return tables
        .get(Table.LEASES, LeaseKeys.missedMarks(at))
        .map(RowReader::new)
        .map(in -> new Marks(in.varint(), in.varint(), in.varint(), in.varint()))
        .orElse(new Marks(0, 0, 0, 0));
  }

  private void put(Subscription at, Marks marks) {
    tables.put(
        Table.LEASES,
        LeaseKeys.missedMarks(at),
        new RowWriter(12)
            .varint(marks.unreadFrom())
            .varint(marks.replayEnd())
            .varint(marks.excused())
            .varint(marks.excusedEnd())
            .done());
  }

  private static byte[] encode(Missed missed) {
    var out = new RowWriter(24).int64(missed.lastLossMillis()).varint(missed.lastLosses());
    new TreeMap<>(missed.counts()).forEach((cause, count) -> out.int8(cause.code()).varint(count));
    return out.done();
  }

  private static Missed decode(byte[] row) {
    var in = new RowReader(row);
    long lastLossMillis = in.int64();
    long lastLosses = in.varint();
    var counts = new TreeMap<Cause, Long>();
    while (in.hasMore()) {
      counts.put(Cause.ofCode(in.int8()), in.varint());
    }
    return new Missed(counts, lastLossMillis, lastLosses);
  }
}
