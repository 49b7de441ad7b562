package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Missed.Cause;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.QueueHoles;
import io.keelmq.broker.state.model.QueueOrder;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.Cursor;
import io.keelmq.broker.state.model.StateRecords.Failure;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.LeaseBatch;
import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.rows.LeaseRows;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.rows.Rows.QueueRow;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.Deletions;
import io.keelmq.broker.state.topics.HoleIndex;
import io.keelmq.broker.state.topics.MissedMessages;
import io.keelmq.broker.state.topics.Queues;
import io.keelmq.broker.state.topics.WithdrawnOffsets;
import java.util.Optional;

/**
 * The outstanding messages of a consumer group of kind lease in one queue. Each message before the
 * cursor that is not settled is in exactly one batch, or is blocked by one. The cursor row contains
 * the number of each.
 *
 * <p>Owned by the apply thread, for one command.
 */
final class QueueLeases {

  private final LeaseStep step;
  private final Tables tables;
  private final Topic topic;
  private final ConsumerGroup group;
  private final Subscription at;
  private final MessageGroups messageGroups;
  private final WaitingMessages waitingMessages;
  private final DeliveredOffsets deliveredOffsets;
  private final MissedMessages missed;
  private final Optional<LitePositions> lite;
  private final Cursor before;

  private long nextOffset;
  private int batches;
  private long leased;
  private long ready;
  private long blocked;
  private long waiting;
  private int waitingBatches;
  private long skipped;
  private long unclaimed;
  private long madeReadyFrom = Long.MAX_VALUE;
  private Optional<QueueRow> bounds = Optional.empty();

  QueueLeases(
      LeaseStep step,
      Tables tables,
      Topic topic,
      ConsumerGroup group,
      Subscription at,
      Cursor cursor) {
    this.step = step;
    this.tables = tables;
    this.topic = topic;
    this.group = group;
    this.at = at;
    this.messageGroups = new MessageGroups(tables, this);
    this.waitingMessages = new WaitingMessages(tables, this);
    this.missed = new MissedMessages(tables);
    this.deliveredOffsets = new DeliveredOffsets(tables, this);
    this.before = cursor;
    this.nextOffset = cursor.nextOffset();
    this.batches = cursor.batches();
    this.leased = cursor.leased();
    this.ready = cursor.ready();
    this.blocked = cursor.blocked();
    this.waiting = cursor.waiting();
    this.waitingBatches = cursor.waitingBatches();
    this.skipped = cursor.skipped();
    this.unclaimed = cursor.unclaimed();
    this.lite =
        group.settings().selectsNames(topic)
            ? Optional.of(new LitePositions(tables, step, this, cursor))
            : Optional.empty();
  }

  Topic topic() {
    return topic;
  }

  ConsumerGroup group() {
    return group;
  }

  Subscription at() {
    return at;
  }

  boolean isFifo() {
    return group.settings().fifo();
  }

  /** Whether messages without a message group are locked too; see {@link QueueOrder}. */
  boolean keepsQueueOrder() {
    return isFifo() && FeatureLevels.read(tables).allows(Feature.QUEUE_ORDER);
  }

  /** The hash by which the group locks a message; 0 if it does not. */
  long lockOf(long messageGroupHash) {
    if (keepsQueueOrder()) {
      return QueueOrder.lockOf(messageGroupHash);
    }
    return isFifo() ? messageGroupHash : 0;
  }

  /** Whether messages that no filter matches are kept for a while. */
  boolean keepsUnclaimed() {
    return group.settings().filterKeepMillis() > 0
        && (!isFifo() || FeatureLevels.read(tables).allows(Feature.KEPT_FIFO_MESSAGES));
  }

  int maxAttempts() {
    return group.settings().maxAttempts();
  }

  int generation() {
    return before.generation();
  }

  long nextOffset() {
    return nextOffset;
  }

