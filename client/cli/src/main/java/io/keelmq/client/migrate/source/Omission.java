package io.keelmq.client.migrate.source;

import java.util.Locale;

/**
 * Messages of the source that an import does not copy.
 *
 * @param where the queue and offsets, the consumer group or the broker that has them
 */
public record Omission(Kind kind, long messages, String where, String reason) {

  /** Why messages are not copied. */
  public enum Kind {
    /** KeelMQ cannot store the message. */
    REFUSED,
    /** The source has the message, but does not return it intact. */
    UNREADABLE,
    /** The source has deleted messages that follow an earlier copy. */
    DELETED,
    /** The messages arrived while the import ran. */
    NEW,
    /** The messages are not committed, or the source has not checked that yet. */
    TRANSACTIONS,
    /** The messages wait for their time, or for a consumer's acknowledgement. */
    TIMERS,
    /** The messages wait for another attempt of a consumer group. */
    RETRIES,
    DEAD_LETTERS,
    /** The messages are in a topic that the source has created for itself. */
    RESERVED,
    /** The messages may be on a broker that the import does not know. */
    BROKERS;

    /** True if no later import can copy the messages. */
    public boolean isLoss() {
      return this == REFUSED || this == UNREADABLE || this == DELETED;
    }

    /** The word on the command line. */
    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }
}
