package io.keelmq.client;

/**
 * The queue and offset of a stored message. The message is on the disks of a majority of the group.
 *
 * @param offset the message's offset in its queue, from 0; {@link #NO_OFFSET} for a pending delayed
 *     or half message
 * @param duplicate true if a retry found that the message's batch was already stored; the message
 *     is still stored only once
 * @param heldId the id of a pending message for {@link HeldMessages}; empty for all others. See
 *     also {@link OutgoingMessage.Builder#cancelTimer}
 */
public record Receipt(
    String topic, int queue, long offset, String messageId, boolean duplicate, String heldId) {

  /** The offset of a pending message, which is not in its queue yet. */
  public static final long NO_OFFSET = -1;

  /** The receipt of a message that is in its queue. */
  public Receipt(String topic, int queue, long offset, String messageId, boolean duplicate) {
    this(topic, queue, offset, messageId, duplicate, "");
  }

  /** True if the message was stored as pending, without an offset. */
  public boolean isHeld() {
    return !heldId.isEmpty();
  }
}
