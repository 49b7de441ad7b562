package io.keelmq.broker.operate.remoting;

import io.keelmq.v1.QueueProgress;

/**
 * A consumer group's progress in a queue as an offset and a lag. Tools get their sum as the
 * broker's offset.
 *
 * <p>A group of kind lease may have consumed messages after one that is still open, and a queue may
 * have holes after it. Tools copy the consumer's offset to other groups, so it never passes an open
 * message. The broker's offset is then below the end of the queue, and the difference is still the
 * lag.
 */
final class QueuePosition {
  private QueuePosition() {}

  static long consumerOffsetOf(QueueProgress queue) {
    long lag = lagOf(queue);
    long byLag = Math.max(0, queue.getEndOffset() - lag);
    return lag > 0 ? Math.min(byLag, queue.getCommittedOffset() + queue.getExpired()) : byLag;
  }

  /** Without waiting retries, as in RocketMQ: the offset of the consumer is past them. */
  static long lagOf(QueueProgress queue) {
    return queue.getLag() - queue.getRetrying();
  }
}
