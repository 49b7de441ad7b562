package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.rows.Counters;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.table.Tables;

/**
 * Lets the queues of a restored cluster continue after a gap.
 *
 * <p>The cluster of the backup went on, and its consumers have offsets that the backup does not
 * have. Suppose that a queue ends at 100 in the backup, and a consumer is at 140. If new messages
 * got the offsets from 100 on, it would skip 40 of them. With a gap, its offset is in the gap, and
 * its next message is the first new one.
 *
 * <p>The gap grows faster than any queue can. So it exceeds what the old cluster has used, and a
 * later restore of the same backup continues beyond what an earlier one has used. If a clock is
 * behind, the least gap still covers the old cluster: it is over a week at 100,000 messages a
 * second. If a clock is ahead, the bound on the sum keeps all offsets below 2^53, which JavaScript
 * can represent.
 *
 * <p>A gap does not help with a message that a Remoting consumer has failed since the backup. It
 * has read on, and its retry was stored only in the old cluster. So each queue with a commit awaits
 * a pull as after a reset, and the broker leads the consumer that brings another offset to that
 * commit.
 *
 * <p>Stateless.
 */
public final class RestoreGaps {

  /** Four million messages a second in one queue. */
  private static final long OFFSETS_PER_MILLI = 4_096;

  /** The gaps of all restores in a row stay below this. Each takes at most half of what is left. */
  private static final long MAX_SUM = 1L << 52;

  /**
   * Remoting clients name a message by the low 36 bits of its offset. No gap is closer than {@link
   * #MARGIN} to a multiple of this, so the messages on its two sides differ in those bits.
   */
  private static final long PERIOD = 1L << 36;

  private static final long MARGIN = 1L << 33;

  private static final int QUEUES_PER_COMMIT = 10_000;

  private RestoreGaps() {}

  /**
   * @param elapsedMillis from the last entry of the backup until now, by the clocks
   * @param commit writes the changed rows, so that many queues need little memory
   */
  public static void leave(Tables tables, long elapsedMillis, Runnable commit) {
    var counters = new Counters(tables);
    long size = size(elapsedMillis, counters.get(Counters.GAP_OFFSETS));
    counters.add(Counters.GAP_OFFSETS, size);
    int queues = 0;
    for (Topic topic : Topics.all(tables)) {
      for (int queue : topic.ownQueues()) {
        // A sealed queue gets no more messages, and its end is the start of its successor.
        if (!topic.isSealed(queue)) {
          new Holes(tables, topic.id(), queue).appendGap(size);
          if (++queues % QUEUES_PER_COMMIT == 0) {
            commit.run();
          }
        }
      }
    }
    awaitPulls(tables, commit);
  }

  private static void awaitPulls(Tables tables, Runnable commit) {
    var starts = new QueueStarts(tables);
    byte[] prefix = Keys.committedOfTopic(0);
    byte[] end = Keys.committedOfTopic(Long.MAX_VALUE);
    for (var rows = tables.range(Table.CATALOG, prefix, end, QUEUES_PER_COMMIT);
        !rows.isEmpty();
        rows =
            tables.range(Table.CATALOG, Keys.after(rows.getLast().key()), end, QUEUES_PER_COMMIT)) {
      for (TableReads.Row row : rows) {
        var key = new RowReader(row.key()).skip(1);
        var at = new Subscription(key.int64(), key.int64(), key.int32());
        // The rows of deleted topics and groups are removed over time.
        if (Topics.find(tables, at.topicId()).isPresent()
            && ConsumerGroups.find(tables, at.groupId())
                .filter(group -> group.kind() == ConsumptionKind.OFFSET)
                .isPresent()) {
          starts.reset(at);
        }
      }
      commit.run();
    }
  }

  /**
   * @param earlierGaps the sum of the gaps of earlier restores
   */
  static long size(long elapsedMillis, long earlierGaps) {
    long grown = Math.clamp(elapsedMillis, 0, MAX_SUM / OFFSETS_PER_MILLI) * OFFSETS_PER_MILLI;
    long allowed = PERIOD - 2 * MARGIN;
    long periods = Math.min(grown / allowed, Math.max(0, MAX_SUM - earlierGaps) / 2 / PERIOD);
    return (1 + periods) * PERIOD + MARGIN + grown % allowed;
  }
}