  /** Moves the cursor forward. Returns the withdrawn messages that it has passed. */
  OffsetSet moveTo(long offset) {
    if (nextOffset < firstOffset()) {
      missed.countUnread(at, nextOffset);
    }
    nextOffset = Math.max(nextOffset, offset);
    OffsetSet withdrawn = WithdrawnOffsets.find(tables, at);
    if (withdrawn.isEmpty()) {
      return withdrawn;
    }
    OffsetSet passed = withdrawn.between(0, nextOffset);
    WithdrawnOffsets.remove(tables, at, passed);
    return passed;
  }

  /** The queue's oldest retained offset. */
  long firstOffset() {
    return bounds().firstOffset();
  }

  /** One after the queue's last message. */
  long endOffset() {
    return bounds().endOffset();
  }

  QueueHoles holes() {
    return HoleIndex.of(tables, at.topicId(), at.queue(), bounds());
  }

  MessageGroups messageGroups() {
    return messageGroups;
  }

  WaitingMessages waitingMessages() {
    return waitingMessages;
  }

  DeliveredOffsets deliveredOffsets() {
    return deliveredOffsets;
  }

  /** Present if the group selects names of the topic. */
  Optional<LitePositions> lite() {
    return lite;
  }

  LeaseId nextId() {
    return step.nextId();
  }

  void report(Effect.Step what, OffsetSet offsets, int attempt, String clientId) {
    step.report(what, at, offsets, attempt, clientId);
  }

  long nowMillis() {
    return step.nowMillis();
  }

  /**
   * Whether a limit on outstanding messages is reached, so that nothing is granted from the cursor.
   */
  boolean isFull() {
    return isFull(batches, blocked, waitingBatches);
  }

  Optional<LeaseBatch> find(LeaseId id) {
    Optional<byte[]> row = tables.get(Table.LEASES, LeaseKeys.batch(at, generation(), id));
    if (row.isEmpty() && waitingBatches > 0) {
      row = tables.get(Table.LEASES, LeaseKeys.waiting(at, generation(), id));
    }
    return row.map(bytes -> LeaseRows.batch(id, bytes));
  }

  void add(LeaseBatch batch) {
    change(Optional.empty(), Optional.of(batch));
  }

  void replace(LeaseBatch old, LeaseBatch with) {
    change(Optional.of(old), Optional.of(with));
  }

  void remove(LeaseBatch batch) {
    change(Optional.of(batch), Optional.empty());
  }

  /** Removes messages from a batch. When the batch is empty, its message group is unlocked. */
  void take(LeaseBatch batch, OffsetSet offsets) {
    OffsetSet left = batch.offsets().minus(offsets);
    if (!left.isEmpty()) {
      replace(batch, batch.with(left));
      return;
    }
    remove(batch);
    if (batch.hash() != 0) {
      messageGroups.free(batch.hash());
      lite.ifPresent(names -> names.offer(batch.hash()));
    }
  }

  /** Reports that the consumer of a batch, if it has one, cannot settle it any more. */
  void revoked(LeaseBatch batch) {
    if (!batch.clientId().isEmpty()) {
      step.add(new Effect.LeaseRevoked(at, generation(), batch.id()));
    }
  }

  /** Moves messages that are in no batch to the dead letter topic, at once or step by step. */
  void deadLetter(OffsetSet offsets, Failure failure) {
    OffsetSet left = offsets.minus(step.deadLetter(this, offsets, failure));
    if (!left.isEmpty()) {
      boolean keeps = FeatureLevels.read(tables).allows(Feature.FAILED_ATTEMPTS);
      add(
          LeaseBatch.exhausted(
              nextId(),
              left,
              failure.attempts(),
              keeps ? failure : Failure.UNKNOWN,
              step.deadLetterAgainMillis(this)));
    }
  }

  /** Continues with a batch of pending dead letters whose deadline is due. */
  void deadLetterMore(LeaseBatch exhausted) {
    Failure kept = exhausted.failure();
    var failure = new Failure(kept.reason(), exhausted.attempt(), kept.error());
    OffsetSet left = exhausted.offsets().minus(step.deadLetter(this, exhausted.offsets(), failure));
    // Not replaced: its old deadline row is already deleted, and the new deadline may be the same.
    remove(exhausted);
    if (!left.isEmpty()) {
      add(
          LeaseBatch.exhausted(
              exhausted.id(), left, exhausted.attempt(), kept, step.deadLetterAgainMillis(this)));
    }
  }

