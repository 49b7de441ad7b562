package io.keelmq.client.publish;

import io.keelmq.client.Receipt;
import io.keelmq.common.TimerProperties;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;

/**
 * A message without a receipt: its record as it will be stored, and the caller's future. Created by
 * the caller's thread, then owned by the loop.
 */
final class BufferedMessage {

  /** Its batch chooses the queue. */
  static final int NO_QUEUE = -1;

  final String topic;

  /** For a message whose queue is known. */
  static final int[] NO_CHOICE = {};

  private static final LongAdder UNCOUNTED = new LongAdder();

  /** {@link #NO_QUEUE} until it is chosen. Another queue is chosen only if this one closes. */
  int queue = NO_QUEUE;

  /** The queues from which its batch can choose one. The array is not changed. */
  int[] queues = NO_CHOICE;

  /** True if the application has chosen the queue, so that no other is right. */
  final boolean hasOwnQueue;

  final String messageId;

  /** The serialized message after its length. */
  final byte[] record;

  final long deadlineNanos;

  /** When the message is appended to its queue. */
  final Placing placing;

  final CompletableFuture<Receipt> result = new CompletableFuture<>();

  private LongAdder unsettledBytes = UNCOUNTED;

  /** Set by the loop when the result is completed. */
  boolean settled;

  /**
   * @param deliverAtMillis 0: at once
   * @param half true: when its transaction is committed
   * @param firstCheckMillis 0: the broker's default
   */
  record Placing(long deliverAtMillis, boolean half, long firstCheckMillis, TimerProperties timer) {
    static final Placing AT_ONCE = new Placing(0, false, 0, TimerProperties.NONE);
  }

  /**
   * @param queue the choice of the application, or {@link #NO_QUEUE}
   */
  BufferedMessage(
      String topic,
      int queue,
      String messageId,
      byte[] record,
      long deadlineNanos,
      Placing placing) {
    this.topic = topic;
    this.queue = queue;
    this.hasOwnQueue = queue != NO_QUEUE;
    this.messageId = messageId;
    this.record = record;
    this.deadlineNanos = deadlineNanos;
    this.placing = placing;
  }

  /** Sets the queue, or the queues from which the message's batch chooses. */
  void aim(int queue, int[] queues) {
    this.queue = queue;
    this.queues = queues;
  }

  /** Whether it is a delayed or half message, or has timer properties. */
  boolean isPending() {
    return placing.half() || placing.deliverAtMillis() != 0 || !placing.timer().isNone();
  }

  /** Whether it goes to the first broker group, which takes it even if its queue closes. */
  boolean hasTimerKey() {
    return placing.timer().hasKey();
  }

  boolean isFor(Batch.TopicQueue wanted) {
    return queue == wanted.queue() && !hasTimerKey() && topic.equals(wanted.topic());
  }

  /** Whether the message is for the queue, or its batch can choose it. */
  boolean canBeFor(Batch.TopicQueue wanted) {
    return isFor(wanted)
        || (queue == NO_QUEUE
            && topic.equals(wanted.topic())
            && Arrays.stream(queues).anyMatch(choice -> choice == wanted.queue()));
  }

  /** Counts the bytes of the message here until it is settled or counted elsewhere. */
  void countIn(LongAdder bytes) {
    stopCounting();
    unsettledBytes = bytes;
    bytes.add(record.length);
  }

  void stopCounting() {
    if (unsettledBytes != UNCOUNTED) {
      unsettledBytes.add(-record.length);
      unsettledBytes = UNCOUNTED;
    }
  }

  /** Called on the loop when the result is completed. */
  void settle() {
    settled = true;
    unsettledBytes.add(-record.length);
  }
}
