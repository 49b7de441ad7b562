package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.StateRecords.Failure;
import io.keelmq.broker.state.model.WantedBy;
import io.keelmq.broker.state.rows.LeaseBatch;
import io.keelmq.v1.log.Waits;
import java.util.List;

/**
 * The unclaimed messages of a FIFO group, when a planner has compared them with a new filter. A
 * message that a filter wants takes its place in its message group. If a later message of that
 * group has been delivered, it becomes a dead letter instead.
 *
 * <p>Owned by the apply thread, for one command.
 */
record LateClaims(QueueLeases queue, int judgedUpTo) {

  private static final Failure OVERTAKEN = new Failure(DeadLetterReason.OVERTAKEN, 0, "");

  /**
   * Takes the compared messages out of an unclaimed batch. Returns the others.
   *
   * @param retained the messages of the batch that still exist
   * @param compared by message group if a filter wants them
   */
  OffsetSet take(LeaseBatch batch, OffsetSet retained, List<Waits> compared) {
    OffsetSet left = retained;
    OffsetSet overtaken = OffsetSet.EMPTY;
    for (Waits waits : compared) {
      var wanted = new WantedBy(judgedUpTo, waits.getFiltersList());
      long hash = waits.getMessageGroupHash();
      OffsetSet taken = OffsetSet.of(waits.getOffsets()).and(left);
      if (wanted.isUnclaimed()) {
        queue.waitingMessages().addUnclaimed(wanted, taken, batch.deadlineMillis());
        left = left.minus(taken);
      } else if (hash != 0) {
        OffsetSet late = taken.between(0, firstInOrder(hash));
        OffsetSet inOrder = taken.minus(late);
        // The filters are those of the first message. Without it, any consumer has to examine the
        // rest.
        boolean isKnown = inOrder.size() == OffsetSet.sizeOf(waits.getOffsets());
        queue
            .messageGroups()
            .admit(hash, inOrder, isKnown ? wanted : new WantedBy(0, waits.getFiltersList()));
        overtaken = overtaken.plus(late);
        left = left.minus(taken);
      }
    }
    if (!overtaken.isEmpty()) {
      queue.deadLetter(overtaken, OVERTAKEN);
    }
    return left;
  }

  /**
   * The lowest offset of a message group that can be delivered in order. In a queue that has moved,
   * there is none: another broker group may have delivered later messages.
   */
  private long firstInOrder(long hash) {
    return queue.topic().takes(queue.at().queue())
        ? queue.deliveredOffsets().highest(hash) + 1
        : Long.MAX_VALUE;
  }
}
