package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.OffsetSet;

/**
 * Decides whether a client holds a message of a queue that an operator has parked or skipped. A
 * client commits the offset of its oldest unfinished message. But it can also commit that of a
 * message which it never got, while it works on the next one. Owned by the connection's loop.
 */
final class WithdrawnMessages {
  /** The offsets that the pulls of this connection have left out. */
  private OffsetSet leftOut = OffsetSet.EMPTY;

  private long notifiedOffset = -1;
  private long notifiedNanos;

  void leftOut(long offset) {
    if (leftOut.size() >= Limits.MAX_WITHDRAWN) {
      leftOut = leftOut.minus(leftOut.lowest(1));
    }
    leftOut = leftOut.plus(OffsetSet.of(offset));
  }

  /** The client takes the queue again, and may get any message. */
  void taken() {
    leftOut = OffsetSet.EMPTY;
  }

  /**
   * Whether a client that commits a withdrawn offset has to be told to drop it. A client that
   * repeats the commit is told again when it has had the time to obey.
   */
  boolean notifies(long offset, long nowNanos) {
    if (leftOut.contains(offset)
        || (offset == notifiedOffset && nowNanos - notifiedNanos < Resets.OBEYS_WITHIN.toNanos())) {
      return false;
    }
    notifiedOffset = offset;
    notifiedNanos = nowNanos;
    return true;
  }
}
