package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.BodyAddress;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.Hole;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Missed.Cause;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.Cursor;
import io.keelmq.broker.state.model.StateRecords.HeldRun;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.LeaseBatch;
import io.keelmq.broker.state.rows.LiteIndex;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.Deletions;
import io.keelmq.broker.state.topics.HeldMessages;
import io.keelmq.broker.state.topics.Holes;
import io.keelmq.broker.state.topics.MissedMessages;
import io.keelmq.broker.state.topics.RetryDrops;
import io.keelmq.broker.state.topics.RetryTopics;
import io.keelmq.broker.state.topics.Subscriptions;
import io.keelmq.broker.state.topics.Topics;
import io.keelmq.broker.state.topics.WithdrawnOffsets;
import io.keelmq.v1.log.GiveUpBodies;
import io.keelmq.v1.log.LostBody;
import io.keelmq.v1.log.RunKey;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Gives up messages whose bodies are lost. All consumer groups count them in the same command,
 * because only then do their positions show what they had not finished. Afterwards the offsets are
 * a hole that counts nowhere.
 *
 * <p>Owned by the apply thread.
 */
public record GivenUpMessages(Tables tables, Leases leases, RetryDrops retries) {

  private record Queue(Topic topic, int number) {}

  public Outcome apply(LogEntryInfo entry, GiveUpBodies command) {
    if (command.getBodiesCount() > Limits.MAX_LOST_BODIES) {
      return Outcome.rejected(
          Rejection.INVALID,
          command.getBodiesCount() + " bodies: expected at most " + Limits.MAX_LOST_BODIES);
    }
    LeaseStep step = leases.begin(entry);
    var runs = new LinkedHashMap<Queue, SortedMap<Long, StoredRun>>();
    for (LostBody body : command.getBodiesList()) {
      var address = new BodyAddress(body.getLogIndex(), body.getPosition());
      if (body.hasHeld()) {
        Topics.find(tables, body.getHeld().getTopicId())
            .ifPresent(topic ->
                HeldMessages.run(tables, topic.id(), HeldId.of(body.getHeld().getHeld()))
                    .filter(held -> held.run().address().equals(address))
                    .ifPresent(held -> giveUp(entry, step, topic, held)));
        continue;
      }
      RunKey key = body.getRun();
      Topics.find(tables, key.getTopicId())
          .ifPresent(topic ->
              new Holes(tables, topic.id(), key.getQueue())
                  .rowFrom(key.getFirstOffset())
                  // A run of this entry may still be extended.
                  .filter(run ->
                      !run.isHole()
                          && run.address().equals(address)
                          && run.logIndex() < entry.index())
                  .ifPresent(run ->
                      runs.computeIfAbsent(new Queue(topic, key.getQueue()), _ -> new TreeMap<>())
                          .put(run.firstOffset(), run)));
    }
    runs.forEach((queue, lost) -> giveUp(entry, step, queue, lost.values()));
    return new Outcome(new Reply.Done(), step.end());
  }

  private void giveUp(LogEntryInfo entry, LeaseStep step, Queue queue, Collection<StoredRun> runs) {
    Topic topic = queue.topic();
    var holes = new Holes(tables, topic.id(), queue.number());
    OffsetSet lost = offsets(runs.stream());
    OffsetSet expired =
        topic.isLite() ? new LiteIndex(tables, topic.id()).expired(lost) : OffsetSet.EMPTY;
    for (StoredRun run : runs) {
      retries.loseRun(entry, topic, queue.number(), run);
      holes.replace(run, Hole.Kind.LOST);
    }
    // The group of a retry topic has counted its retries at their original topics.
    long ownerId = RetryTopics.groupId(tables, topic);
    OffsetSet copies = offsets(runs.stream().filter(run -> run.source().isEmpty()));
    forEachGroup(
        topic,
        group -> {
          var at = new Subscription(topic.id(), group.id(), queue.number());
          // A group that selects names counts an unread message when it gets there.
          if (!group.settings().selectsNames(topic)) {
            countUnread(entry, at, group, group.id() == ownerId ? copies : lost, expired);
          }
          if (group.kind() == ConsumptionKind.LEASE) {
            step.open(at).ifPresent(open -> endLeases(step, open, lost));
          }
        });
  }

