package io.keelmq.broker.serve.read;

import io.keelmq.broker.state.model.StateRecords.StoredRun;
import java.util.ArrayDeque;

/** The position of a read stream in one queue. Owned by the pass of its stream. */
final class ReadCursor {

  final ParkedReads.Key key;
  final ParkedReads.Waiter waiter;

  /** The offset of the next message to deliver. */
  long next;

  /** Exclusive end offset. A stream without follow stops reading here. */
  final long end;

  /** Runs that contain `next` and later offsets, as far as they were looked up. */
  final ArrayDeque<StoredRun> runs = new ArrayDeque<>();

  boolean parked;

  /** Consecutive attempts to read an entry that is not in the local log. */
  int tries;

  ReadCursor(ParkedReads.Key key, ParkedReads.Waiter waiter, long next, long end) {
    this.key = key;
    this.waiter = waiter;
    this.next = next;
    this.end = end;
  }

  int queue() {
    return key.queue();
  }

  boolean isFinished() {
    return next >= end;
  }

  /** Whether the first of the runs contains the next message. */
  boolean hasRun() {
    return !runs.isEmpty() && runs.peek().firstOffset() <= next;
  }

  void moveTo(long offset) {
    next = offset;
    while (!runs.isEmpty() && runs.peek().firstOffset() + runs.peek().count() <= next) {
      runs.remove();
    }
  }
}
