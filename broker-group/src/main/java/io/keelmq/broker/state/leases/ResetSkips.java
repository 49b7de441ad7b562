package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Missed.Cause;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.QueueHoles;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.Cursor;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.rows.LiteRows.ProgressRow;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.HoleIndex;
import io.keelmq.broker.state.topics.MissedMessages;
import io.keelmq.broker.state.topics.Queues;
import io.keelmq.broker.state.topics.Subscriptions;
import io.keelmq.broker.state.topics.WithdrawnOffsets;
import io.keelmq.v1.log.LogQueueOffset;
import java.util.List;
import java.util.TreeMap;

/**
 * Counts the messages that a reset skips, before the group is moved. A reset that is the group's
 * first use of a topic only chooses its start, and skips nothing.
 *
 * <p>Owned by the apply thread, for one command.
 */
public final class ResetSkips {

  /** The batches, or the messages of a lite topic, that one reset may read. */
  private static final int MAX_READ = 2_000;

  /** A row of blocked messages is assumed to have this many. */
  private static final int BLOCKED_PER_READ = 16;

  private final Tables tables;
  private final MissedMessages missed;
  private final long nowMillis;
  private final List<LogQueueOffset> targets;
  private long readsLeft = MAX_READ;

  public ResetSkips(Tables tables, long nowMillis, List<LogQueueOffset> targets) {
    this.tables = tables;
    this.missed = new MissedMessages(tables);
    this.nowMillis = nowMillis;
    this.targets = targets;
  }

  /** The targets must be valid. */
  public void count(Topic topic, ConsumerGroup group) {
    if (!FeatureLevels.allows(tables, Feature.MISSED_MESSAGES)
        || !Subscriptions.hasPosition(tables, group.id(), topic.id())) {
      return;
    }
    // If a queue is named twice, its last target holds.
    var byQueue = new TreeMap<Integer, Long>();
    targets.forEach(target -> byQueue.put(target.getQueue(), target.getOffset()));
    byQueue.forEach((queue, target) -> {
      var at = new Subscription(topic.id(), group.id(), queue);
      if (group.settings().selectsNames(topic)) {
        countInNames(at, target);
      } else {
        countInQueue(at, MissedMessages.position(tables, at, group), target);
      }
    });
  }

  private void countInQueue(Subscription at, long position, long target) {
    long firstOffset = Queues.find(tables, at.topicId(), at.queue()).firstOffset();
    missed.countUnread(at, position);
    long unreadFrom = Math.max(firstOffset, missed.uncountedFrom(at, position));
    long expired = missed.passExpired(at, position, target, nowMillis);
    long withdrawn = WithdrawnOffsets.find(tables, at).between(unreadFrom, target).size();
    missed.add(
        at,
        Cause.RESET,
        HoleIndex.of(tables, at).countOutside(unreadFrom, target) - expired - withdrawn,
        nowMillis);
    long finished =
        Subscriptions.cursor(tables, at)
            .filter(cursor -> unsettled(cursor) > 0)
            .map(cursor -> countUnsettled(at, cursor, firstOffset, target))
            .orElse(position);
    if (target < Math.max(finished, firstOffset)) {
      missed.replays(at, Math.max(finished, firstOffset));
    }
  }

  /** Returns the offset before which the group has finished all messages; 0 if it is not known. */
  private long countUnsettled(Subscription at, Cursor cursor, long firstOffset, long target) {
    long reads = cursor.batches() + cursor.waitingBatches() + cursor.blocked() / BLOCKED_PER_READ;
    if (reads > readsLeft) {
      missed.add(at, Cause.RESET, target >= cursor.nextOffset() ? unsettled(cursor) : 0, nowMillis);
      return 0;
    }
    readsLeft -= reads;
    OffsetSet open = LeaseQueries.unsettledBefore(tables, at, cursor.nextOffset());
    missed.deleted(at, open, nowMillis);
    OffsetSet passed = open.between(firstOffset, target);
    OffsetSet expired = new LiteIndex(tables, at.topicId()).expired(passed);
    missed.skipped(at, Cause.EXPIRY, expired, nowMillis);
    missed.skipped(at, Cause.RESET, passed.minus(expired), nowMillis);
    return open.isEmpty() ? cursor.nextOffset() : open.first();
  }

  private void countInNames(Subscription at, long target) {
    LiteProgress progress = LiteProgress.of(tables, at);
    ProgressRow totals = progress.totals();
    long lag =
        progress.messages()
            - totals.passed()
            + Subscriptions.cursor(tables, at).map(ResetSkips::unsettled).orElse(0L);
    QueueHoles holes = HoleIndex.of(tables, at);
    long span = target - totals.lowestOffset() - holes.countGaps(totals.lowestOffset(), target);
    if (span <= 0) {
      return;
    }
    long skipped =
        span > MAX_READ
            ? Math.min(lag, span)
            : progress.outstanding(holes.outside(totals.lowestOffset(), target)).size();
    missed.add(at, Cause.RESET, skipped, nowMillis);
  }

  private static long unsettled(Cursor cursor) {
    return cursor.leased()
        + cursor.ready()
        + cursor.blocked()
        + cursor.waiting()
        + cursor.unclaimed();
  }
}
