package io.keelmq.embedded;

import io.keelmq.embedded.Cut.Link;
import io.keelmq.embedded.Relay.State;
import io.keelmq.local.Node;
import io.keelmq.server.Dialer;
import io.keelmq.testing.FreePorts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.commons.io.IOUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The links of a {@link TestCluster}. Every connection, except those to ops ports, passes a {@link
 * Relay} that belongs to one source and one port. A node's {@link Dialer} leads to its own relays.
 * The relay for clients listens at the advertised address, so unmodified clients use it too.
 *
 * <p>Thread-safe: the monitor guards all state.
 */
public final class TestNetwork implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(TestNetwork.class);

  /**
   * @param listenPort where the node really listens
   */
  private record Port(Node node, int listenPort, boolean isRaft) {}

  private record Path(String source, Link link, Port target) {}

  /** By the number that is advertised. */
  private final Map<Integer, Port> ports = new HashMap<>();

  private final Map<Path, Relay> relays = new HashMap<>();
  private final List<Cut> cuts = new ArrayList<>();
  private final Set<String> up = new HashSet<>(Set.of(Cut.CLIENTS));

  /** Nothing listens here. */
  private final InetSocketAddress refusing = new InetSocketAddress(Node.HOST, FreePorts.next());

  private boolean closed;

  /** Interrupts links until {@link #heal}, in addition to earlier cuts. */
  public synchronized void cut(Cut... more) {
    LOG.info("cut {}", List.of(more));
    cuts.addAll(List.of(more));
    relays.forEach(this::update);
  }

  /** Ends all cuts. What a silent cut has delayed arrives. */
  public synchronized void heal() {
    LOG.info("heal {}", cuts);
    cuts.clear();
    relays.forEach(this::update);
  }

  /** Adds a node that is down. */
  synchronized void add(Node node) {
    var client = new Port(node, FreePorts.next(), false);
    ports.put(node.clientPort(), client);
    if (node.isBroker()) {
      ports.put(node.raftPort(), new Port(node, node.raftPort(), true));
    }
    relay(new Path(Cut.CLIENTS, Link.CLIENT, client), node.clientPort());
  }

  /** The port behind the node's advertised client port. */
  public synchronized int listenPort(Node node) {
    return ports.get(node.clientPort()).listenPort();
  }

  /** The connections of a node that is down are reset, unless a silent cut hides that. */
  synchronized void setUp(Node node, boolean isUp) {
    if (isUp) {
      up.add(node.id());
    } else {
      up.remove(node.id());
    }
    relays.forEach(this::update);
  }

  Dialer dialerOf(Node source) {
    return new Dialer() {
      @Override
      public InetSocketAddress route(InetSocketAddress address) {
        return relayTo(source, address, relay -> !relay.isBroken());
      }

      // A frozen relay accepts connections, so that they can continue when the cut ends.
      @Override
      public InetSocketAddress routeProbe(InetSocketAddress address) {
        return relayTo(source, address, Relay::carriesPackets);
      }
    };
  }

  private synchronized InetSocketAddress relayTo(
      Node source, InetSocketAddress address, Predicate<Relay> accepts) {
    Port target = ports.get(address.getPort());
    if (target == null || closed) {
      return refusing;
    }
    Link link;
    if (target.isRaft()) {
      link = Link.RAFT;
    } else {
      link = source.isBroker() && target.node().isBroker() ? Link.FORWARDING : Link.NAME_SERVER;
    }
    Relay relay = relay(new Path(source.id(), link, target), 0);
    return accepts.test(relay) ? relay.address() : refusing;
  }

  private Relay relay(Path path, int port) {
    return relays.computeIfAbsent(
        path,
        absent -> {
          var relay = new Relay(listen(port), path.target().listenPort());
          update(path, relay);
          relay.start();
          return relay;
        });
  }

  private static ServerSocket listen(int port) {
    try {
      var socket = new ServerSocket();
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(Node.HOST, port));
      return socket;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void update(Path path, Relay relay) {
    String target = path.target().node().id();
    relay.set(state(path.link(), path.source(), target), state(path.link(), target, path.source()));
  }

  private State state(Link link, String from, String to) {
    State worst =
        cuts.stream()
            .map(cut -> cut.effectOn(link, from, to))
            .max(Comparator.naturalOrder())
            .orElse(State.OPEN);
    return worst == State.OPEN && !up.contains(from) ? State.BROKEN : worst;
  }

  @Override
  public synchronized void close() {
    closed = true;
    relays.values().forEach(relay -> IOUtils.closeQuietly(relay::close));
    relays.clear();
  }
}
