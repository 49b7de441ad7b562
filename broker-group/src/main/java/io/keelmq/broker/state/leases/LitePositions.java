package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Missed.Cause;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.QueueHoles;
import io.keelmq.broker.state.model.StateRecords.Cursor;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.rows.LeaseBatch;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.rows.LiteKeys;
import io.keelmq.broker.state.rows.LiteRows.NameRow;
import io.keelmq.broker.state.rows.LiteRows.ProgressRow;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.LiteStart;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Changes the rows that {@link LiteProgress} reads. Each move of a position also changes the
 * group's totals, so that its lag is known without reading its names.
 *
 * <p>Owned by the apply thread, for one command.
 */
final class LitePositions {

  /**
   * The messages by which each command may raise the lowest offset, beyond two for each that it
   * settles.
   */
  private static final int LOWEST_STEPS = 16;

  private final Tables tables;
  private final LeaseStep step;
  private final QueueLeases queue;
  private final LiteIndex index;
  private final LiteProgress progress;
  private final Optional<ProgressRow> stored;

  /** The ids of the names that may have something new to deliver. */
  private final Set<Long> offered = new LinkedHashSet<>();

  // The fields of the ProgressRow.
  private long passed;
  private long uncountedOffset;
  private long lowestOffset;
  private long lost;

  LitePositions(Tables tables, LeaseStep step, QueueLeases queue, Cursor cursor) {
    this.tables = tables;
    this.step = step;
    this.queue = queue;
    this.index = new LiteIndex(tables, queue.at().topicId());
    this.progress = new LiteProgress(tables, queue.at(), cursor);
    this.stored = progress.storedTotals();
    ProgressRow totals = stored.orElseGet(progress::totals);
    this.passed = totals.passed();
    this.uncountedOffset = totals.uncountedOffset();
    this.lowestOffset = totals.lowestOffset();
    this.lost = totals.lost();
  }

  LiteProgress progress() {
    return progress;
  }

  /** The name with this id, if it exists and the client has subscribed to it. */
  Optional<NameRow> subscribed(String clientId, long nameId) {
    return index
        .name(nameId)
        .filter(name -> LiteSubscriptions.has(tables, queue.at(), clientId, name.name()));
  }

  /**
   * Moves past messages of an unlocked name, which the caller must lease. Returns false, and
   * changes nothing, unless they are its next ones.
   */
  boolean take(NameRow name, OffsetSet offsets) {
    long position = progress.position(name);
    if (offsets.isEmpty() || !index.offsets(name, position, offsets.size()).equals(offsets)) {
      return false;
    }
    move(name, position, position + offsets.size());
    lost = 0;
    return true;
  }

  /**
   * Moves the group in a name, and voids its lease there. Does nothing if the group is at that
   * place.
   */
  void seek(NameRow name, LiteStart start) {
    long committed = progress.committed(name);
    long wanted =
        switch (start.getKind()) {
          case CONTINUE -> committed;
          case FIRST -> name.first();
          case END -> name.end();
          case OFFSET -> start.getValue();
          case BACK -> committed - start.getValue();
          case UNRECOGNIZED ->
              throw new IllegalArgumentException("the kind of start was not checked");
        };
    long target = Math.max(name.first(), Math.min(wanted, name.end()));
    long position = progress.position(name);
    // A dead letter that is delivered again can be followed by messages that are settled.
    boolean isThere =
        target == committed && progress.unsettled(name).size() >= position - committed;
    if (start.getKind() == LiteStart.Kind.CONTINUE || isThere) {
      return;
    }
    long targetOffset = target < name.end() ? index.offset(name, target) : Long.MAX_VALUE;
    queue.addMissed(
        Cause.RESET,
        Math.max(0, target - position) + progress.unsettled(name).between(0, targetOffset).size());
    queue.messageGroups().drop(name.id());
    move(name, position, target);
    if (target < name.end()) {
      reopened(targetOffset);
      offer(name.id());
    }
  }

