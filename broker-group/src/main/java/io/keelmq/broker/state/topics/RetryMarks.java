package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.rows.Rows.QueueRow;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;
import io.keelmq.v1.log.MarkRetries;
import io.keelmq.v1.log.SetOffsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What the committed offset of a retry queue cannot express. A <i>closed</i> retry is consumed or
 * dropped, and no pull gets it. A <i>reserved</i> one was passed by a member that does not
 * subscribe to its topic, and no commit passes it until it is closed.
 *
 * <p>Owned by the apply thread.
 */
public record RetryMarks(Tables tables, Queues queues, ConsumerGroups groups) {

  /** The time that Java's consumers give a listener. */
  private static final long RESERVED_MILLIS = 15 * 60_000;

  /** Consumed retries are deleted within seconds, so few marks are before the committed offset. */
  private static final int MAX_COUNTED = 10_000;

  private static final int MAX_MOVED = 64;
  private static final char CLOSED = 'X';
  private static final char RESERVED = 'V';

  public static boolean isClosed(TableReads tables, long partId, long offset) {
    return tables.get(Table.CATALOG, key(partId, CLOSED, offset)).isPresent();
  }

  public static boolean isReserved(TableReads tables, long partId, long offset) {
    return tables.get(Table.CATALOG, key(partId, RESERVED, offset)).isPresent();
  }

  /** The closed retries from an offset on; 0 if too many precede it to count them. */
  public static long closedFrom(TableReads tables, long partId, long offset) {
    long all = Rows.int64(tables.get(Table.CATALOG, countKey(partId)), 0);
    QueueRow bounds = Queues.find(tables, partId, RetryTopics.ownQueue(tables));
    if (all == 0 || offset >= bounds.endOffset()) {
      return 0;
    }
    int before = marks(tables, partId, CLOSED, bounds.firstOffset(), offset, MAX_COUNTED).size();
    return before == MAX_COUNTED ? 0 : Math.max(0, all - before);
  }

  public Outcome mark(LogEntryInfo entry, MarkRetries command) {
    if (command.getOffsetsCount() > Limits.MAX_MARKED_RETRIES) {
      return Outcome.rejected(
          Rejection.INVALID,
          command.getOffsetsCount() + " retries: expected at most " + Limits.MAX_MARKED_RETRIES);
    }
    for (Topic part : RetryTopics.part(tables, command.getConsumerGroup()).stream().toList()) {
      for (long offset : command.getOffsetsList()) {
        if (command.getConsumed()) {
          close(tables, part.id(), offset);
        } else if (isOpen(tables, part.id(), offset) && !isReserved(tables, part.id(), offset)) {
          tables.put(
              Table.CATALOG, key(part.id(), RESERVED, offset), Rows.int64(entry.timeMillis()));
        }
      }
    }
    return Outcome.of(new Reply.Done());
  }

  public static void close(Tables tables, long partId, long offset) {
    if (isOpen(tables, partId, offset)) {
      RetryIndex.remove(tables, key(partId, RESERVED, offset));
      tables.put(Table.CATALOG, key(partId, CLOSED, offset), new byte[0]);
      RetryIndex.count(tables, countKey(partId), 1);
    }
  }

  /**
   * Stores the commits of any topic. In a retry queue, the offset stops at a reserved retry. One
   * that is reserved for long moves to the end, where members that have passed it see it again.
   */
  public Outcome commit(LogEntryInfo entry, SetOffsets command) {
    String group = command.getConsumerGroup();
    Optional<Topic> found =
        command.getTopic().equals(Names.RETRIES + group)
            ? RetryTopics.part(tables, group)
            : Optional.empty();
    if (found.isEmpty()) {
      return groups.set(entry, command);
    }
    Topic part = found.get();
    int queue = RetryTopics.ownQueue(tables);
    long before = RetryTopics.consumed(tables, part);
    Outcome outcome = groups.set(entry, command);
    var effects = new ArrayList<>(outcome.effects());
    int moved = 0;
    for (var row :
        marks(
            tables,
            part.id(),
            RESERVED,
            before,
            RetryTopics.consumed(tables, part),
            MAX_MOVED + 1)) {
      long offset = new RowReader(row.key()).skip(row.key().length - Long.BYTES).int64();
      if (moved++ == MAX_MOVED
          || entry.timeMillis() - new RowReader(row.value()).int64() < RESERVED_MILLIS) {
        groups.putOffset(
            part, ConsumerGroups.find(tables, group).orElseThrow().id(), queue, offset);
        break;
      }
      close(tables, part.id(), offset);
      queues.appendStored(
          entry,
          part,
          queue,
          List.of(Queues.runAt(tables, part.id(), queue, offset).orElseThrow()),
          effects);
    }
    return new Outcome(outcome.reply(), effects);
  }

  static void trimmed(Tables tables, long topicId, long offset) {
    RetryIndex.remove(tables, key(topicId, RESERVED, offset));
    if (RetryIndex.remove(tables, key(topicId, CLOSED, offset))) {
      RetryIndex.count(tables, countKey(topicId), -1);
    }
  }

  /** A client's own copy has no source, may share its run with others, and gets no mark. */
  static boolean isOpen(TableReads tables, long partId, long offset) {
    return offset >= 0
        && Queues.runAt(tables, partId, RetryTopics.ownQueue(tables), offset)
            .flatMap(StoredRun::source)
            .isPresent()
        && !isClosed(tables, partId, offset);
  }

  private static List<TableReads.Row> marks(
      TableReads tables, long partId, char kind, long fromOffset, long toOffset, int limit) {
    return fromOffset >= toOffset
        ? List.of()
        : tables.range(
            Table.CATALOG, key(partId, kind, fromOffset), key(partId, kind, toOffset), limit);
  }

  private static byte[] key(long partId, char kind, long offset) {
    return Keys.ofRetries(partId, kind).int64(offset).done();
  }

  private static byte[] countKey(long partId) {
    return Keys.ofRetries(partId, 'C').done();
  }
}
