package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.simulation.oracle.Sent;
import java.util.function.Consumer;

/** The connection of one process of a {@link DyingConsumer}, in one protocol. */
interface Prefetcher {

  /**
   * A message that waits in the process for its listener.
   *
   * @param untilNanos from then on, the client drops the message and sends no answer
   * @param answer gets whether the listener has succeeded
   */
  record Fetched(Sent message, long untilNanos, Consumer<Boolean> answer) {}

  /** Fetches as far ahead as the real client does. */
  void start(Consumer<Fetched> fetched);

  /** The client is done with a message, with or without an answer. */
  default void finished() {}

  /** The process has died. */
  default void died() {}
}
