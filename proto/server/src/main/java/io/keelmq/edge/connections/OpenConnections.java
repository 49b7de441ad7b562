package io.keelmq.edge.connections;

import io.keelmq.v1.ListConnectionsResponse;
import io.keelmq.v1.OpenConnection;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * The connections of a server's clients, for operators. A connection is listed from its first
 * admitted call until it closes. Thread-safe.
 */
public final class OpenConnections {

  private static final int MAX_LISTED = 5_000;
  private static final int MAX_TEXT = 128;

  /** What a call does with messages. */
  public enum Use {
    PRODUCES,
    CONSUMES,
    OTHER
  }

  /** Changed only by the connection's event loop. */
  public final class Entry {
    private volatile OpenConnection known;
    private volatile long calledMillis;

    private Entry(OpenConnection known) {
      this.known = known;
    }

    /** A further request on an open stream counts as a call. */
    public void requested() {
      calledMillis = wall.millis();
    }

    public void called(String user, Use use) {
      requested();
      OpenConnection before = known;
      boolean produces = before.getProduces() || use == Use.PRODUCES;
      boolean consumes = before.getConsumes() || use == Use.CONSUMES;
      if (produces != before.getProduces()
          || consumes != before.getConsumes()
          || !user.equals(before.getUser())) {
        known =
            before.toBuilder().setProduces(produces).setConsumes(consumes).setUser(user).build();
      }
    }
  }

  private final InstantSource wall;
  private final Map<Object, Entry> open = new ConcurrentHashMap<>();

  public OpenConnections(InstantSource wall) {
    this.wall = wall;
  }

  /** Null if the connection is not listed yet. This is on the path of every call. */
  public Entry find(Object connection) {
    return open.get(connection);
  }

  /**
   * @param onClose takes a task to run when the connection has closed
   */
  public Entry add(
      Object connection,
      InetSocketAddress from,
      String protocol,
      String clientId,
      String client,
      Consumer<Runnable> onClose) {
    var entry =
        new Entry(
            OpenConnection.newBuilder()
                .setAddress(from.getAddress().getHostAddress() + ":" + from.getPort())
                .setProtocol(protocol)
                .setClientId(shortened(clientId))
                .setClient(shortened(client.strip()))
                .setOpenedMillis(wall.millis())
                .build());
    open.put(connection, entry);
    onClose.accept(() -> open.remove(connection));
    return entry;
  }

  public ListConnectionsResponse list() {
    return ListConnectionsResponse.newBuilder()
        .setTotal(open.size())
        .addAllConnections(
            open.values().stream()
                .map(entry -> entry.known.toBuilder().setCalledMillis(entry.calledMillis).build())
                .sorted(Comparator.comparingLong(OpenConnection::getOpenedMillis))
                .limit(MAX_LISTED)
                .toList())
        .build();
  }

  private static String shortened(String text) {
    return text.substring(0, Math.min(text.length(), MAX_TEXT));
  }
}
