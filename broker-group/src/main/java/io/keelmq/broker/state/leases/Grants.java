package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.QueueHoles;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.Unanswered;
import io.keelmq.broker.state.model.WantedBy;
import io.keelmq.broker.state.rows.FeatureLevels;
import io.keelmq.broker.state.rows.LeaseBatch;
import io.keelmq.broker.state.rows.LiteRows.NameRow;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.ConsumerGroupFilters;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.Queues;
import io.keelmq.broker.state.topics.Topics;
import io.keelmq.v1.log.Candidates;
import io.keelmq.v1.log.GrantLeases;
import io.keelmq.v1.log.GrantLeases.Grant;
import io.keelmq.v1.log.Waits;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks the leases that planners request, and grants them. A planner may be late, or there may be
 * two. In any case a message is leased only if it is beyond the cursor or ready, and never twice.
 * In a FIFO group it is never leased before an earlier message of its message group.
 *
 * <p>Owned by the apply thread.
 */
public final class Grants {

  /**
   * The grants of one command.
   *
   * @param counts whether skipped messages are counted
   * @param maySkip whether the messages were compared with all filters of the group
   */
  private record Granting(
      GrantLeases command,
      QueueLeases queue,
      long deadlineMillis,
      List<Reply.Lease> leases,
      boolean counts,
      boolean maySkip) {

    WantedBy wanted(Waits waits) {
      return new WantedBy(command.getJudgedUpTo(), waits.getFiltersList());
    }

    /**
     * Keeps messages that no filter matches, because other consumers may be about to start, or
     * skips them.
     */
    void pass(OffsetSet offsets) {
      queue.report(Effect.Step.FILTERED, offsets, 0, "");
      if (counts && !offsets.isEmpty() && queue.keepsUnclaimed()) {
        queue.waitingMessages().addUnclaimed(command.getJudgedUpTo(), offsets);
      } else {
        skip(offsets);
      }
    }

    void skip(OffsetSet offsets) {
      if (counts) {
        queue.addSkipped(offsets);
      }
    }
  }

  private final Tables tables;
  private final Leases leases;

  public Grants(Tables tables, Leases leases) {
    this.tables = tables;
    this.leases = leases;
  }

  public Outcome apply(LogEntryInfo entry, GrantLeases command) {
    Optional<Topic> topic = Topics.find(tables, command.getTopic());
    if (topic.isEmpty()) {
      return Topics.notFound(command.getTopic());
    }
    Optional<ConsumerGroup> group = ConsumerGroups.findNamed(tables, command.getConsumerGroup());
    Optional<Outcome> wrong =
        ConsumerGroups.checkLeases(
                topic.get(), command.getConsumerGroup(), group, command.getQueue())
            // A reset or a conversion subscribes a group without this check.
            .or(() ->
                ConsumerGroups.checkLostBinding(tables, topic.get(), command.getConsumerGroup()))
            .or(() -> check(topic.get(), command));
    if (wrong.isPresent()) {
      return wrong.get();
    }
    boolean hasFilters = FeatureLevels.read(tables).allows(Feature.GROUP_FILTERS);
    boolean maySkip =
        !hasFilters
            || command.getJudgedUpTo()
                == ConsumerGroupFilters.newest(tables, topic.get().id(), group.get().id());
    LeaseStep step = leases.begin(entry);
    var granted = new ArrayList<Reply.Lease>();
    step.open(topic.get(), group.get(), command.getQueue())
        .filter(queue -> queue.generation() == command.getGeneration() && !group.get().paused())
        .ifPresent(queue ->
            grant(
                new Granting(
                    command,
                    queue,
                    entry.timeMillis() + command.getInvisibleMillis(),
                    granted,
                    hasFilters,
                    maySkip)));
    return new Outcome(new Reply.Leased(granted), step.end());
  }

