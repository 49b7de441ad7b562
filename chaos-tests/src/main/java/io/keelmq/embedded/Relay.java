package io.keelmq.embedded;

import io.keelmq.common.Pools;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ThreadFactory;
import org.apache.commons.io.IOUtils;

/**
 * Passes TCP connections on to a port of this machine, and can freeze or break them. Thread-safe.
 */
final class Relay implements AutoCloseable {
  enum State {
    OPEN,
    FROZEN,
    BROKEN
  }

  private static final int BUFFER_BYTES = 16 << 10;
  private static final int MAX_SOCKETS = 2_000;

  private final ServerSocket server;
  private final int targetPort;
  private final ThreadFactory threads = Pools.named("keelmq-relay");

  // Guarded by this.
  private final Set<Socket> sockets = new HashSet<>();
  private State state = State.OPEN;

  Relay(ServerSocket server, int targetPort) {
    this.server = server;
    this.targetPort = targetPort;
  }

  void start() {
    threads
        .newThread(
            () -> {
              while (!server.isClosed()) {
                accept();
              }
            })
        .start();
  }

  synchronized void set(State next) {
    state = next;
    if (next == State.BROKEN) {
      List.copyOf(sockets).forEach(this::end);
    }
    notifyAll();
  }

  private void accept() {
    var target = new Socket();
    Socket client = target;
    try {
      client = server.accept();
      admit(client, target);
      target.connect(new InetSocketAddress(server.getInetAddress(), targetPort));
      pump(client, target);
      pump(target, client);
    } catch (IOException e) {
      // The client sees a broken connection, as with a broker that is down.
      end(client);
      end(target);
    }
  }

  private synchronized void admit(Socket client, Socket target) throws IOException {
    if (state == State.BROKEN || sockets.size() >= MAX_SOCKETS) {
      throw new IOException("the relay takes no connection");
    }
    sockets.addAll(List.of(client, target));
  }

  private void pump(Socket from, Socket to) throws IOException {
    to.setTcpNoDelay(true);
    InputStream in = from.getInputStream();
    OutputStream out = to.getOutputStream();
    threads
        .newThread(
            () -> {
              var buffer = new byte[BUFFER_BYTES];
              try {
                for (int read = in.read(buffer); read >= 0; read = in.read(buffer)) {
                  awaitThaw();
                  out.write(buffer, 0, read);
                }
              } catch (IOException | InterruptedException e) {
                // One side has left, and the other one learns it below.
              } finally {
                end(from);
                end(to);
              }
            })
        .start();
  }

  private synchronized void awaitThaw() throws InterruptedException {
    while (state == State.FROZEN) {
      wait();
    }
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
