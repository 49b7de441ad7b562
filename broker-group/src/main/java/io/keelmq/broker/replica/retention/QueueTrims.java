package io.keelmq.broker.replica.retention;

import io.keelmq.broker.sizes.QueueSizes;
import io.keelmq.broker.state.machine.BodyAddresses;
import io.keelmq.broker.state.machine.ChangedRows;
import io.keelmq.broker.state.machine.ChangedRows.Subject;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Timeline;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.ArchiveRows;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.v1.log.Trim;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongPredicate;

/**
 * Finds the messages by which queues exceed their limits, in steps of bounded work. Each step
 * continues where the last one ended. The result is checked again when it is applied.
 *
 * <p>Owned by the retention thread.
 */
final class QueueTrims {

  private static final int ROWS_PER_STEP = 131_072;

  /** Looking up the size of a queue counts as this many rows. */
  private static final int ROWS_PER_LOOKUP = 16;

  private record Queue(long topicId, int number) {}

  private final RowLedger ledger;
  private final StateView state;
  private final OldRows old;
  private final ArchiveRows archive;

  /** The size limit of each topic that has one, as of {@link #position}. */
  private final Map<Long, Long> limits = new HashMap<>();

  private long position = ChangedRows.NOTHING_READ;

  /** The topics that may exceed their limits, in turn. */
  private final Set<Long> topics = new LinkedHashSet<>();

  /** The unchecked queues of the topic whose turn it is. */
  private final ArrayDeque<Queue> queues = new ArrayDeque<>();

  private int rowsLeft;

  QueueTrims(RowLedger ledger, TableReads rows, ChangedRows changes) {
    this.ledger = ledger;
    this.state = new StateView(rows, changes);
    this.old = new OldRows(ledger, rows);
    this.archive = new ArchiveRows(rows);
  }

  /** Starts over, because results may not have been applied. */
  void forget() {
    limits.clear();
    position = ChangedRows.NOTHING_READ;
    topics.clear();
    queues.clear();
    old.forget();
  }

  /** Notes the topics whose messages or size limits have changed, for {@link #bySize}. */
  void noteChanges() {
    ChangedRows changes = state.changes();
    long next = changes.position();
    changes
        .topicsAfter(position)
        .map(names -> names.stream().flatMap(name -> state.topic(name).stream()))
        .orElseGet(() -> state.topics().stream())
        .forEach(this::noteLimit);
    changes
        .subjectsAfter(position)
        .map(all -> all.stream().filter(each -> each.groupId() == 0).map(Subject::topicId))
        .orElseGet(() -> limits.keySet().stream())
        .filter(limits::containsKey)
        .forEach(topics::add);
    position = next;
  }

  private void noteLimit(Topic topic) {
    if (topic.retentionBytes() > 0) {
      limits.put(topic.id(), topic.retentionBytes());
      topics.add(topic.id());
    } else {
      limits.remove(topic.id());
    }
  }

  boolean hasUncheckedSizes() {
    return !queues.isEmpty() || !topics.isEmpty();
  }

  /** The next queues that exceed their topic's size limit, with the messages to delete. */
  List<Trim> bySize() {
    var trims = new ArrayList<Trim>();
    rowsLeft = ROWS_PER_STEP;
    while (hasUncheckedSizes() && rowsLeft > 0 && trims.size() < Limits.MAX_TRIMS) {
      rowsLeft -= ROWS_PER_LOOKUP;
      if (queues.isEmpty()) {
        long topicId = topics.iterator().next();
        topics.remove(topicId);
        state
            .topic(topicId)
            .map(Topic::ownQueues)
            .ifPresentOrElse(
                numbers -> numbers.forEach(number -> queues.add(new Queue(topicId, number))),
                () -> limits.remove(topicId));
      } else {
        excessOf(queues.remove()).ifPresent(trims::add);
      }
    }
    return trims;
  }