  private void move(NameRow name, long from, long to) {
    tables.put(Table.LEASES, positionKey(name), Rows.int64(to));
    passed += to - from;
  }

  /** Wakes the subscribers of a name when the command ends. */
  void offer(long nameId) {
    offered.add(nameId);
  }

  /** Records that the group needs a message again. */
  void reopened(long offset) {
    lowestOffset = Math.min(lowestOffset, offset);
  }

  /** Called before the first message of a name, which has this offset, loses its rows. */
  void trimmed(NameRow name, long offset, Cause cause) {
    if (progress.position(name) == name.first()) {
      passed++;
      lose(cause, 1);
      return;
    }
    // Without a subscriber, no grant would take the message out of its batch.
    Optional<LeaseBatch> ready =
        progress.holder(name).filter(batch -> batch.isReady() && batch.offsets().contains(offset));
    if (ready.isPresent()) {
      queue.take(ready.get(), OffsetSet.of(offset));
      lose(cause, 1);
    }
  }

  /** Called before a name expires or loses its last message. The group keeps no row for it. */
  void emptied(NameRow name, Cause cause) {
    long unread = name.end() - progress.position(name);
    passed += unread;
    lose(cause, unread + progress.unsettled(name).size());
    queue.messageGroups().drop(name.id());
    tables.delete(Table.LEASES, positionKey(name));
  }

  private void lose(Cause cause, long messages) {
    lost += messages;
    queue.addMissed(cause, messages);
  }

  /**
   * Whether {@link #count} has more to do. No name may expire or lose a message until it has not.
   */
  boolean isCounting() {
    return uncountedOffset != ProgressRow.COUNTED;
  }

  /** Continues to count the messages of expired names that follow the offset of a reset. */
  void count(int messages) {
    long agedOffset = index.totals().agedOffset();
    QueueHoles holes = queue.holes();
    uncountedOffset = Math.min(agedOffset, holes.skipGap(uncountedOffset));
    long toOffset = Math.min(agedOffset, uncountedOffset + messages);
    passed +=
        LongStream.range(uncountedOffset, toOffset)
                .filter(offset -> index.nameAt(offset).isEmpty())
                .count()
            - holes.countGaps(uncountedOffset, toOffset);
    uncountedOffset = toOffset < agedOffset ? toOffset : ProgressRow.COUNTED;
  }

  /**
   * Writes the totals.
   *
   * @param settled by how many the command has reduced the group's unsettled messages
   * @param unsettled how many are left
   */
  void end(long settled, long unsettled) {
    long endOffset = progress.endOffset();
    lowestOffset =
        unsettled == 0 && passed == progress.messages()
            ? endOffset
            : queue.holes().skipGap(Math.max(lowestOffset, queue.firstOffset()));
    long toOffset =
        Math.min(
            endOffset,
            lowestOffset + LOWEST_STEPS + 2 * Math.min(settled, Limits.MAX_GRANT_MESSAGES));
    while (lowestOffset < toOffset && !progress.isOutstanding(lowestOffset)) {
      lowestOffset++;
    }
    Subscription at = queue.at();
    var totals = new ProgressRow(passed, uncountedOffset, lowestOffset, lost);
    if (!stored.equals(Optional.of(totals))) {
      tables.put(Table.LEASES, LiteKeys.progress(at, queue.generation()), totals.encode());
    }
    if (stored.isEmpty()) {
      LiteGroups.add(tables, queue.topic(), at.groupId());
      if (isCounting()) {
        step.add(Deadline.ofLiteSweep(step.nowMillis(), at.topicId()));
      }
    }
    for (long id : offered) {
      index
          .name(id)
          .ifPresent(
              name -> step.add(new Effect.LiteNameReady(at.groupId(), at.topicId(), name.name())));
    }
  }

  private byte[] positionKey(NameRow name) {
    return LiteKeys.position(queue.at(), queue.generation(), name.id());
  }
}
