package io.keelmq.edge.connections;

import io.grpc.Channel;
import io.grpc.ChannelCredentials;
import io.keelmq.common.HostPort;
import io.keelmq.server.Scheduler;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Channels to replicas, for forwarded calls. Opened on demand; above a limit the oldest is closed.
 * Callbacks run on gRPC's threads and must not do work there.
 *
 * <p>Thread-safe: the map of replicas is guarded by its lock, under which no other object is
 * called.
 */
public final class ReplicaChannels implements AutoCloseable {

  /** The server is stopping, so no call can start. */
  public static final class Closed extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    Closed(String message) {
      super(message);
    }
  }

  private final int most;
  private final ChannelCredentials credentials;
  private final Scheduler scheduler;
  private final String whenClosed;
  private final Map<String, ReplicaConnections> replicas = new LinkedHashMap<>();
  private boolean closed;

  /**
   * @param most maximum number of replicas
   * @param whenClosed the error message after {@link #close}
   */
  public ReplicaChannels(
      int most, String whenClosed, ChannelCredentials credentials, Scheduler scheduler) {
    this.scheduler = scheduler;
    this.credentials = credentials;
    this.most = most;
    this.whenClosed = whenClosed;
  }

  /**
   * The channel to a replica. It has as many connections as its open calls need, so that no call
   * waits for others to end.
   *
   * @param address host:port
   * @throws Closed after {@link #close}
   */
  public Channel to(String address) {
    return connections(address);
  }

  /**
   * Whether the replica answers on its channel.
   *
   * @throws Closed after {@link #close}
   */
  public Reachability reachability(String address) {
    return connections(address).reachability();
  }

  private ReplicaConnections connections(String address) {
    ReplicaConnections evicted = null;
    ReplicaConnections replica;
    synchronized (replicas) {
      if (closed) {
        throw new Closed(whenClosed);
      }
      replica = replicas.get(address);
      if (replica == null) {
        replica = new ReplicaConnections(HostPort.parse(address), credentials, scheduler);
        replicas.put(address, replica);
        if (replicas.size() > most) {
          Iterator<ReplicaConnections> oldest = replicas.values().iterator();
          evicted = oldest.next();
          oldest.remove();
        }
      }
    }
    if (evicted != null) {
      evicted.leave();
    }
    return replica;
  }

  @Override
  public void close() {
    Map<String, ReplicaConnections> open;
    synchronized (replicas) {
      closed = true;
      open = Map.copyOf(replicas);
      replicas.clear();
    }
    open.values().forEach(ReplicaConnections::cut);
  }
}