  void addBlocked(long messages) {
    blocked += messages;
  }

  /** Counts messages that no filter of the group matched. */
  void addSkipped(OffsetSet offsets) {
    skipped += offsets.size();
    missed.skipped(at, Cause.FILTER, offsets, nowMillis());
  }

  /** Counts the deleted ones among messages that the group gives up. */
  void addDeleted(OffsetSet offsets) {
    missed.deleted(at, offsets, nowMillis());
  }

  /** Counts messages that the group misses, and that are not counted yet. */
  void addMissed(Cause cause, long messages) {
    missed.add(at, cause, messages, nowMillis());
  }

  /** The messages that still exist. The others are counted as missed, so the caller drops them. */
  OffsetSet withoutDeleted(OffsetSet offsets) {
    OffsetSet retained = offsets;
    if (!offsets.isEmpty() && offsets.first() < firstOffset()) {
      addDeleted(offsets);
      retained = offsets.between(firstOffset(), Long.MAX_VALUE);
    }
    retained = retained.minus(dropLost(retained));
    return topic.isLite() ? retained.minus(dropExpired(retained)) : retained;
  }

  /** The messages that were given up. They are counted likewise. */
  OffsetSet dropLost(OffsetSet offsets) {
    OffsetSet lost = holes().among(offsets);
    missed.skipped(at, Cause.LOST, lost, nowMillis());
    return lost;
  }

  /** The messages whose lite topics have expired. They are counted likewise. */
  OffsetSet dropExpired(OffsetSet offsets) {
    if (!topic.isLite()) {
      return OffsetSet.EMPTY;
    }
    OffsetSet expired =
        new LiteIndex(tables, topic.id()).expired(offsets.between(firstOffset(), Long.MAX_VALUE));
    missed.skipped(at, Cause.EXPIRY, expired, nowMillis());
    return expired;
  }

  /** The same for a batch. An unclaimed message is no loss, because no filter has wanted it. */
  OffsetSet withoutDeleted(LeaseBatch batch) {
    if (!batch.isUnclaimed()) {
      return withoutDeleted(batch.offsets());
    }
    missed.skipped(at, Cause.FILTER, batch.offsets().between(0, firstOffset()), nowMillis());
    return withoutDeleted(batch.offsets().between(firstOffset(), Long.MAX_VALUE));
  }

  /** Whether there is more to deliver than before the command. */
  boolean hasMore() {
    return madeReadyFrom != Long.MAX_VALUE
        || (isFull(before.batches(), before.blocked(), before.waitingBatches()) && !isFull());
  }

  /** The lowest first offset of all batches that became ready. */
  long madeReadyFrom() {
    return madeReadyFrom;
  }

  void end() {
    var after =
        new Cursor(
            before.generation(),
            nextOffset,
            batches,
            leased,
            ready,
            blocked,
            waiting,
            waitingBatches,
            skipped,
            unclaimed);
    if (!after.equals(before)) {
      tables.put(Table.LEASES, LeaseKeys.cursor(at), LeaseRows.cursor(after));
    }
    waitingMessages.end();
    if (unclaimed > 0) {
      deliveredOffsets.store();
    }
    if (isFifo() && unclaimed < before.unclaimed()) {
      step.add(Deadline.of(nowMillis(), Deadlines.Kind.FORGET_DELIVERED, at));
    }
    if (madeReadyFrom != Long.MAX_VALUE
        && madeReadyFrom < firstOffset()
        && FeatureLevels.allows(tables, Feature.MISSED_MESSAGES)) {
      // Without a consumer, no grant would take the deleted messages out of their batch.
      long dueMillis = nowMillis() + Deletions.GRACE_MILLIS;
      step.add(Deadline.of(dueMillis, Deadlines.Kind.DROP_DELETED, at));
    }
    if (lite.isPresent()) {
      long unsettled = leased + ready + blocked;
      long settled = before.leased() + before.ready() + before.blocked() - unsettled;
      lite.get().end(Math.max(0, settled), unsettled);
    }
  }

