package io.keelmq.broker.serve.remoting.consume;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * Tells whether the offset of a pull is a <i>fallback</i>: the client has no stored offset, or
 * could not read it, and has chosen one by its {@code consumeFromWhere}. For one queue of one
 * connection, and owned by its loop.
 */
final class OffsetSource {
  /**
   * The end of a queue, or an offset by time, that a connection has asked for at a wall time.
   *
   * @param checksSeek the first offset was asked for just before, as Java does to check a {@code
   *     seek}
   */
  record Lookup(long offset, long askedMillis, boolean checksSeek) {}

  private enum Stored {
    NOT_ASKED,
    MISSING,
    KNOWN
  }

  /** Whether the client has got its group's offset on this connection. */
  private boolean hasGroupOffset;

  private Stored stored = Stored.NOT_ASKED;
  private Optional<Lookup> lastLookup = Optional.empty();

  /** Whether the pulls follow on from a fallback that {@link Starts} has checked. */
  private boolean checked;

  private long nextOffset = -1;
  private long lastPulled = -1;

  /** Of all that were given or pulled here. Late requests from before a reset stay within it. */
  private long highest = -1;

  /** The offset that the client has chosen, if it did that on another connection. */
  private OptionalLong chosenElsewhere = OptionalLong.empty();

  /** The doubt lasts until the client gets its group's offset, whatever else it is given. */
  void doubt() {
    hasGroupOffset = false;
    checked = false;
  }

  /** Whether a client that has not sought must have got this offset on another connection. */
  boolean isFromElsewhere(long offset) {
    return stored == Stored.KNOWN && offset > highest;
  }

  /** The next pull counts as the first. */
  void cameBack() {
    doubt();
    stored = Stored.NOT_ASKED;
  }

  /** The client has asked for its group's offset. */
  void asked() {
    stored = Stored.MISSING;
    checked = false;
  }

  /** Whether the next pull is the first, and nothing on this connection explains its offset. */
  boolean isBroughtAlong(Optional<Lookup> lookup) {
    return stored == Stored.NOT_ASKED
        && !hasGroupOffset
        && lookup.filter(Lookup::checksSeek).isEmpty();
  }

  void choseElsewhere(long offset) {
    asked();
    chosenElsewhere = OptionalLong.of(offset);
  }

  /**
   * Java's lite pull consumer forgets a {@code seek} if the next pull fails, but keeps an offset
   * that it gets in an answer. Returns true once for an offset that it has not got in this way.
   */
  boolean isUnconfirmed(long offset) {
    boolean isNew = offset != nextOffset && offset != lastPulled;
    lastPulled = offset;
    return isNew;
  }

  /** The client has been given its group's offset. */
  void told(long offset) {
    gave(offset);
    hasGroupOffset = true;
    stored = Stored.KNOWN;
  }

  /**
   * Notes a pull, and returns whether its offset is a fallback.
   *
   * @param lookup see {@link Sessions#lookupBefore}
   */
  boolean pulled(Pulls.Query query, Optional<Lookup> lookup) {
    checked &= query.offset() == nextOffset && lookup.equals(lastLookup);
    lastLookup = lookup;
    highest = Math.max(highest, query.offset());
    boolean wasLookedUp = lookup.filter(it -> it.offset() == query.offset()).isPresent();
    boolean isFallback =
        !checked
            && query.offset() >= 0
            && switch (query.reader()) {
              case MEMBER_WITHOUT_OFFSET, MEMBER_IN_DOUBT -> true;
              case MEMBER ->
                  stored == Stored.MISSING
                      && lookup.filter(Lookup::checksSeek).isEmpty()
                      && (wasLookedUp || chosenElsewhere.equals(OptionalLong.of(query.offset())));
              case OTHER -> false;
            };
    if (!isFallback) {
      stored = Stored.KNOWN;
    }
    return isFallback;
  }

  void checked(long start) {
    gave(start);
    hasGroupOffset = true;
    checked = true;
  }

  void answered(long next) {
    nextOffset = next;
    gave(next);
  }

  private void gave(long offset) {
    highest = Math.max(highest, offset);
  }
}