  private static void grant(Granting granting) {
    long gapLeft = Limits.MAX_GRANT_SPAN;
    for (int i = 0; i < granting.command().getGrantsCount(); i++) {
      Grant grant = granting.command().getGrants(i);
      Optional<LitePositions> lite = granting.queue().lite();
      if (lite.isPresent() != grant.getFromNames()) {
        // The group's binding has changed since the grant was planned.
        continue;
      }
      if (lite.isPresent()) {
        for (Candidates candidates : grant.getCandidatesList()) {
          fromName(granting, i, lite.get(), candidates);
        }
      } else if (grant.getNextMessages() > 0) {
        next(granting, i, grant.getNextMessages());
      } else if (Commands.isFromCursor(grant)) {
        gapLeft -= fromCursor(granting, i, grant, gapLeft);
      } else {
        fromReady(granting, i, grant);
      }
    }
  }

  /**
   * Leases the messages at the cursor. Their message groups are unknown, and only a planner reports
   * what retention has deleted, so these cases are left to a grant that names its messages.
   */
  private static void next(Granting granting, int number, int most) {
    QueueLeases queue = granting.queue();
    long from = queue.holes().skip(queue.nextOffset());
    int count = (int) Math.min(most, queue.endOffset() - from);
    if (count > 0 && !queue.isFifo() && from >= queue.firstOffset()) {
      Grant named =
          Grant.newBuilder()
              .setFromOffset(from)
              .setToOffset(from + count)
              .addCandidates(Commands.candidates(0, OffsetSet.range(from, count)))
              .build();
      fromCursor(granting, number, named, 0);
    }
  }

  /**
   * Returns how many offsets between the cursor and the grant became ready.
   *
   * @param gapMost the maximum number of these offsets
   */
  private static long fromCursor(Granting granting, int number, Grant grant, long gapMost) {
    QueueLeases queue = granting.queue();
    if (grant.getToOffset() <= queue.nextOffset() || queue.isFull()) {
      return 0;
    }
    // Messages that retention has deleted are not granted, even if they were planned.
    long retained = Math.max(queue.nextOffset(), queue.firstOffset());
    QueueHoles holes = queue.holes();
    long gap = holes.countOutside(retained, grant.getFromOffset());
    // In a FIFO group the message groups in a gap are unknown, so a later message could overtake an
    // earlier one. The previous grant was lost, and the planner must start at the cursor again.
    if (gap > (queue.isFifo() ? 0 : gapMost)) {
      return 0;
    }
    // The grant was planned below the feature level, so its messages could overtake each other.
    if (queue.keepsQueueOrder() && namesNoMessageGroup(grant)) {
      return 0;
    }
    long first = Math.max(retained, grant.getFromOffset());
    if (!granting.maySkip()
        && !holes.outside(first, grant.getToOffset()).minus(named(grant, first)).isEmpty()) {
      return 0;
    }
    OffsetSet withdrawn = queue.moveTo(grant.getToOffset());
    OffsetSet skipped = holes.outside(retained, grant.getFromOffset());
    while (!skipped.isEmpty()) {
      OffsetSet part = skipped.lowest(Limits.GAP_BATCH_MESSAGES);
      skipped = skipped.minus(part);
      OffsetSet lost = part.minus(withdrawn);
      if (!lost.isEmpty()) {
        queue.add(LeaseBatch.ready(queue.nextId(), lost, 0, 0));
      }
    }
    if (first >= grant.getToOffset()) {
      return gap;
    }
    OffsetSet left =
        queue.withoutDeleted(holes.outside(first, grant.getToOffset()).minus(withdrawn));
    for (Candidates candidates : grant.getCandidatesList()) {
      long hash = queue.isFifo() ? candidates.getMessageGroupHash() : 0;
      OffsetSet taken =
          OffsetSet.of(candidates.getOffsets()).and(left).between(0, firstThatWaits(grant, hash));
      if (!taken.isEmpty()) {
        left = left.minus(taken);
        if (hash != 0 && queue.messageGroups().isHeld(hash)) {
          queue.messageGroups().block(hash, taken, 0);
        } else {
          lease(granting, number, taken, hash, Optional.empty());
        }
      }
    }
    for (Waits waits : grant.getWaitsList()) {
      left = left.minus(await(granting, grant, waits, left, withdrawn));
    }
    granting.pass(left);
    return gap;
  }

  private static boolean namesNoMessageGroup(Grant grant) {
    return grant.getCandidatesList().stream().anyMatch(some -> some.getMessageGroupHash() == 0)
        || grant.getWaitsList().stream().anyMatch(waits -> waits.getMessageGroupHash() == 0);
  }

