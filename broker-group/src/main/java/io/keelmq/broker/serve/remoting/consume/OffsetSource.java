package io.keelmq.broker.serve.remoting.consume;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * Tells whether the offset of a pull is a <i>fallback</i>: the client has no stored offset, or
 * could not read it, and has chosen one by its {@code consumeFromWhere}. Each queue of a connection
 * has one, which the connection's loop owns.
 */
final class OffsetSource {
  /**
   * The answer to a client that asked for the end of a queue, or for the offset at a time.
   *
   * @param askedMillis the wall time of the request
   * @param checksSeek true if the client asked for the first offset just before, as Java's client
   *     does to check a {@code seek}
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

  /** True if {@link Starts} has checked a fallback, and the client has pulled on without a gap. */
  private boolean checked;

  private long nextOffset = -1;
  private long lastPulled = -1;

  /**
   * The highest offset that the client has received or requested on this connection. A late request
   * from before a reset does not exceed it.
   */
  private long highest = -1;

  /** The offset that the client has chosen, if it did that on another connection. */
  private OptionalLong chosenElsewhere = OptionalLong.empty();

  /** Distrusts the client's offsets until it gets its group's offset. No other answer ends that. */
  void doubt() {
    hasGroupOffset = false;
    checked = false;
  }

  /**
   * Whether this offset is beyond all that this connection has seen. Unless the application has
   * called {@code seek}, the client then got it on another connection.
   */
  boolean isFromElsewhere(long offset) {
    return stored == Stored.KNOWN && offset > highest;
  }

  /**
   * The client has returned from another connection, so its next pull is checked like a first one.
   */
  void cameBack() {
    doubt();
    stored = Stored.NOT_ASKED;
  }

  /** The client has asked for its group's offset. */
  void asked() {
    stored = Stored.MISSING;
    checked = false;
  }

  /**
   * Whether the offset of the next pull comes from another connection: on this one, the client has
   * not pulled, asked for its group's offset or called {@code seek}.
   */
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
   * that it gets in an answer. Returns true for the first pull from an offset that no answer has
   * named, so that the caller can confirm it with an empty answer.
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
