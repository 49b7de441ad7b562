package io.keelmq.broker.serve.cluster;

import io.keelmq.common.HostPort;
import io.keelmq.edge.connections.Reachability;
import io.keelmq.server.Dialer;
import io.keelmq.server.HostNames;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.SocketChannel;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Distinguishes a slow broker from one that the network does not reach. The kernel accepts TCP
 * connections however busy the process is, so the probe opens some while a client port is quiet.
 *
 * <p>Owned by the thread of {@link NetworkWatch}. No call blocks.
 */
final class PortProbe implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(PortProbe.class);

  private static final long FROM_QUIET_MILLIS = 800;
  private static final long EVERY_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

  /** After this silence, an accepted connection proves nothing: a proxy may have accepted it. */
  private static final long UNTIL_QUIET_MILLIS = 20_000;

  private final HostPort port;
  private final HostNames names;
  private final Dialer dialer;
  private final LongSupplier nanos;
  private Optional<SocketChannel> connecting = Optional.empty();
  private long beganNanos;
  private long acceptedNanos;

  PortProbe(HostPort port, HostNames names, Dialer dialer, LongSupplier nanos) {
    this.port = port;
    this.names = names;
    this.dialer = dialer;
    this.nanos = nanos;
    this.beganNanos = nanos.getAsLong() - EVERY_NANOS;
    this.acceptedNanos = beganNanos - TimeUnit.MILLISECONDS.toNanos(UNTIL_QUIET_MILLIS);
  }

  /**
   * The time since the port last responded or accepted a connection. Call it several times a
   * second.
   */
  long lostMillis(Reachability responses) {
    long quietMillis = responses.quietMillis();
    if (quietMillis < FROM_QUIET_MILLIS || quietMillis >= UNTIL_QUIET_MILLIS) {
      close();
      return quietMillis;
    }
    try {
      finish();
      if (nanos.getAsLong() - beganNanos >= EVERY_NANOS) {
        begin();
        finish();
      }
    } catch (IOException e) {
      LOG.debug("{} accepts no connection", port, e);
      close();
    }
    return Math.min(quietMillis, TimeUnit.NANOSECONDS.toMillis(nanos.getAsLong() - acceptedNanos));
  }

  private void begin() throws IOException {
    close();
    beganNanos = nanos.getAsLong();
    Optional<InetAddress> host = names.address(port.host());
    if (host.isPresent()) {
      SocketChannel socket = SocketChannel.open();
      connecting = Optional.of(socket);
      socket.configureBlocking(false);
      socket.connect(dialer.routeProbe(new InetSocketAddress(host.get(), port.port())));
    }
  }

  private void finish() throws IOException {
    if (connecting.isPresent() && connecting.get().finishConnect()) {
      acceptedNanos = beganNanos;
      close();
    }
  }

  /** Gives up the connection that is being opened. */
  @Override
  public void close() {
    try {
      if (connecting.isPresent()) {
        connecting.get().close();
      }
    } catch (IOException e) {
      LOG.debug("the probe of {} did not close", port, e);
    }
    connecting = Optional.empty();
  }
}
