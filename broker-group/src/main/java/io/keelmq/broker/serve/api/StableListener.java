package io.keelmq.broker.serve.api;

import com.google.common.base.Throwables;
import io.grpc.Server;
import io.keelmq.common.HostPort;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.channels.DatagramChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A broker's sockets at the stable address. They are open whenever its machine has the IP address,
 * which keepalived may move at any time. Brokers on one machine all listen, and the leader's
 * {@linkplain SharedSockets preferred socket} gets the new connections.
 *
 * <p>Thread-safe: the lock guards the sockets. Nothing survives a crash.
 */
public final class StableListener {
  public static final Duration POLL_EVERY = Duration.ofMillis(100);

  /** A former leader keeps its socket for so many polls, in which the next one opens its own. */
  private static final int HANDOVER_POLLS = 3;

  private static final int RETRY_POLLS = 10;
  private static final Logger LOG = LoggerFactory.getLogger(StableListener.class);

  /** Creates a server with all services of the client port, without starting it. */
  interface Servers {
    Server at(InetAddress host, boolean isPreferred);
  }

  private final HostPort address;
  private final Servers servers;
  private final Consumer<InetAddress> onLoss;

  /** Also those that have stopped listening, as long as they have a connection. */
  private final List<Server> running = new ArrayList<>();

  private Optional<Server> ordinary = Optional.empty();
  private Optional<Server> preferred = Optional.empty();
  private Optional<InetAddress> held = Optional.empty();
  private int pollsAsFollower;
  private int pollsUntilRetry;
  private boolean wasElsewhere;
  private boolean isClosed;
  private int arrivals;
  private volatile String obstacle;

  /**
   * @param onLoss ends the connections that gRPC does not know
   */
  StableListener(HostPort address, Servers servers, Consumer<InetAddress> onLoss) {
    this.address = address;
    this.servers = servers;
    this.onLoss = onLoss;
    this.obstacle = "it does not listen at %s yet".formatted(address);
  }

  /**
   * Opens and closes the sockets. Call it every {@link #POLL_EVERY}.
   *
   * @param serves a broker that cannot serve leaves new connections to the others
   */
  public synchronized void poll(boolean serves, boolean leads) {
    if (isClosed) {
      return;
    }
    running.removeIf(Server::isTerminated);
    Optional<InetAddress> host = onThisMachine();
    if (!host.equals(held)) {
      moved(host);
    }
    wasElsewhere = host.isEmpty();
    pollsAsFollower = leads && serves ? 0 : Math.min(pollsAsFollower + 1, HANDOVER_POLLS);
    if (pollsAsFollower == HANDOVER_POLLS) {
      // gRPC clients make their next calls on a new connection. Remoting clients stay.
      preferred.ifPresent(Server::shutdown);
      preferred = Optional.empty();
    }
    if (!serves) {
      ordinary.ifPresent(Server::shutdown);
      ordinary = Optional.empty();
    }
    if (host.isEmpty()) {
      obstacle = "";
    } else if (pollsUntilRetry > 0) {
      pollsUntilRetry--;
    } else if (serves) {
      listen(host.get(), leads);
    }
  }

  /** Why the broker does not listen although its machine may have the address; empty if it does. */
  public String obstacle() {
    return obstacle;
  }

  /** How often the address has come from another machine; 0 while it is not here. */
  public synchronized int arrival() {
    return held.isPresent() ? arrivals : 0;
  }

  /** The IP address, if the last poll has found it on this machine. */
  public synchronized Optional<InetAddress> held() {
    return held;
  }

  /** Whether this broker gets the new connections of its machine. */
  public synchronized boolean isPreferred() {
    return preferred.isPresent();
  }

  /**
   * Stops listening for good. Open calls continue.
   *
   * @return the servers that may still have connections
   */
  public synchronized List<Server> close() {
    isClosed = true;
    running.forEach(Server::shutdown);
    return List.copyOf(running);
  }

  private Optional<InetAddress> onThisMachine() {
    try (var probe = DatagramChannel.open()) {
      InetAddress host = InetAddress.getByName(address.host());
      probe.bind(new InetSocketAddress(host, 0));
      return Optional.of(host);
    } catch (BindException | UnknownHostException e) {
      return Optional.empty();
    } catch (IOException e) {
      // A lack of file descriptors says nothing about the address.
      return held;
    }
  }

  private void moved(Optional<InetAddress> host) {
    if (held.isPresent()) {
      LOG.info("the stable address has left this machine address={}", address);
      // Their clients cannot be reached, and must not get messages.
      running.forEach(Server::shutdownNow);
      onLoss.accept(held.get());
      ordinary = Optional.empty();
      preferred = Optional.empty();
    }
    if (wasElsewhere) {
      arrivals++;
    }
    held = host;
    pollsUntilRetry = 0;
  }

  private void listen(InetAddress host, boolean leads) {
    try {
      if (leads && preferred.isEmpty()) {
        preferred = Optional.of(start(host, /* isPreferred= */ true));
      }
      if (ordinary.isEmpty()) {
        ordinary = Optional.of(start(host, /* isPreferred= */ false));
        LOG.info("listening at the stable address address={}", address);
      }
      obstacle = "";
    } catch (IOException e) {
      String failure =
          "client.stable.listen=%s cannot be opened: %s; is it in use?"
              .formatted(address, Throwables.getRootCause(e).getMessage());
      if (!failure.equals(obstacle)) {
        LOG.error("{}", failure);
      }
      obstacle = failure;
      pollsUntilRetry = RETRY_POLLS;
    }
  }

  private Server start(InetAddress host, boolean isPreferred) throws IOException {
    Server server = servers.at(host, isPreferred);
    try {
      running.add(server.start());
      return server;
    } catch (IOException e) {
      server.shutdownNow();
      throw e;
    }
  }
}
