package io.keelmq.broker.state.model;

import io.keelmq.v1.log.LogHeldId;
import java.util.Optional;

/**
 * Identifies a pending message (delayed or half) by the log position at which its first record was
 * stored.
 *
 * @param position in bytes from the start of the entry
 */
public record HeldId(long logIndex, int position) {
  /** Stands for the message that a cancel has not found. No entry has this index. */
  public static final HeldId NONE = new HeldId(0, 0);

  public static HeldId of(LogHeldId id) {
    return new HeldId(id.getLogIndex(), id.getPosition());
  }

  public LogHeldId toProto() {
    return LogHeldId.newBuilder().setLogIndex(logIndex).setPosition(position).build();
  }

  /** Parses the text that clients get, which is that of {@link #toString}. */
  public static Optional<HeldId> parse(String text) {
    int dash = text.indexOf('-');
    if (dash < 1 || text.length() > 31) {
      return Optional.empty();
    }
    try {
      var id =
          new HeldId(
              Long.parseLong(text, 0, dash, 10),
              Integer.parseInt(text, dash + 1, text.length(), 10));
      // Each message has exactly one id: leading zeros and signs are rejected.
      return id.toString().equals(text) && id.logIndex() >= 0 && id.position() >= 0
          ? Optional.of(id)
          : Optional.empty();
    } catch (NumberFormatException e) {
      return Optional.empty();
    }
  }

  @Override
  public String toString() {
    return logIndex + "-" + position;
  }
}
