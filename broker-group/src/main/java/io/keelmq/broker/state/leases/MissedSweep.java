package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.StateRecords.Batch;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.Waiting;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.rows.Deadlines.Kind;
import io.keelmq.broker.state.rows.LeaseBatch;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.Deletions;
import io.keelmq.broker.state.topics.MissedMessages;
import io.keelmq.broker.state.topics.Subscriptions;
import io.keelmq.broker.state.topics.Topics;
import java.util.ArrayList;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Counts deleted messages for the consumer groups that do not meet the gap themselves, because they
 * are stopped, paused or stuck.
 *
 * <p>Owned by the apply thread, for one command.
 */
public final class MissedSweep {

  /** A batch changes several rows, and more if it unlocks a message group. */
  private static final int BATCHES_PER_STEP = Limits.SWEEP_ROWS / 16;

  private final Tables tables;
  private final LeaseStep step;
  private final MissedMessages missed;

  /** For all queues together. Each group takes about ten reads. */
  private int groupsLeft = Limits.SWEEP_ROWS / 2;

  public MissedSweep(Tables tables, LeaseStep step) {
    this.tables = tables;
    this.step = step;
    this.missed = new MissedMessages(tables);
  }

  /**
   * Visits the next groups of a queue.
   *
   * @param due of kind {@link Kind#COUNT_MISSED}
   * @return the deadline of the next step; empty if all deletions are counted
   */
  public Optional<Deadline> count(Deadline due) {
    Optional<Topic> topic = Topics.find(tables, due.id());
    Optional<Deletions> found = Deletions.find(tables, due.id(), due.queue());
    if (topic.isEmpty() || found.isEmpty()) {
      return Optional.empty();
    }
    Deletions deletions = found.get();
    while (groupsLeft > 0) {
      groupsLeft--;
      OptionalLong next = Deletions.groupAfter(tables, due.id(), deletions.lastGroupId());
      if (next.isEmpty()) {
        deletions = deletions.nextRound();
        deletions.put(tables, due.id(), due.queue());
        return deletions.isCounting()
            ? Optional.of(due.at(step.nowMillis() + Deletions.GRACE_MILLIS))
            : Optional.empty();
      }
      long toOffset = deletions.countingOffset();
      ConsumerGroups.find(tables, next.getAsLong())
          .filter(group -> Subscriptions.hasPosition(tables, group.id(), due.id()))
          .ifPresent(group -> count(topic.get(), group, due.queue(), toOffset));
      deletions = deletions.reached(next.getAsLong());
    }
    deletions.put(tables, due.id(), due.queue());
    return Optional.of(due.at(step.nowMillis()));
  }

  private void count(Topic topic, ConsumerGroup group, int queue, long toOffset) {
    var at = new Subscription(topic.id(), group.id(), queue);
    // LiteSweep counts the unread messages of a group that selects names.
    if (!group.settings().selectsNames(topic)) {
      missed.countUnread(at, MissedMessages.position(tables, at, group), toOffset);
    }
    if (ImportedRetryRows.count(tables, at) > 0
        || Subscriptions.cursor(tables, at)
            .filter(cursor -> cursor.ready() > 0 || cursor.waitingBatches() > 0)
            .isPresent()) {
      step.add(Deadline.of(step.nowMillis(), Kind.DROP_DELETED, at));
    }
  }

  /**
   * Takes deleted messages out of some batches and imported retries that wait for a consumer, and
   * counts them.
   *
   * @param due of kind {@link Kind#DROP_DELETED}
   * @return true when none are left
   */
  public boolean drop(Deadline due) {
    Subscription at = due.subscription();
    if (!ImportedRetryRows.dropDeleted(tables, at, step.nowMillis())) {
      return false;
    }
    Optional<QueueLeases> open = step.open(at);
    if (open.isEmpty()) {
      return true;
    }
    QueueLeases queue = open.get();
    long firstOffset = queue.firstOffset();
    var stale = new ArrayList<Batch>(LeaseQueries.ready(tables, at, 0, BATCHES_PER_STEP));
    stale.removeIf(batch -> batch.offsets().first() >= firstOffset);
    for (Waiting waiting : LeaseQueries.waiting(tables, at)) {
      LeaseQueries.waitingFor(tables, at, waiting.wanted(), 0, BATCHES_PER_STEP - stale.size())
          .stream()
          .filter(batch -> batch.offsets().first() < firstOffset)
          .forEach(stale::add);
    }
    for (Batch each : stale) {
      queue
          .find(each.id())
          .filter(LeaseBatch::isOffered)
          .ifPresent(
              batch -> queue.take(batch, batch.offsets().minus(queue.withoutDeleted(batch))));
    }
    return stale.isEmpty();
  }
}
