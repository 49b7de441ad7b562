package io.keelmq.broker.serve.consume;

import io.keelmq.broker.serve.read.MessageFilter;

/**
 * What a client's poll requests. Immutable.
 *
 * @param attemptId stored with the leases, so that a repeat of the poll finds them; may be empty
 * @param messages maximum number of messages, from 1
 * @param reportedLater whether the replica that has the client's call reports when the messages
 *     have reached the client
 * @param prefetches whether messages wait in the client before the application sees them
 * @param processId differs between two processes that have the same client id; 0 if unknown
 */
public record PollOptions(
    String clientId,
    String attemptId,
    MessageFilter filter,
    long invisibleMillis,
    int messages,
    boolean reportedLater,
    boolean prefetches,
    long processId) {

  /** A poll that asks for more gets them in turns with others, or from a long queue. */
  public static final int USUAL_MESSAGES = 32;
}
