package io.keelmq.broker.state.model;

/**
 * Offsets of a queue that have no message. Immutable.
 *
 * @param toOffset exclusive
 */
public record Hole(Kind kind, long fromOffset, long toOffset) {

  /** Why the offsets have no message. The codes are stored and never change. */
  public enum Kind {
    /** The messages belonged to lite topics that have expired. */
    EXPIRED(1),
    /** The bodies were lost, and an operator has given the messages up. */
    LOST(2),
    /** A restore has left the offsets out, because the cluster of the backup may have used them. */
    GAP(3);

    private final int code;

    Kind(int code) {
      this.code = code;
    }

    public int code() {
      return code;
    }

    public static Kind ofCode(int code) {
      for (Kind kind : values()) {
        if (kind.code == code) {
          return kind;
        }
      }
      throw new IllegalStateException("stored hole of kind " + code + ", expected 1 to 3");
    }
  }

  public long size() {
    return toOffset - fromOffset;
  }

  public boolean isGap() {
    return kind == Kind.GAP;
  }

  /** The part in a range that overlaps this hole. */
  public Hole within(long from, long to) {
    return new Hole(kind, Math.max(from, fromOffset), Math.min(to, toOffset));
  }
}
