package io.keelmq.broker.state.model;

/**
 * From the level of {@link Feature#QUEUE_ORDER} on, a FIFO group treats all messages of a queue
 * that have no message group as one message group. A Remoting producer sends such messages: it
 * keeps their order only by choosing the same queue. Stateless.
 */
public final class QueueOrder {

  /**
   * The hash of that message group. It is stored, so it never changes. A message group with the
   * same hash only waits for those messages.
   */
  public static final long HASH = Long.MAX_VALUE;

  private QueueOrder() {}

  /**
   * The hash by which a FIFO group locks a message.
   *
   * @param messageGroupHash 0 for a message without a message group
   */
  public static long lockOf(long messageGroupHash) {
    return messageGroupHash == 0 ? HASH : messageGroupHash;
  }
}
