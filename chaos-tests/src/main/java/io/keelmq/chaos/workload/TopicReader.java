package io.keelmq.chaos.workload;

import io.keelmq.chaos.checks.Event;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.Reader;
import io.keelmq.client.Unavailable;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntUnaryOperator;

/**
 * A reader that follows a topic and records the messages it sees. This also shows when a message
 * became visible. Has its own thread.
 */
final class TopicReader {

  private static final Duration POLL = Duration.ofMillis(200);

  private final Reader.Builder options;
  private final IntUnaryOperator queues;
  private final History history;
  private final AtomicLong delivered = new AtomicLong();
  private volatile boolean reading = true;

  /**
   * @param queues from a queue of the topic to its number in the history
   */
  TopicReader(Reader.Builder options, IntUnaryOperator queues, History history) {
    this.options = options;
    this.queues = queues;
    this.history = history;
  }

  long delivered() {
    return delivered.get();
  }

  void stop() {
    reading = false;
  }

  /** Reads on this thread until {@link #stop}. */
  void run() {
    try (Reader reader = options.follow(true).open()) {
      while (reading) {
        try {
          reader.poll(POLL).forEach(this::record);
        } catch (Unavailable e) {
          // The client keeps retrying, and so does this loop. Nothing was skipped.
          Thread.onSpinWait();
        }
      }
    }
  }

  private void record(ReadMessage message) {
    // An unknown body is recorded with producer -1, which never sends anything.
    Payload payload = Payload.decode(message.bodyBytes()).orElse(new Payload(-1, 0, 0));
    history.add(now ->
        new Event.Delivered(
            payload.producer(),
            payload.key(),
            payload.seq(),
            queues.applyAsInt(message.queue()),
            message.offset(),
            now));
    delivered.incrementAndGet();
  }
}
