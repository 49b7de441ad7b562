package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Reply.SettledPart;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.Failure;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.Unanswered;
import io.keelmq.broker.state.rows.LeaseBatch;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.Topics;
import io.keelmq.v1.log.SettleLeases;
import io.keelmq.v1.log.SettleLeases.Kind;
import io.keelmq.v1.log.SettleLeases.Settlement;
import java.util.ArrayList;
import java.util.Map;
import java.util.Optional;

/**
 * Settles leased messages. An expired lease can still be settled until its messages are granted
 * again, because they keep its id until then.
 *
 * <p>In a FIFO group messages are settled in order. If a message is returned, all later messages of
 * its batch are redelivered after it, and this delivery does not count as an attempt for them.
 *
 * <p>Owned by the apply thread.
 */
public final class Settlements {

  private static final SettledPart NOTHING = new SettledPart(0, Optional.empty(), 0);

  private static final Map<Kind, Effect.Step> REPORTED =
      Map.of(
          Kind.ACK,
          Effect.Step.ACKNOWLEDGED,
          Kind.NACK,
          Effect.Step.RETURNED,
          Kind.RELEASE,
          Effect.Step.RELEASED,
          Kind.SUSPEND,
          Effect.Step.RELEASED,
          Kind.ABANDON,
          Effect.Step.RELEASED,
          Kind.CRASH,
          Effect.Step.EXPIRED);

  /**
   * How a delivery has ended without success.
   *
   * @param unanswered what the messages have afterwards
   * @param delayMillis until the next delivery
   * @param reason for dead letters, if this was the last attempt
   */
  private record Ending(
      Unanswered unanswered, long delayMillis, DeadLetterReason reason, String error) {
    boolean isLast(QueueLeases queue, LeaseBatch batch) {
      return unanswered.isAttempt() && batch.attempt() >= queue.maxAttempts();
    }

    Failure failure(LeaseBatch batch) {
      return new Failure(reason, batch.attempt(), error);
    }

    /** The batch as it waits for its next delivery. */
    LeaseBatch returned(QueueLeases queue, LeaseBatch batch) {
      LeaseBatch ended = batch.after(unanswered);
      return delayMillis == 0 ? ended.madeReady() : ended.waiting(queue.nowMillis() + delayMillis);
    }
  }

  private final Tables tables;
  private final Leases leases;

  public Settlements(Tables tables, Leases leases) {
    this.tables = tables;
    this.leases = leases;
  }

  public Outcome apply(LogEntryInfo entry, SettleLeases command) {
    Optional<Topic> topic = Topics.find(tables, command.getTopic());
    if (topic.isEmpty()) {
      return Topics.notFound(command.getTopic());
    }
    Optional<ConsumerGroup> group = ConsumerGroups.findNamed(tables, command.getConsumerGroup());
    Optional<Outcome> wrong =
        ConsumerGroups.checkLeases(
                topic.get(), command.getConsumerGroup(), group, command.getQueue())
            .or(() -> check(command));
    if (wrong.isPresent()) {
      return wrong.get();
    }
    LeaseStep step = leases.begin(entry);
    Optional<QueueLeases> queue =
        step.open(topic.get(), group.get(), command.getQueue())
            .filter(open -> open.generation() == command.getGeneration());
    var parts = new ArrayList<SettledPart>(command.getSettlementsCount());
    for (Settlement settlement : command.getSettlementsList()) {
      parts.add(queue.map(open -> settle(open, settlement)).orElse(NOTHING));
    }
    return new Outcome(new Reply.Settled(parts), step.end());
  }

