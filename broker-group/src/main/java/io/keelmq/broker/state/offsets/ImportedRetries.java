package io.keelmq.broker.state.offsets;

import static io.keelmq.broker.state.model.Outcome.failedCheck;
import static io.keelmq.broker.state.model.Outcome.invalid;

import io.keelmq.broker.state.leases.ImportedRetryRows;
import io.keelmq.broker.state.leases.Redeliveries;
import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.Source;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.Capacities;
import io.keelmq.broker.state.rows.Deadlines;
import io.keelmq.broker.state.rows.Deadlines.Deadline;
import io.keelmq.broker.state.rows.TimelineRow;
import io.keelmq.broker.state.sends.MessageIds;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.HeldMessages;
import io.keelmq.broker.state.topics.Queues;
import io.keelmq.broker.state.topics.RetryTopics;
import io.keelmq.broker.state.topics.Subscriptions;
import io.keelmq.broker.state.topics.Topics;
import io.keelmq.v1.log.ImportRetries;
import io.keelmq.v1.log.ImportRetries.Retry;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.IntSupplier;

/**
 * Messages that a consumer group has failed to process in another system. The form of a retry
 * depends on the kind of its group, which may be undecided. So each waits in a row until the group
 * is subscribed. Bounded steps then turn the rows into lease batches, or into pending messages of
 * the retry topic. A retry whose message is deleted before that counts as missed.
 *
 * <p>Owned by the apply thread.
 */
