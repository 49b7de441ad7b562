package io.keelmq.broker.simulation.world;

import java.util.ArrayDeque;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The messages that have arrived at one end of a call. Its listener gets as many as it requests.
 */
final class Inbox<T> {

  private final Host host;
  private final Consumer<T> listener;
  private final ArrayDeque<T> messages = new ArrayDeque<>();
  private Optional<Runnable> end = Optional.empty();
  private long requested;
  private boolean closed;

  Inbox(Host host, Consumer<T> listener) {
    this.host = host;
    this.listener = listener;
  }

  void request(int count) {
    requested += count;
    if (!messages.isEmpty()) {
      host.next(this::deliver);
    }
  }

  boolean wantsMore() {
    return requested > 0;
  }

  void add(T message) {
    messages.add(message);
    deliver();
  }

  /**
   * @param then runs when the listener has taken all messages
   */
  void end(Runnable then) {
    end = Optional.of(then);
    deliver();
  }

  /** Drops everything that the listener has not got. */
  void close() {
    closed = true;
  }

  private void deliver() {
    while (!closed && requested > 0 && !messages.isEmpty()) {
      requested--;
      listener.accept(messages.remove());
    }
    if (!closed && messages.isEmpty() && end.isPresent()) {
      closed = true;
      end.get().run();
    }
  }
}