  private static SettledPart settle(QueueLeases queue, Settlement settlement) {
    Optional<LeaseBatch> found = queue.find(LeaseId.of(settlement.getLease()));
    // A batch without an attempt was never delivered under its id.
    if (found.isEmpty() || found.get().attempt() == 0) {
      return NOTHING;
    }
    LeaseBatch batch = found.get();
    OffsetSet named = OffsetSet.of(settlement.getOffsets());
    OffsetSet chosen = named.isEmpty() ? batch.offsets() : batch.offsets().and(named);
    boolean exhausted = batch.state() == LeaseBatch.State.EXHAUSTED;
    if (chosen.isEmpty() || (exhausted && settlement.getKind() != Kind.ACK)) {
      return NOTHING;
    }
    if (Commands.isForGoneConsumer(settlement.getKind()) && !isOwned(batch)) {
      return NOTHING;
    }
    if (REPORTED.containsKey(settlement.getKind())) {
      queue.report(REPORTED.get(settlement.getKind()), chosen, batch.attempt(), batch.clientId());
    }
    switch (settlement.getKind()) {
      case ACK -> queue.take(batch, chosen);
      case NACK ->
          giveBack(
              queue,
              batch,
              chosen,
              new Ending(
                  Unanswered.NONE,
                  settlement.getMillis(),
                  DeadLetterReason.FAILED,
                  settlement.getError()));
      case ABANDON, CRASH ->
          giveBack(
              queue,
              batch,
              chosen,
              unanswered(
                  batch, settlement.getKind() == Kind.CRASH, DeadLetterReason.CONSUMER_DIED));
      case RELEASE -> release(queue, batch, chosen);
      case SUSPEND -> {
        return suspend(queue, batch, chosen, settlement.getMillis());
      }
      case DEAD_LETTER -> {
        queue.take(batch, chosen);
        // RocketMQ's SDKs, which poll, do this when their own retries have failed.
        var reason =
            batch.attemptId().isEmpty() ? DeadLetterReason.REJECTED : DeadLetterReason.FAILED;
        queue.deadLetter(chosen, new Failure(reason, batch.attempt(), settlement.getError()));
      }
      case DISOWN -> {
        return disown(queue, batch, settlement.getMillis());
      }
      case EXTEND -> {
        // A returned message has no client. A renewal that was already in progress must not hide
        // it.
        return batch.clientId().isEmpty()
            ? NOTHING
            : extend(queue, batch, chosen, settlement.getMillis());
      }
      case KIND_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException("the kind of settlement was not checked");
    }
    return new SettledPart(chosen.size(), Optional.empty(), 0);
  }

  /** Ends a lease whose deadline has passed, or the pause after a failed attempt. */
  static void expire(QueueLeases queue, LeaseBatch batch) {
    // A pause ends with a dead letter only if the group's attempts were lowered meanwhile.
    var reason =
        batch.clientId().isEmpty() ? DeadLetterReason.FAILED : DeadLetterReason.NOT_ACKNOWLEDGED;
    Ending ending = unanswered(batch, batch.unanswered().isAttempt(), reason);
    if (batch.hash() != 0) {
      // Messages of a message group are processed in order, so only the first one was attempted.
      giveBackInOrder(queue, batch, batch.offsets().first(), ending);
    } else if (ending.isLast(queue, batch)) {
      queue.take(batch, batch.offsets());
      queue.deadLetter(batch.offsets(), ending.failure(batch));
    } else {
      queue.replace(batch, ending.returned(queue, batch));
    }
  }

  private static Ending unanswered(LeaseBatch batch, boolean isAttempt, DeadLetterReason reason) {
    Unanswered before = batch.unanswered();
    return new Ending(isAttempt ? before.asAttempt(true) : before.again(), 0, reason, "");
  }

  private static boolean isOwned(LeaseBatch batch) {
    return !batch.clientId().isEmpty() && !batch.isOffered();
  }

  private static void giveBack(
      QueueLeases queue, LeaseBatch batch, OffsetSet chosen, Ending ending) {
    if (batch.hash() != 0) {
      giveBackInOrder(queue, unheld(queue, batch, chosen.first()), chosen.first(), ending);
    } else if (ending.isLast(queue, batch)) {
      queue.take(batch, chosen);
      queue.deadLetter(chosen, ending.failure(batch));
    } else {
      apart(queue, batch, chosen, ending.returned(queue, batch.unowned()));
    }
  }

  /**
   * For a message group: gives the batch a new id if its lowest message is returned. Its consumer
   * may assume that it still owns the others. If it renewed the lease, it would hide the lowest
   * message from all consumers for as long as it runs.
   */
  private static LeaseBatch unheld(QueueLeases queue, LeaseBatch batch, long offset) {
    if (batch.offsets().first() != offset) {
      return batch;
    }
    LeaseBatch renamed = batch.unowned().named(queue.nextId());
    queue.replace(batch, renamed);
    queue.messageGroups().hold(batch.hash(), renamed.id());
    return renamed;
  }

  /** Returns one message of a message group. Later messages of the batch count as not processed. */
  private static void giveBackInOrder(
      QueueLeases queue, LeaseBatch batch, long offset, Ending ending) {
    MessageGroups groups = queue.messageGroups();
    OffsetSet one = OffsetSet.of(offset);
    OffsetSet below = batch.offsets().between(0, offset);
    OffsetSet above = batch.offsets().between(offset + 1, Long.MAX_VALUE);
    groups.block(batch.hash(), above, batch.attempt() - 1);
    if (ending.isLast(queue, batch)) {
      queue.take(batch, one.plus(above));
      queue.deadLetter(one, ending.failure(batch));
    } else if (below.isEmpty()) {
      queue.replace(batch, ending.returned(queue, batch.with(one)));
    } else {
      groups.block(batch.hash(), one, ending.returned(queue, batch).usedAttempts());
      queue.replace(batch, batch.with(below));
    }
  }

