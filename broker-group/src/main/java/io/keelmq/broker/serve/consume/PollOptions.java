package io.keelmq.broker.serve.consume;

import io.keelmq.broker.serve.read.MessageFilter;

/**
 * What a client's poll requests. Immutable.
 *
 * @param attemptId stored with the leases, so that a repeat of the poll finds them; may be empty
 * @param messages maximum number of messages, from 1
 * @param reportedLater whether another replica forwarded the poll, and reports when the messages
 *     have reached the client
 */
public record PollOptions(
    String clientId,
    String attemptId,
    MessageFilter filter,
    long invisibleMillis,
    int messages,
    boolean reportedLater) {

  /** A poll that asks for more gets them in turns with others, or from a long queue. */
  public static final int USUAL_MESSAGES = 32;
}