  /** The offsets from {@code first} on that a grant names, as candidates or as waiting. */
  private static OffsetSet named(Grant grant, long first) {
    OffsetSet named = OffsetSet.EMPTY;
    for (Candidates candidates : grant.getCandidatesList()) {
      named = named.plus(OffsetSet.of(candidates.getOffsets()));
    }
    for (Waits waits : grant.getWaitsList()) {
      named = named.plus(OffsetSet.of(waits.getOffsets()));
    }
    return named.between(first, grant.getToOffset());
  }

  /**
   * The offset of the first message of a message group that waits. No later message of the group is
   * leased.
   */
  private static long firstThatWaits(Grant grant, long hash) {
    long first = Long.MAX_VALUE;
    if (hash != 0) {
      for (Waits waits : grant.getWaitsList()) {
        if (waits.getMessageGroupHash() == hash && OffsetSet.sizeOf(waits.getOffsets()) > 0) {
          first = Math.min(first, OffsetSet.of(waits.getOffsets()).first());
        }
      }
    }
    return first;
  }

  /**
   * Lets messages of a grant from the cursor wait for consumers with other filters. Returns these
   * messages.
   */
  private static OffsetSet await(
      Granting granting, Grant grant, Waits waits, OffsetSet left, OffsetSet withdrawn) {
    QueueLeases queue = granting.queue();
    long hash = queue.isFifo() ? waits.getMessageGroupHash() : 0;
    OffsetSet taken = OffsetSet.of(waits.getOffsets());
    for (Candidates candidates : hash == 0 ? List.<Candidates>of() : grant.getCandidatesList()) {
      if (candidates.getMessageGroupHash() == hash) {
        taken = taken.plus(OffsetSet.of(candidates.getOffsets()));
      }
    }
    taken = taken.and(left);
    if (taken.isEmpty()) {
      return taken;
    }
    if (hash == 0) {
      queue.waitingMessages().add(granting.wanted(waits), taken, 0, Optional.empty());
    } else if (queue.messageGroups().isHeld(hash)) {
      queue.messageGroups().block(hash, taken, 0);
    } else {
      LeaseId id = queue.nextId();
      LeaseBatch batch = LeaseBatch.ready(id, taken, 0, hash);
      // The filters are those of the first message. Without it, any consumer has to examine the
      // rest.
      boolean isKnown = !withdrawn.contains(firstThatWaits(grant, hash));
      queue.add(isKnown ? batch.waitingFor(granting.wanted(waits)) : batch);
      queue.messageGroups().hold(hash, id);
    }
    return taken;
  }

  /**
   * The limits of the queue do not apply: each name has one batch at most, and those without a
   * subscriber must not hold up the others.
   */
  private static void fromName(
      Granting granting, int number, LitePositions lite, Candidates candidates) {
    Optional<NameRow> name =
        lite.subscribed(granting.command().getClientId(), candidates.getMessageGroupHash());
    if (name.isEmpty()) {
      return;
    }
    OffsetSet offsets = OffsetSet.of(candidates.getOffsets());
    Optional<LeaseBatch> holder = lite.progress().holder(name.get());
    if (holder.isPresent()) {
      fromReady(
          granting,
          number,
          Grant.newBuilder()
              .setReady(holder.get().id().toProto())
              .addCandidates(candidates)
              .build());
    } else if (lite.take(name.get(), offsets)) {
      // A lost message keeps its number in its name, so the group counts it when it gets there.
      OffsetSet left = offsets.minus(granting.queue().dropLost(offsets));
      if (left.isEmpty()) {
        lite.offer(name.get().id());
      } else {
        lease(granting, number, left, name.get().id(), Optional.empty());
      }
    }
  }

