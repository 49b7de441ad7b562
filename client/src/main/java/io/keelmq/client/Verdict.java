package io.keelmq.client;

import java.time.Duration;

/** The decision of a {@link MessageListener} on a message. Immutable. */
public sealed interface Verdict {

  /** Acknowledges the message: this consumer group never receives it again. */
  Verdict ACK = new Ack();

  /**
   * Returns the message to the group: it is redelivered after the delay, to any consumer, or
   * dead-lettered if this was its last attempt. In a FIFO group the later messages of its message
   * group wait for it. If it has none, the later such messages of its queue wait.
   *
   * @param delay 0 to 12 hours
   */
  static Verdict nack(Duration delay) {
    return new Nack(delay);
  }

  /** Moves the message to the dead letter topic {@code %DLQ%<group>} at once. */
  static Verdict deadLetter() {
    return new DeadLetter();
  }

  /** See {@link #ACK}. */
  record Ack() implements Verdict {}

  /** See {@link #nack}. */
  record Nack(Duration delay) implements Verdict {
    public Nack {
      Options.delay(delay);
    }
  }

  /** See {@link #deadLetter}. */
  record DeadLetter() implements Verdict {}
}
