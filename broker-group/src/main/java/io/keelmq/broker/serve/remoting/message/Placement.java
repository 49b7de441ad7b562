package io.keelmq.broker.serve.remoting.message;

import io.keelmq.common.ResourceNames;
import io.keelmq.v1.Message;

/**
 * What a reader learns about a message besides its record. Immutable.
 *
 * @param offset negative for a pending message
 * @param reconsumeTimes as the state machine has counted them, or {@link #NOT_COUNTED}
 * @param sourceTopic in a retry or dead letter topic: the client's name of the topic from which the
 *     message was consumed. Empty elsewhere, and for a copy that a client has sent there
 */
public record Placement(
    int queue, long offset, long storeMillis, int reconsumeTimes, String sourceTopic) {

  /** The message was sent to its topic, and is neither sent back nor redelivered. */
  static final int NOT_COUNTED = -1;

  /** A message in the topic to which it was sent. */
  public Placement(int queue, long offset, long storeMillis) {
    this(queue, offset, storeMillis, NOT_COUNTED, "");
  }

  public Placement withReconsumeTimes(int times) {
    return new Placement(queue, offset, storeMillis, times, sourceTopic);
  }

  public Placement at(int otherQueue, long otherOffset) {
    return new Placement(otherQueue, otherOffset, storeMillis, reconsumeTimes, sourceTopic);
  }

  /**
   * The number that a reader gets. That of the record counts only where a consumer has sent its
   * copy: a dead letter that is resent to its topic starts again.
   *
   * @param sentBack as in a placement
   */
  public static int reconsumeTimes(String topic, int sentBack, Message head) {
    boolean isCopy = sentBack == NOT_COUNTED && ResourceNames.hasCopies(topic);
    return Math.max(0, isCopy ? head.getReconsumeTimes() : sentBack);
  }
}