public record ImportedRetries(
    Tables tables,
    Deadlines deadlines,
    RetryTopics retryTopics,
    HeldMessages held,
    Redeliveries redeliveries,
    MessageIds messageIds) {
  /** The pause before the next step when the retries do not fit. */
  private static final long PAUSE_MILLIS = 10_000;

  /** Repeats are recognized among the message ids, as in {@link Retries}. */
  private static final String CLIENT = "import";

  /** The number of retries that the group has not got yet. */
  public static long count(TableReads tables, Subscription at) {
    return ImportedRetryRows.count(tables, at);
  }

  /** See {@link ImportedRetryRows#countBefore}. */
  public static long countBefore(TableReads tables, Subscription at, long offset) {
    return ImportedRetryRows.countBefore(tables, at, offset);
  }

  public Outcome add(LogEntryInfo entry, Topic topic, ConsumerGroup group, ImportRetries command) {
    if (!topic.has(command.getQueue())) {
      return ConsumerGroups.queueNotFound(topic, command.getQueue());
    }
    var at = new Subscription(topic.id(), group.id(), command.getQueue());
    Optional<Outcome> refusal =
        check(at, command).or(() -> checkCapacity(at, command.getRetriesList()));
    if (refusal.isPresent()) {
      return refusal.get();
    }

    long before = count(tables, at);
    ImportedRetryRows.putCount(tables, at, before + countNew(at, command.getRetriesList()));
    for (Retry retry : command.getRetriesList()) {
      if (ImportedRetryRows.find(tables, at, retry.getOffset())
              .map(Retry::getFailedAttempts)
              .orElse(0)
          < retry.getFailedAttempts()) {
        put(entry, at, retry);
      }
    }
    KeptMessages.imported(tables, at);
    // A subscribed group with earlier rows has its deadline already.
    if (before == 0 && Subscriptions.exists(tables, group.id(), topic.id())) {
      deadlines.addDue(Deadlines.Kind.IMPORTED_RETRIES, at);
    }
    return Outcome.of(new Reply.Done());
  }

  private Optional<Outcome> check(Subscription at, ImportRetries command) {
    if (command.getRetriesCount() > Limits.IMPORTED_RETRIES_AT_ONCE
        || command.getRetriesList().stream().anyMatch(retry -> retry.getFailedAttempts() < 1)) {
      return invalid(
          "expected at most "
              + Limits.IMPORTED_RETRIES_AT_ONCE
              + " retries, each with a failed attempt");
    }
    if (!Subscriptions.hasPosition(tables, at.groupId(), at.topicId())) {
      return failedCheck(
          Rejection.NOT_IMPORTING,
          "consumer group %s has no offsets in topic %s: import them first"
              .formatted(command.getConsumerGroup(), command.getTopic()));
    }
    return command.getRetriesList().stream()
        .filter(retry -> !isRetained(at, retry))
        .findFirst()
        .map(retry ->
            Outcome.rejected(
                Rejection.OFFSET_OUT_OF_RANGE,
                "queue %s of topic %s has no message at offset %s"
                    .formatted(at.queue(), command.getTopic(), retry.getOffset())));
  }

  private Optional<Outcome> checkCapacity(Subscription at, List<Retry> retries) {
    return count(tables, at) + countNew(at, retries)
            <= Capacities.limit(tables, Capacity.PENDING_PER_TOPIC)
        ? Optional.empty()
        : Optional.of(
            Capacities.reached(
                tables,
                Capacity.PENDING_PER_TOPIC,
                "too many imported retries wait for their consumer group: start its consumers"));
  }

  /**
   * Gives the next retries of a queue to their group, or deletes them if it has given up the topic.
   *
   * @param ordinals numbers that no message id of the entry has
   * @param effects the resulting effects are added to it
   * @return the deadline of the next step, if there is more to do
   */
  public Optional<Deadline> step(
      LogEntryInfo entry, Deadline due, IntSupplier ordinals, List<Effect> effects) {
    Subscription at = due.subscription();
    // The sweep of a deleted topic takes the rows along.
    if (Topics.find(tables, at.topicId()).isEmpty()
        || Subscriptions.isImported(tables, at.groupId(), at.topicId())) {
      return Optional.empty();
    }
    List<Retry> next =
        ImportedRetryRows.between(tables, at, 0, Long.MAX_VALUE, Limits.IMPORTED_RETRIES_AT_ONCE);
    List<Retry> wanted =
        next.stream()
            .filter(retry -> isRetained(at, retry))
            .filter(retry -> messageIds.find(at.groupId(), CLIENT, id(at, retry)).isEmpty())
            .toList();
    Optional<ConsumerGroup> group = ConsumerGroups.find(tables, at.groupId());
    if (!wanted.isEmpty()
        && group.isPresent()
        && Subscriptions.exists(tables, at.groupId(), at.topicId())) {
      if (!fit(entry, group.get(), at, wanted.size())) {
        return Optional.of(due.at(entry.timeMillis() + PAUSE_MILLIS));
      }
      deliver(entry, group.get(), at, wanted, ordinals, effects);
    }
    long left = ImportedRetryRows.remove(tables, at, next, entry.timeMillis());
    return left > 0 ? Optional.of(due.at(entry.timeMillis())) : Optional.empty();
  }

  private boolean fit(LogEntryInfo entry, ConsumerGroup group, Subscription at, int retries) {
    if (messageIds.checkCapacity(entry, retries).isPresent()) {
      return false;
    }
    return group.kind() == ConsumptionKind.LEASE
        ? !Redeliveries.isFull(Subscriptions.cursor(tables, at).orElseThrow())
        : retryTopics
            .checkOpen(group.name())
            .or(() ->
                held.checkCapacity(Collections.nCopies(retries, Names.RETRIES + group.name())))
            .isEmpty();
  }

  private void deliver(
      LogEntryInfo entry,
      ConsumerGroup group,
      Subscription at,
      List<Retry> retries,
      IntSupplier ordinals,
      List<Effect> effects) {
    if (group.kind() == ConsumptionKind.LEASE) {
      effects.addAll(redeliveries.retry(entry, at, retries));
      KeptMessages.leased(tables, at, retries.getLast().getOffset());
    }
    for (Retry retry : retries) {
      int ordinal = ordinals.getAsInt();
      if (group.kind() == ConsumptionKind.OFFSET) {
        held.holdRetry(
            entry,
            ordinal,
            retryTopics.open(entry, group, effects),
            message(at, retry),
            Math.max(entry.timeMillis(), retry.getDueMillis()),
            effects);
      }
      messageIds.remember(
          entry,
          ordinal,
          at.groupId(),
          CLIENT,
          id(at, retry),
          new MessageIds.Place(at.queue(), retry.getOffset(), Optional.empty()));
    }
  }

  private StoredRun message(Subscription at, Retry retry) {
    var source = new Source(at.topicId(), at.queue(), retry.getOffset());
    return Queues.runAt(tables, at.topicId(), at.queue(), retry.getOffset())
        .orElseThrow()
        .part(retry.getOffset(), 1, source.withReconsumeTimes(retry.getFailedAttempts()));
  }

  private boolean isRetained(Subscription at, Retry retry) {
    return Queues.runAt(tables, at.topicId(), at.queue(), retry.getOffset()).isPresent();
  }

  /**
   * The end of a subscription drops its retries and raises the epoch, so they can be imported
   * again.
   */
  private String id(Subscription at, Retry retry) {
    long epoch = Subscriptions.epoch(tables, at.groupId(), at.topicId());
    return at.topicId()
        + "-"
        + at.queue()
        + "-"
        + retry.getOffset()
        + "-"
        + retry.getFailedAttempts()
        + "-"
        + epoch;
  }

  private long countNew(Subscription at, List<Retry> retries) {
    return retries.stream()
        .map(Retry::getOffset)
        .distinct()
        .filter(offset -> ImportedRetryRows.find(tables, at, offset).isEmpty())
        .count();
  }

  private void put(LogEntryInfo entry, Subscription at, Retry retry) {
    long dueMillis =
        Math.min(
            TimelineRow.read(tables).logMillisOfDue(retry.getDueMillis()),
            entry.timeMillis() + Limits.MAX_INVISIBLE_MILLIS);
    ImportedRetryRows.put(tables, at, retry, dueMillis);
  }
}