  private static void fromReady(Granting granting, int number, Grant grant) {
    QueueLeases queue = granting.queue();
    Optional<LeaseBatch> found =
        queue.find(LeaseId.of(grant.getReady())).filter(LeaseBatch::isOffered);
    if (found.isEmpty()) {
      return;
    }
    LeaseBatch batch = found.get();
    OffsetSet retained = queue.withoutDeleted(batch);
    OffsetSet left = granting.maySkip() ? retained.minus(OffsetSet.of(grant.getDone())) : retained;
    granting.skip(retained.minus(left));
    queue.report(Effect.Step.FILTERED, retained.minus(left), 0, "");
    if (left.isEmpty()) {
      queue.take(batch, batch.offsets());
    } else if (batch.hash() != 0) {
      fromMessageGroup(granting, number, grant, batch, left);
    } else if (queue.isFifo() && batch.isUnclaimed()) {
      var claims = new LateClaims(queue, granting.command().getJudgedUpTo());
      keep(queue, batch, claims.take(batch, left, grant.getWaitsList()));
    } else {
      for (Candidates candidates : grant.getCandidatesList()) {
        OffsetSet taken = OffsetSet.of(candidates.getOffsets()).and(left);
        if (!taken.isEmpty() && (!queue.isFifo() || candidates.getMessageGroupHash() == 0)) {
          left = left.minus(taken);
          lease(granting, number, taken, 0, Optional.of(batch));
        }
      }
      for (Waits waits : grant.getWaitsList()) {
        OffsetSet taken =
            queue.isFifo() && waits.getMessageGroupHash() != 0
                ? OffsetSet.EMPTY
                : OffsetSet.of(waits.getOffsets()).and(left);
        WantedBy wanted = granting.wanted(waits);
        boolean unclaimed = wanted.isUnclaimed();
        if (taken.isEmpty() || (unclaimed && batch.attempt() > 0)) {
          continue;
        }
        left = left.minus(taken);
        if (unclaimed && !batch.isUnclaimed()) {
          granting.pass(taken);
          continue;
        }
        if (taken.size() == batch.offsets().size()) {
          // The batch keeps its id, so that its last consumer can still settle it.
          queue.replace(
              batch,
              unclaimed
                  ? batch.unclaimedUntil(wanted, batch.deadlineMillis())
                  : batch.waitingFor(wanted));
          return;
        }
        if (unclaimed) {
          queue.waitingMessages().addUnclaimed(wanted, taken, batch.deadlineMillis());
        } else {
          queue.waitingMessages().add(wanted, taken, batch.usedAttempts(), Optional.of(batch.id()));
        }
      }
      keep(queue, batch, left);
    }
  }

  /** Leases the first messages of a batch that locks a message group, without a gap. */
  private static void fromMessageGroup(
      Granting granting, int number, Grant grant, LeaseBatch batch, OffsetSet left) {
    QueueLeases queue = granting.queue();
    OffsetSet wanted = OffsetSet.EMPTY;
    for (Candidates candidates : grant.getCandidatesList()) {
      if (candidates.getMessageGroupHash() == batch.hash()) {
        wanted = wanted.plus(OffsetSet.of(candidates.getOffsets()).and(left));
      }
    }
    OffsetSet missing = left.minus(wanted);
    OffsetSet taken = missing.isEmpty() ? left : left.between(0, missing.first());
    if (taken.isEmpty()) {
      Optional<Waits> waits =
          grant.getWaitsList().stream()
              .filter(one ->
                  one.getMessageGroupHash() == batch.hash() && !one.getFiltersList().isEmpty())
              .filter(one -> OffsetSet.of(one.getOffsets()).contains(left.first()))
              .findFirst();
      if (waits.isPresent()) {
        queue.replace(batch, batch.with(left).waitingFor(granting.wanted(waits.get())));
      } else {
        keep(queue, batch, left);
      }
      return;
    }
    queue.remove(batch);
    lease(granting, number, taken, batch.hash(), Optional.of(batch));
    queue.messageGroups().block(batch.hash(), left.minus(taken), batch.usedAttempts());
  }

  private static void keep(QueueLeases queue, LeaseBatch batch, OffsetSet left) {
    if (left.isEmpty()) {
      queue.remove(batch);
    } else if (left.size() < batch.offsets().size()) {
      queue.replace(batch, batch.with(left));
    }
  }

