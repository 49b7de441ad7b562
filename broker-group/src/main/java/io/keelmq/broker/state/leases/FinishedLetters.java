package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.QueueHoles;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.LeaseRows;
import io.keelmq.broker.state.rows.Rows.QueueRow;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.HoleIndex;
import io.keelmq.broker.state.topics.Queues;
import io.keelmq.broker.state.topics.Topics;
import io.keelmq.broker.state.topics.Trims;
import io.keelmq.v1.log.Candidates;
import io.keelmq.v1.log.FinishDeadLetters;
import io.keelmq.v1.log.Trim;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Dead letters that are discarded or delivered again. Such a letter is deleted only when all
 * earlier ones are. Until then, one row of the queue lists it.
 *
 * <p>Owned by the apply thread.
 */
public final class FinishedLetters {

  private final Tables tables;
  private final Trims trims;
  private final Redeliveries redeliveries;

  public FinishedLetters(Tables tables, Trims trims, Redeliveries redeliveries) {
    this.tables = tables;
    this.trims = trims;
    this.redeliveries = redeliveries;
  }

  /** Retention does not change the row, so it may list letters that are deleted. */
  public static OffsetSet find(TableReads tables, Topic topic, int queue) {
    if (!topic.name().startsWith(Names.DEAD_LETTERS)) {
      return OffsetSet.EMPTY;
    }
    OffsetSet listed =
        tables
            .get(Table.CATALOG, Keys.finishedLetters(topic.id(), queue))
            .map(row -> LeaseRows.offsets(new RowReader(row)))
            .orElse(OffsetSet.EMPTY)
            .between(Queues.find(tables, topic.id(), queue).firstOffset(), Long.MAX_VALUE);
    return listed.minus(HoleIndex.of(tables, topic.id(), queue).among(listed));
  }

  public Outcome apply(LogEntryInfo entry, FinishDeadLetters command) {
    String name = Names.DEAD_LETTERS + command.getConsumerGroup();
    Optional<Topic> found = Topics.find(tables, name);
    if (found.isEmpty()) {
      return Topics.notFound(name);
    }
    Topic topic = found.get();
    int queue = command.getQueue();
    if (!topic.has(queue)) {
      return ConsumerGroups.queueNotFound(topic, queue);
    }
    long named =
        command.getLettersList().stream()
            .mapToLong(some -> OffsetSet.sizeOf(some.getOffsets()))
            .sum();
    if (Math.max(named, command.getLettersCount()) > Limits.MAX_FINISHED_AT_ONCE) {
      return Outcome.rejected(
          Rejection.INVALID,
          named + " dead letters: expected at most " + Limits.MAX_FINISHED_AT_ONCE);
    }

    QueueRow bounds = Queues.find(tables, topic.id(), queue);
    OffsetSet before = find(tables, topic, queue);
    OffsetSet open = OffsetSet.EMPTY;
    Map<Long, Long> hashes = new HashMap<>();
    for (Candidates some : command.getLettersList()) {
      OffsetSet offsets = OffsetSet.of(some.getOffsets());
      open = open.plus(offsets.between(bounds.firstOffset(), bounds.endOffset()).minus(before));
      offsets.forEach(offset -> hashes.put(offset, some.getMessageGroupHash()));
    }
    QueueHoles holes = HoleIndex.of(tables, topic.id(), queue);
    open = open.minus(holes.among(open));
    // The oldest letters can always be finished, which frees the ranges behind them.
    if (!open.isEmpty() && open.first() > holes.skip(bounds.firstOffset()) && !fits(before, open)) {
      return Outcome.rejected(
          Rejection.INVALID,
          "too many finished dead letters lie between open ones: finish the oldest ones first");
    }

    var effects = new ArrayList<Effect>();
    if (command.getRedeliver()) {
      Optional<ConsumerGroup> group = ConsumerGroups.findNamed(tables, command.getConsumerGroup());
      if (group.isEmpty()) {
        return ConsumerGroups.notFound(command.getConsumerGroup());
      }
      var letters = new ArrayList<Redeliveries.Letter>();
      open.forEach(offset ->
          letters.add(
              new Redeliveries.Letter(
                  offset,
                  Queues.runAt(tables, topic.id(), queue, offset).orElseThrow(),
                  hashes.get(offset))));
      Optional<Outcome> refusal = redeliveries.check(group.get(), letters);
      if (refusal.isPresent()) {
        return refusal.get();
      }
      open = redeliveries.deliver(entry, group.get(), letters, effects);
    }
    store(entry, topic, queue, before.plus(open));
    return new Outcome(new Reply.Done(), effects);
  }

  private static boolean fits(OffsetSet before, OffsetSet more) {
    return before.ranges() < Limits.MAX_FINISHED_RANGES
        && before.size() < Integer.MAX_VALUE / 2 - more.size();
  }

  /** Deletes finished letters at the start of the queue, and lists the others. */
  private void store(LogEntryInfo entry, Topic topic, int queue, OffsetSet finished) {
    QueueHoles holes = HoleIndex.of(tables, topic.id(), queue);
    long toOffset = holes.skip(Queues.find(tables, topic.id(), queue).firstOffset());
    int range = 0;
    while (range < finished.ranges() && finished.rangeFirst(range) == toOffset) {
      toOffset = holes.skip(finished.rangeEnd(range++));
    }
    if (range > 0) {
      trims.trim(
          entry,
          Trim.newBuilder()
              .setTopicId(topic.id())
              .setQueue(queue)
              .setToOffset(toOffset)
              .setPurge(true)
              .build(),
          Limits.SWEEP_ROWS);
    }
    OffsetSet retained =
        finished.between(Queues.find(tables, topic.id(), queue).firstOffset(), Long.MAX_VALUE);
    byte[] key = Keys.finishedLetters(topic.id(), queue);
    if (!retained.isEmpty()) {
      tables.put(
          Table.CATALOG,
          key,
          LeaseRows.offsets(new RowWriter(4 * retained.ranges()), retained).done());
    } else if (tables.get(Table.CATALOG, key).isPresent()) {
      tables.delete(Table.CATALOG, key);
    }
  }
}
