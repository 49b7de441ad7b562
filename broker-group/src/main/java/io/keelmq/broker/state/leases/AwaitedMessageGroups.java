package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.AwaitMessageGroups;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * The message groups of a queue that wait for their messages in the queues that it replaced. Each
 * is locked as if a batch had it, so its messages are blocked and other message groups continue.
 * One row lists them. The earlier queues are closed, so the list only shrinks until the next reset.
 *
 * <p>Owned by the apply thread.
 */
public final class AwaitedMessageGroups {

  /** Stands for the batch that locks such a message group. No entry has log index 0. */
  static final LeaseId HOLDER = new LeaseId(0, 0);

  private final Tables tables;
  private final Leases leases;

  public AwaitedMessageGroups(Tables tables, Leases leases) {
    this.tables = tables;
    this.leases = leases;
  }

  /** See {@code StateView#awaitedMessageGroups}. */
  public static Optional<List<Long>> find(TableReads tables, Subscription at, int generation) {
    Optional<byte[]> row = tables.get(Table.LEASES, LeaseKeys.awaited(at, generation));
    if (row.isEmpty()) {
      return Rows.int64(tables.get(Table.LEASES, LeaseKeys.earlierConsumed(at)), -1) == generation
          ? Optional.of(List.of())
          : Optional.empty();
    }
    var hashes = new ArrayList<Long>();
    for (var in = new RowReader(row.get()); in.hasMore(); ) {
      hashes.add(in.int64());
    }
    return Optional.of(hashes);
  }

  public Outcome apply(LogEntryInfo entry, AwaitMessageGroups command) {
    if (command.getMessageGroupHashesCount() > Limits.MAX_AWAITED_MESSAGE_GROUPS
        || command.getMessageGroupHashesList().contains(0L)) {
      return Outcome.rejected(
          Rejection.INVALID,
          command.getMessageGroupHashesCount()
              + " message groups: expected at most "
              + Limits.MAX_AWAITED_MESSAGE_GROUPS
              + ", none with hash 0");
    }
    LeaseStep step = leases.begin(entry);
    step.open(
            new Subscription(
                command.getTopicId(), command.getConsumerGroupId(), command.getQueue()))
        .filter(queue -> queue.isFifo() && queue.topic().has(command.getQueue()))
        .filter(queue -> queue.generation() == command.getGeneration())
        .ifPresent(queue -> await(queue, new TreeSet<>(command.getMessageGroupHashesList())));
    return new Outcome(new Reply.Done(), step.end());
  }

  private void await(QueueLeases queue, SortedSet<Long> open) {
    Optional<List<Long>> before = find(tables, queue.at(), queue.generation());
    List<Long> awaited =
        before.isEmpty() ? lock(queue, open) : unlockOthers(queue, before.get(), open);
    if (before.filter(awaited::equals).isPresent()) {
      return;
    }
    byte[] key = LeaseKeys.awaited(queue.at(), queue.generation());
    if (awaited.isEmpty()) {
      tables.put(
          Table.LEASES, LeaseKeys.earlierConsumed(queue.at()), Rows.int64(queue.generation()));
      tables.delete(Table.LEASES, key);
    } else {
      var row = new RowWriter(Long.BYTES * awaited.size());
      awaited.forEach(row::int64);
      tables.put(Table.LEASES, key, row.done());
    }
  }

  private static List<Long> lock(QueueLeases queue, SortedSet<Long> open) {
    // A batch has a message group only if it was delivered before an earlier queue alone was reset.
    List<Long> locked = open.stream().filter(hash -> !queue.messageGroups().isHeld(hash)).toList();
    locked.forEach(hash -> queue.messageGroups().hold(hash, HOLDER));
    return locked;
  }

  private static List<Long> unlockOthers(QueueLeases queue, List<Long> locked, Set<Long> open) {
    var left = new ArrayList<Long>();
    int freed = 0;
    for (long hash : locked) {
      if (open.contains(hash) || freed == Limits.AWAITED_FREED_PER_STEP) {
        left.add(hash);
      } else {
        queue.messageGroups().free(hash);
        freed++;
      }
    }
    return left;
  }
}