  /**
   * @param from the batch in which the messages have waited, if any
   */
  private static void lease(
      Granting granting, int number, OffsetSet offsets, long hash, Optional<LeaseBatch> from) {
    int attempt = from.map(LeaseBatch::usedAttempts).orElse(0) + 1;
    Unanswered before = from.map(LeaseBatch::unanswered).orElse(Unanswered.NONE);
    LeaseId id = granting.queue().nextId();
    granting
        .queue()
        .add(
            new LeaseBatch(
                id,
                LeaseBatch.State.LEASED,
                offsets,
                attempt,
                hash,
                granting.command().getClientId(),
                granting.command().getAttemptId(),
                granting.deadlineMillis(),
                before.asAttempt(!granting.command().getPrefetched())));
    if (hash != 0) {
      granting.queue().messageGroups().hold(hash, id);
      granting.queue().deliveredOffsets().add(hash, offsets.last());
    }
    granting
        .queue()
        .report(Effect.Step.DELIVERED, offsets, attempt, granting.command().getClientId());
    granting.leases().add(new Reply.Lease(id, number, offsets, attempt, granting.deadlineMillis()));
  }

  private Optional<Outcome> check(Topic topic, GrantLeases command) {
    if (command.getInvisibleMillis() < Limits.MIN_INVISIBLE_MILLIS
        || command.getInvisibleMillis() > Limits.MAX_INVISIBLE_MILLIS) {
      return Settlements.invisibleRejected(
          command.getInvisibleMillis(), Limits.MIN_INVISIBLE_MILLIS);
    }
    if (command.getClientId().length() > Limits.MAX_CLIENT_ID
        || command.getAttemptId().length() > Limits.MAX_ATTEMPT_ID) {
      return invalid(
          "client id of "
              + command.getClientId().length()
              + " and attempt id of "
              + command.getAttemptId().length()
              + " characters: expected at most "
              + Limits.MAX_CLIENT_ID
              + " and "
              + Limits.MAX_ATTEMPT_ID);
    }
    long messages = 0;
    long waiting = 0;
    long parts = 0;
    for (Grant grant : command.getGrantsList()) {
      parts += 1 + grant.getCandidatesCount() + grant.getWaitsCount();
      if (grant.getNextMessages() < 0) {
        return invalid("a grant of " + grant.getNextMessages() + " messages: expected 1 or more");
      }
      messages += grant.getNextMessages();
      for (Waits waits : grant.getWaitsList()) {
        waiting += OffsetSet.sizeOf(waits.getOffsets());
        if (Commands.isFromCursor(grant) && waits.getFiltersList().isEmpty()) {
          return invalid("messages wait for no filter");
        }
        if (waits.getFiltersCount() > Limits.MAX_FILTERS_PER_GROUP) {
          return invalid(waits.getFiltersCount() + " filters want a message");
        }
      }
      for (Candidates candidates : grant.getCandidatesList()) {
        messages += OffsetSet.sizeOf(candidates.getOffsets());
      }
    }
    if (messages > Limits.MAX_GRANT_MESSAGES || parts > Limits.MAX_GRANT_PARTS) {
      return invalid(
          messages
              + " messages in "
              + parts
              + " grants and candidates: expected at most "
              + Limits.MAX_GRANT_MESSAGES
              + " in "
              + Limits.MAX_GRANT_PARTS);
    }
    if (waiting > Limits.MAX_GRANT_WAITING) {
      return invalid(
          waiting + " messages wait: expected at most " + Limits.MAX_GRANT_WAITING + " at a time");
    }
    long end = Queues.find(tables, topic.id(), command.getQueue()).endOffset();
    for (Grant grant : command.getGrantsList()) {
      if (Commands.isFromCursor(grant)
          && (grant.getFromOffset() < 0
              || grant.getToOffset() < grant.getFromOffset()
              || grant.getToOffset() - grant.getFromOffset() > Limits.MAX_GRANT_SPAN
              || grant.getToOffset() > end)) {
        return invalid(
            "a grant from "
                + grant.getFromOffset()
                + " to "
                + grant.getToOffset()
                + ": expected at most "
                + Limits.MAX_GRANT_SPAN
                + " offsets below the queue's end, which is "
                + end);
      }
    }
    return Optional.empty();
  }

  private static Optional<Outcome> invalid(String message) {
    return Optional.of(Outcome.rejected(Rejection.INVALID, message));
  }
}
