package io.keelmq.client.consume;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/**
 * How many messages the broker may send: this credit and the messages in the client never exceed
 * the limit together. A message counts from its delivery until its settlement is written to a
 * stream, so settlements that wait for a stream are bounded too.
 *
 * <p>Owned by the loop; any thread may read the numbers.
 */
final class CreditLine {

  /** Credit is granted in steps of at least this fraction of the limit, to save requests. */
  private static final int PARTS = 8;

  private volatile int limit;
  private long limitBytes;
  private final AtomicInteger allowance = new AtomicInteger();
  private final AtomicInteger occupied = new AtomicInteger();
  private final AtomicInteger undecided = new AtomicInteger();
  private final AtomicLong undecidedBytes = new AtomicLong();

  CreditLine(int limit, long limitBytes) {
    this.limit = limit;
    this.limitBytes = limitBytes;
  }

  /** Changes the limits. Messages above them are not taken back. */
  void limit(int messages, long bytes) {
    limit = messages;
    limitBytes = bytes;
  }

  /** Called for a new stream: credit of the old stream is void. */
  void streamOpened() {
    allowance.set(0);
  }

  /**
   * @return the credit to grant, 0 if it is too little for a request
   */
  int take() {
    int missing = limit - occupied.get() - allowance.get();
    if (missing < Math.max(1, limit / PARTS)) {
      return 0;
    }
    allowance.addAndGet(missing);
    return missing;
  }

  /**
   * Called when the broker has sent messages.
   *
   * @return false if it sent more than its credit
   */
  boolean sent(int messages) {
    if (messages > allowance.get()) {
      return false;
    }
    allowance.addAndGet(-messages);
    return true;
  }

  /** Counts a message that the client keeps. */
  void kept(long bytes) {
    occupied.incrementAndGet();
    undecided.incrementAndGet();
    undecidedBytes.addAndGet(bytes);
  }

  /** Called when the application has decided a message: its body is not needed. */
  void decided(long bytes) {
    undecided.decrementAndGet();
    undecidedBytes.addAndGet(-bytes);
  }

  /** Called when the settlements are written, or there is nothing to settle. */
  void released(int messages) {
    occupied.addAndGet(-messages);
  }

  /** Undecided messages have reached the size limit: the client stops reading from the stream. */
  boolean isFull() {
    return undecidedBytes.get() >= limitBytes;
  }

  int limit() {
    return limit;
  }

  int allowance() {
    return allowance.get();
  }

  int undecided() {
    return undecided.get();
  }

  long undecidedBytes() {
    return undecidedBytes.get();
  }
}
