package io.keelmq.broker.operate.remoting;

import io.keelmq.v1.QueueProgress;

/**
 * A consumer group's progress in a queue as two offsets, whose difference tools show as the lag.
 *
 * <p>A group of kind lease may have consumed messages after one that is still open. Tools copy the
 * consumer's offset to other groups, so it never passes an open message. The broker's offset is
 * then below the end of the queue, and the difference is still the lag.
 */
record QueuePosition(long consumerOffset, long brokerOffset) {

  static QueuePosition of(QueueProgress queue) {
    long lag = lagOf(queue);
    long withoutGaps = Math.max(0, queue.getEndOffset() - lag);
    boolean hasGaps = lag > 0 && queue.getCursorOffset() > queue.getCommittedOffset();
    long next =
        hasGaps
            ? Math.min(withoutGaps, queue.getCommittedOffset() + queue.getExpired())
            : withoutGaps;
    return new QueuePosition(next, next + lag);
  }

  /** Without waiting retries, as in RocketMQ: the offset of the consumer is past them. */
  static long lagOf(QueueProgress queue) {
    return queue.getLag() - queue.getRetrying();
  }
}