  private void change(Optional<LeaseBatch> old, Optional<LeaseBatch> now) {
    if (old.isPresent() && now.map(batch -> !isSameRow(batch, old.get())).orElse(true)) {
      tables.delete(Table.LEASES, rowKey(old.get()));
    }
    now.ifPresent(batch -> tables.put(Table.LEASES, rowKey(batch), LeaseRows.batch(batch)));
    Optional<Deadline> oldDeadline = old.flatMap(this::deadline);
    Optional<Deadline> newDeadline = now.flatMap(this::deadline);
    if (!oldDeadline.equals(newDeadline)) {
      oldDeadline.ifPresent(step::remove);
      newDeadline.ifPresent(step::add);
    }
    changeIndex(old.filter(LeaseBatch::isOffered), now.filter(LeaseBatch::isOffered));
    old.ifPresent(batch -> count(batch, -1));
    now.ifPresent(batch -> count(batch, 1));
  }

  private static boolean isSameRow(LeaseBatch one, LeaseBatch other) {
    return one.id().equals(other.id()) && one.isWaiting() == other.isWaiting();
  }

  private byte[] rowKey(LeaseBatch batch) {
    return batch.isWaiting()
        ? LeaseKeys.waiting(at, generation(), batch.id())
        : LeaseKeys.batch(at, generation(), batch.id());
  }

  private void changeIndex(Optional<LeaseBatch> old, Optional<LeaseBatch> now) {
    boolean same =
        old.isPresent()
            && now.isPresent()
            && old.get().id().equals(now.get().id())
            && old.get().wanted().equals(now.get().wanted())
            && old.get().isWaiting() == now.get().isWaiting();
    // With another id or other filters, it is a new batch for readers of the index.
    if (now.isPresent() && (!same || now.get().offsets().size() > old.get().offsets().size())) {
      madeReadyFrom = Math.min(madeReadyFrom, now.get().offsets().first());
      lite.ifPresent(names -> names.offer(now.get().hash()));
    }
    if (same && old.get().offsets().first() == now.get().offsets().first()) {
      return;
    }
    old.ifPresent(batch -> tables.delete(Table.LEASES, indexKey(batch)));
    now.ifPresent(batch -> tables.put(Table.LEASES, indexKey(batch), new byte[0]));
  }

  private void count(LeaseBatch batch, int sign) {
    if (batch.isWaiting()) {
      waitingBatches += sign;
      if (batch.isUnclaimed()) {
        unclaimed += sign * (long) batch.offsets().size();
      } else {
        waiting += sign * (long) batch.offsets().size();
      }
      waitingMessages.count(batch, sign);
      return;
    }
    batches += sign;
    if (batch.isReady()) {
      ready += sign * (long) batch.offsets().size();
    } else {
      leased += sign * (long) batch.offsets().size();
    }
  }

  private byte[] indexKey(LeaseBatch batch) {
    long first = batch.offsets().first();
    return batch.isWaiting()
        ? LeaseKeys.waitingFor(at, generation(), batch.wanted(), first, batch.id())
        : LeaseKeys.ready(at, generation(), first, batch.id());
  }

  private Optional<Deadline> deadline(LeaseBatch batch) {
    return batch.isOffered() && !batch.isUnclaimed()
        ? Optional.empty()
        : Optional.of(Deadline.ofLease(batch.deadlineMillis(), at, generation(), batch.id()));
  }

  private QueueRow bounds() {
    if (bounds.isEmpty()) {
      bounds = Optional.of(Queues.find(tables, at.topicId(), at.queue()));
    }
    return bounds.get();
  }

  private static boolean isFull(int batches, long blocked, int waitingBatches) {
    return batches >= Limits.MAX_BATCHES_PER_QUEUE
        || blocked >= Limits.MAX_BLOCKED_PER_QUEUE
        || waitingBatches >= Limits.MAX_WAITING_BATCHES_PER_QUEUE;
  }
}
