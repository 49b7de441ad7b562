package io.keelmq.edge.guard;

import java.util.ArrayDeque;

/**
 * Starts the requests of one Remoting connection in the order of their arrival, also when some of
 * them have to wait. Owned by the connection's loop.
 */
final class RequestOrder {

  /** The port bounds their bytes. */
  static final int MAX_WAITING = 4_096;

  private final ArrayDeque<Ticket> waiting = new ArrayDeque<>(1);

  /** The position of one request. Later requests wait until it has its action. */
  final class Ticket {
    private Runnable action;

    /**
     * @param start runs after the actions of all earlier turns, and must not throw
     */
    void run(Runnable start) {
      action = start;
      while (!waiting.isEmpty() && waiting.element().action != null) {
        waiting.remove().action.run();
      }
    }

    void skip() {
      run(() -> {});
    }
  }

  boolean isFull() {
    return waiting.size() >= MAX_WAITING;
  }

  Ticket next() {
    var ticket = new Ticket();
    waiting.add(ticket);
    return ticket;
  }
}
