package io.keelmq.remoting.transport;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/** One timer for the deadlines of all connections of an event loop. Owned by that loop. */
final class DeadlineChecks {

  private static final long CHECK_MILLIS = 1_000;

  private final ScheduledExecutorService loop;
  private final Set<SocketConnection> connections = new HashSet<>();

  /** Runs while there are connections. */
  private Future<?> timer;

  DeadlineChecks(ScheduledExecutorService loop) {
    this.loop = loop;
  }

  void add(SocketConnection connection) {
    if (connections.isEmpty()) {
      timer =
          loop.scheduleWithFixedDelay(
              this::check, CHECK_MILLIS, CHECK_MILLIS, TimeUnit.MILLISECONDS);
    }
    connections.add(connection);
  }

  void remove(SocketConnection connection) {
    if (connections.remove(connection) && connections.isEmpty()) {
      timer.cancel(false);
    }
  }

  private void check() {
    List.copyOf(connections).forEach(SocketConnection::checkDeadlines);
  }
}
