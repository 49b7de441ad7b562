package io.keelmq.broker.simulation.cluster;

import io.keelmq.broker.simulation.world.Host;
import io.keelmq.remoting.Connection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;

/** The broker's side of a Remoting connection without a socket. A subclass carries the frames. */
public abstract class MemoryConnection implements Connection {

  private final Host host;
  private final Map<Class<?>, Object> attachments = new HashMap<>();
  private final CompletableFuture<Void> closed = new CompletableFuture<>();

  protected MemoryConnection(Host broker) {
    this.host = broker;
  }

  /** Lets the broker notice the end of the connection. */
  protected final void ended() {
    closed.complete(null);
  }

  @Override
  public InetSocketAddress remote() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), 1);
  }

  @Override
  public Optional<SSLSession> tls() {
    return Optional.empty();
  }

  @Override
  public ScheduledExecutorService loop() {
    return host.timer();
  }

  @Override
  public boolean isWritable() {
    return !closed.isDone();
  }

  @Override
  public CompletionStage<Void> closed() {
    return closed;
  }

  @Override
  public <T> T attachment(Class<T> type, Supplier<T> create) {
    // Creating one attachment may ask for another.
    if (!attachments.containsKey(type)) {
      attachments.put(type, create.get());
    }
    return type.cast(attachments.get(type));
  }
}
