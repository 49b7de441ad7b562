package io.keelmq.bench.compare;

import java.util.Locale;

/** A load of the comparison. A turn has them in this order. */
enum ComparedLoad {
  /** 64 threads share a producer, and each waits for its receipt. */
  SYNC,
  /** One such thread. */
  SINGLE,
  /** 500 messages a second, timed from the send to the consumer. */
  DELIVERY,
  /** One thread with many sends in flight. */
  ASYNC,
  /** A new consumer reads what {@link #ASYNC} has sent. */
  BACKLOG;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
