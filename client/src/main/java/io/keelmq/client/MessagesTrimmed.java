package io.keelmq.client;

import io.keelmq.v1.Code;

/**
 * Retention removed messages that a reader had not read: offsets {@link #fromOffset} (inclusive) to
 * {@link #toOffset} (exclusive) of the queue. {@link Reader#poll} throws it once, between the
 * messages before and after the range; the next poll continues at {@link #toOffset}. Poll again if
 * the loss is acceptable.
 *
 * <p>The messages of expired lite topics are reported likewise if they were the oldest of their
 * queue. Those between other messages are skipped without a report.
 *
 * <p>Archived messages that an operator has given up are reported too. The gap in the offsets after
 * a restore is not.
 *
 * <p>It also reports the queues of a broker group that was removed before the reader had read to
 * their end, or while the reader was disconnected. The range then has the offsets that the reader
 * knew of, and may be empty.
 */
public final class MessagesTrimmed extends KeelException {

  private static final long serialVersionUID = 1L;

  private final String topic;
  private final int queue;
  private final long fromOffset;
  private final long toOffset;

  public MessagesTrimmed(String topic, int queue, long fromOffset, long toOffset) {
    this(
        topic,
        queue,
        fromOffset,
        toOffset,
        "topic %s queue %d: offsets %d to %d were removed by retention or expiry before they were read; reading continues at %d"
            .formatted(topic, queue, fromOffset, toOffset - 1, toOffset));
  }

  /** For a queue whose broker group was removed. */
  public static MessagesTrimmed ofRemovedGroup(
      String topic, int queue, long fromOffset, long knownEndOffset) {
    return new MessagesTrimmed(
        topic,
        queue,
        fromOffset,
        Math.max(fromOffset, knownEndOffset),
        "topic %s queue %d: its broker group was removed, with any messages from offset %d on"
            .formatted(topic, queue, fromOffset));
  }

  private MessagesTrimmed(String topic, int queue, long fromOffset, long toOffset, String text) {
    super(Code.OFFSET_OUT_OF_RANGE, text, null);
    this.topic = topic;
    this.queue = queue;
    this.fromOffset = fromOffset;
    this.toOffset = toOffset;
  }

  public String topic() {
    return topic;
  }

  public int queue() {
    return queue;
  }

  /** The first removed offset. */
  public long fromOffset() {
    return fromOffset;
  }

  /** The offset at which reading continues. */
  public long toOffset() {
    return toOffset;
  }
}
