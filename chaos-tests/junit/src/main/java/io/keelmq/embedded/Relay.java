package io.keelmq.embedded;

import io.keelmq.common.Daemons;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import org.apache.commons.io.IOUtils;

/**
 * Forwards TCP connections to a port of this machine, and can freeze or break them. Thread-safe.
 */
final class Relay implements AutoCloseable {
  enum State {
    OPEN,

    /** As {@link #FROZEN}, but the network works: the target's process is too busy to read. */
    STALLED,
    /**
     * Nothing arrives, not even the end of a connection. Everything arrives later, as TCP repeats
     * it.
     */
    FROZEN,
    /** Connections end at once. */
    BROKEN
  }

  private static final int BUFFER_BYTES = 16 << 10;
  private static final int MAX_SOCKETS = 2_000;

  private final ServerSocket server;
  private final int targetPort;
  private final ThreadFactory threads = Daemons.named("keelmq-relay");

  // Guarded by this.
  private final Set<Socket> sockets = new HashSet<>();
  private State toTarget = State.OPEN;
  private State toSource = State.OPEN;

  Relay(ServerSocket server, int targetPort) {
    this.server = server;
    this.targetPort = targetPort;
  }

  void start() {
    threads
        .newThread(() -> {
          while (!server.isClosed()) {
            accept();
          }
        })
        .start();
  }

  void set(State both) {
    set(both, both);
  }

  /** Sets each direction. If one is broken, both are. */
  synchronized void set(State nextToTarget, State nextToSource) {
    toTarget = nextToTarget;
    toSource = nextToSource;
    if (isBroken()) {
      List.copyOf(sockets).forEach(this::reset);
    }
    notifyAll();
  }

  synchronized boolean isBroken() {
    return toTarget == State.BROKEN || toSource == State.BROKEN;
  }

  /** Whether a real network would complete the handshake of a new connection. */
  synchronized boolean carriesPackets() {
    return !isBroken() && toTarget != State.FROZEN && toSource != State.FROZEN;
  }

  InetSocketAddress address() {
    return new InetSocketAddress(server.getInetAddress(), server.getLocalPort());
  }

  private void accept() {
    Socket source;
    try {
      source = server.accept();
    } catch (IOException e) {
      // The relay is closed, or the source has given up.
      return;
    }
    var target = new Socket();
    if (admit(source, target)) {
      threads.newThread(() -> forward(source, target)).start();
    } else {
      reset(source);
      reset(target);
    }
  }

  private synchronized boolean admit(Socket source, Socket target) {
    return !isBroken() && sockets.size() < MAX_SOCKETS && sockets.addAll(List.of(source, target));
  }

  private void forward(Socket source, Socket target) {
    try {
      awaitThaw(() -> toTarget);
      target.connect(new InetSocketAddress(server.getInetAddress(), targetPort));
    } catch (IOException e) {
      // The source sees a broken connection, as with a server that is down.
      awaitThaw(() -> toSource);
      reset(source);
      reset(target);
      return;
    }
    threads.newThread(() -> pump(target, source, () -> toSource)).start();
    pump(source, target, () -> toTarget);
  }

  /** Copies until {@code from} ends, and then ends both sockets. */
  private void pump(Socket from, Socket to, Supplier<State> direction) {
    var buffer = new byte[BUFFER_BYTES];
    try {
      to.setTcpNoDelay(true);
      InputStream in = from.getInputStream();
      for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
        awaitThaw(direction);
        write(to, buffer, read);
      }
    } catch (IOException e) {
      // One side has left, and the other one learns it below.
    }
    awaitThaw(direction);
    end(from);
    end(to);
  }

  private static void write(Socket to, byte[] buffer, int bytes) {
    try {
      to.getOutputStream().write(buffer, 0, bytes);
    } catch (IOException e) {
      // The receiver has left. The opposite direction reports that, unless it is frozen.
    }
  }

  private synchronized void awaitThaw(Supplier<State> direction) {
    try {
      while (direction.get() != State.OPEN && !isBroken()) {
        wait();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Ends a connection with a reset, which discards what it has not sent yet. */
  private void reset(Socket socket) {
    try {
      socket.setSoLinger(true, 0);
    } catch (SocketException e) {
      // It has ended already.
    }
    end(socket);
  }

  private synchronized void end(Socket socket) {
    sockets.remove(socket);
    IOUtils.closeQuietly(socket);
  }

  @Override
  public void close() throws IOException {
    server.close();
    set(State.BROKEN);
  }
}