  private Optional<Trim> excessOf(Queue queue) {
    long limit = limits.getOrDefault(queue.topicId(), Long.MAX_VALUE);
    // Before the size, so that a deletion in between cannot make the trim too large.
    var bounds = state.bounds(queue.topicId(), queue.number());
    long bytes = ledger.queue(queue.topicId(), queue.number()).orElse(Tally.EMPTY).bytes();
    long to =
        QueueSizes.endOfOldest(
            state, queue.topicId(), queue.number(), bounds, bytes - limit, () -> --rowsLeft <= 0);
    if (to > bounds.firstOffset()) {
      to = Math.min(to, state.firstKept(queue.topicId(), queue.number()));
    }
    if (to == bounds.firstOffset()) {
      return Optional.empty();
    }
    if (rowsLeft <= 0) {
      topics.add(queue.topicId());
    }
    return Optional.of(
        Trim.newBuilder()
            .setTopicId(queue.topicId())
            .setQueue(queue.number())
            .setToOffset(to)
            .setRetentionBytes(limit)
            .build());
  }

  /**
   * The next messages to delete so that none that is old enough remains in the segments up to a log
   * index.
   *
   * @param keepMillis younger messages stay
   */
  List<Trim> byDisk(long lastIndex, long keepMillis) {
    long nowMillis = state.applied().timeMillis();
    Timeline timeline = state.timeline();
    LongPredicate oldEnough =
        storedMillis -> timeline.isExpired(storedMillis, keepMillis, nowMillis);
    Map<Queue, Long> ends = new LinkedHashMap<>();
    old.searchUpTo(lastIndex);
    rowsLeft = ROWS_PER_STEP;
    while (old.isSearching() && rowsLeft > 0 && ends.size() < Limits.MAX_TRIMS) {
      rowsLeft -= old.step((table, row) -> table == Table.RUNS && addIfOld(row, oldEnough, ends));
    }
    // The rows of a topic that is being deleted are deleted anyway.
    ends.keySet().removeIf(queue -> state.topic(queue.topicId()).isEmpty());
    long archiveEnd = archive.head().endIndex();
    if (archiveEnd > 0) {
      // A trim deletes all earlier messages too, and the archived ones take no disk space.
      rowsLeft = ROWS_PER_STEP;
      ends.replaceAll((queue, end) -> endOfLocalRuns(queue, end, archiveEnd));
      ends.values().removeIf(end -> end == 0);
    }
    var trims = new ArrayList<Trim>();
    ends.forEach((queue, end) ->
        trims.add(
            Trim.newBuilder()
                .setTopicId(queue.topicId())
                .setQueue(queue.number())
                .setToOffset(end)
                .setKeepMillis(keepMillis)
                .build()));
    return trims;
  }

  /**
   * The end of a queue's oldest runs, up to {@code toOffset} and the first archived one; 0 if there
   * are none. After a relocation, and among dead letters, an archived run can follow local ones.
   */
  private long endOfLocalRuns(Queue queue, long toOffset, long archiveEnd) {
    long[] end = {0};
    QueueSizes.walk(
        state,
        queue.topicId(),
        queue.number(),
        state.bounds(queue.topicId(), queue.number()),
        run -> {
          boolean isArchived = run.logIndex() >= 0 && run.logIndex() < archiveEnd;
          if (isArchived || run.firstOffset() >= toOffset) {
            return false;
          }
          end[0] = run.endOffset();
          return --rowsLeft > 0;
        });
    return end[0];
  }

  /** Returns false if the run is too young. Then the later runs of its queue are too. */
  private static boolean addIfOld(
      TableReads.Row row, LongPredicate oldEnough, Map<Queue, Long> ends) {
    var found = BodyAddresses.run(row.key(), row.value());
    if (!oldEnough.test(found.run().timeMillis())) {
      return false;
    }
    ends.merge(
        new Queue(found.key().getTopicId(), found.key().getQueue()),
        found.run().endOffset(),
        Math::max);
    return true;
  }
}