  /** Released messages get a new lease id, so that their consumer cannot settle them. */
  static void release(QueueLeases queue, LeaseBatch batch, OffsetSet chosen) {
    LeaseBatch released = batch.unowned().madeReady().after(batch.attempt() - 1);
    if (batch.hash() == 0) {
      queue.take(batch, chosen);
      queue.add(released.with(chosen).named(queue.nextId()));
      return;
    }
    OffsetSet below = batch.offsets().between(0, chosen.first());
    OffsetSet rest = batch.offsets().minus(below);
    if (below.isEmpty()) {
      LeaseBatch renamed = released.named(queue.nextId());
      queue.replace(batch, renamed);
      queue.messageGroups().hold(batch.hash(), renamed.id());
    } else {
      queue.messageGroups().block(batch.hash(), rest, batch.attempt() - 1);
      queue.replace(batch, batch.with(below));
    }
  }

  /**
   * The batch of a message group rests as a whole. It keeps its id, because acknowledgements of its
   * earlier messages may still be on the way.
   */
  private static SettledPart suspend(
      QueueLeases queue, LeaseBatch batch, OffsetSet chosen, long millis) {
    long deadline = queue.nowMillis() + millis;
    LeaseBatch part =
        apart(
            queue,
            batch,
            batch.hash() == 0 ? chosen : batch.offsets(),
            batch.suspendedUntil(deadline));
    return new SettledPart(chosen.size(), Optional.of(part.id()), deadline);
  }

  private static SettledPart disown(QueueLeases queue, LeaseBatch batch, long millis) {
    if (!isOwned(batch)) {
      return NOTHING;
    }
    long deadline = Math.min(batch.deadlineMillis(), queue.nowMillis() + millis);
    // The client may never have received a message that was handed out singly.
    Unanswered before = batch.unanswered();
    Unanswered after = before.times() > 0 ? before.asAttempt(false) : before;
    queue.replace(batch, batch.after(after).waiting(deadline));
    return new SettledPart(batch.offsets().size(), Optional.of(batch.id()), deadline);
  }

  /**
   * Extends the lease of a message group as a whole. Otherwise a part of its batch could overtake
   * the rest. Extending a part never shortens the lease, because the rest may have a later
   * deadline.
   */
  private static SettledPart extend(
      QueueLeases queue, LeaseBatch batch, OffsetSet chosen, long millis) {
    long deadline = queue.nowMillis() + millis;
    if (batch.hash() != 0 && chosen.size() < batch.offsets().size()) {
      deadline = Math.max(deadline, batch.deadlineMillis());
    }
    OffsetSet extended = batch.hash() == 0 ? chosen : batch.offsets();
    LeaseBatch part = apart(queue, batch, extended, batch.leasedUntil(deadline));
    return new SettledPart(chosen.size(), Optional.of(part.id()), deadline);
  }

  /**
   * Changes messages of a batch to {@code into}, as a separate batch if other messages are left.
   */
  private static LeaseBatch apart(
      QueueLeases queue, LeaseBatch batch, OffsetSet chosen, LeaseBatch into) {
    if (chosen.size() == batch.offsets().size()) {
      queue.replace(batch, into);
      return into;
    }
    queue.replace(batch, batch.with(batch.offsets().minus(chosen)));
    LeaseBatch part = into.with(chosen).named(queue.nextId());
    queue.add(part);
    return part;
  }

  private static Optional<Outcome> check(SettleLeases command) {
    if (command.getSettlementsCount() > Limits.MAX_SETTLEMENTS) {
      return Optional.of(
          Outcome.rejected(
              Rejection.INVALID,
              command.getSettlementsCount()
                  + " settlements: expected at most "
                  + Limits.MAX_SETTLEMENTS));
    }
    for (Settlement settlement : command.getSettlementsList()) {
      if (settlement.getError().length() > Limits.MAX_ERROR) {
        return Optional.of(
            Outcome.rejected(
                Rejection.INVALID, "an error has at most " + Limits.MAX_ERROR + " characters"));
      }
      long millis = settlement.getMillis();
      if ((settlement.getKind() == Kind.NACK || settlement.getKind() == Kind.SUSPEND)
          && (millis < 0 || millis > Limits.MAX_INVISIBLE_MILLIS)) {
        return invisibleRejected(millis, 0);
      }
      if ((settlement.getKind() == Kind.EXTEND || settlement.getKind() == Kind.DISOWN)
          && (millis < Limits.MIN_INVISIBLE_MILLIS || millis > Limits.MAX_INVISIBLE_MILLIS)) {
        return invisibleRejected(millis, Limits.MIN_INVISIBLE_MILLIS);
      }
    }
    return Optional.empty();
  }

  static Optional<Outcome> invisibleRejected(long millis, long least) {
    return Optional.of(
        Outcome.rejected(
            Rejection.ILLEGAL_INVISIBLE_TIME,
            "invisible for "
                + millis
                + " ms: expected "
                + least
                + " to "
                + Limits.MAX_INVISIBLE_MILLIS));
  }
}