  /** All groups miss a delayed message. They were not owed an undecided one. */
  private void giveUp(LogEntryInfo entry, LeaseStep step, Topic topic, HeldRun held) {
    retries.loseHeld(entry, topic, held).forEach(step::add);
    if (!held.half() && !held.timer().cancels() && !RetryTopics.isPart(tables, topic)) {
      forEachGroup(
          topic,
          group ->
              new MissedMessages(tables)
                  .add(
                      new Subscription(topic.id(), group.id(), held.queue()),
                      Cause.LOST,
                      held.run().count(),
                      entry.timeMillis()));
    }
  }

  private void forEachGroup(Topic topic, Consumer<ConsumerGroup> action) {
    for (OptionalLong id = Deletions.groupAfter(tables, topic.id(), 0);
        id.isPresent();
        id = Deletions.groupAfter(tables, topic.id(), id.getAsLong())) {
      ConsumerGroups.find(tables, id.getAsLong())
          .filter(group -> Subscriptions.hasPosition(tables, group.id(), topic.id()))
          .ifPresent(action);
    }
  }

  private static OffsetSet offsets(Stream<StoredRun> ascending) {
    var set = new OffsetSet.Builder();
    ascending.forEach(run -> set.add(run.firstOffset(), run.endOffset()));
    return set.build();
  }

  private void countUnread(
      LogEntryInfo entry, Subscription at, ConsumerGroup group, OffsetSet lost, OffsetSet expired) {
    var missed = new MissedMessages(tables);
    long fromOffset = missed.uncountedFrom(at, MissedMessages.position(tables, at, group));
    OffsetSet unread =
        lost.between(fromOffset, Long.MAX_VALUE).minus(WithdrawnOffsets.find(tables, at));
    missed.skipped(at, Cause.EXPIRY, unread.and(expired), entry.timeMillis());
    missed.skipped(at, Cause.LOST, unread.minus(expired), entry.timeMillis());
    WithdrawnOffsets.remove(tables, at, lost);
  }

  private void endLeases(LeaseStep step, QueueLeases queue, OffsetSet lost) {
    Subscription at = queue.at();
    Cursor cursor = Subscriptions.cursor(tables, at).orElseThrow();
    // Blocked messages first, because the end of a batch turns some of them into the next one.
    var blocked = new LinkedHashMap<Long, OffsetSet>();
    LeaseQueries.forEachBlocked(
        tables,
        at,
        cursor,
        lost.last() + 1,
        (hash, offsets) -> blocked.merge(hash, offsets.and(lost), OffsetSet::plus));
    blocked.forEach((hash, offsets) ->
        queue.dropLost(offsets).forEach(offset -> queue.messageGroups().unblock(hash, offset)));
    var ids = new LinkedHashSet<LeaseId>();
    LeaseQueries.forEachBatch(
        tables,
        at,
        cursor,
        batch -> {
          if (!batch.offsets().and(lost).isEmpty()) {
            ids.add(batch.id());
          }
        });
    ids.forEach(id -> drop(queue, queue.find(id).orElseThrow(), lost));
    // The planner may be waiting for the bodies.
    step.add(new Effect.QueueReady(at.groupId(), at.topicId(), at.queue(), 0));
  }

  private static void drop(QueueLeases queue, LeaseBatch batch, OffsetSet lost) {
    OffsetSet its = batch.offsets().and(lost);
    if (batch.isUnclaimed()) {
      // No filter has wanted them.
      queue.addSkipped(its);
    } else {
      queue.dropLost(its);
    }
    queue.take(batch, its);
    if (its.size() == batch.offsets().size()) {
      queue.revoked(batch);
    }
  }
}
