package io.keelmq.client.route;

import io.grpc.ChannelCredentials;
import io.grpc.ClientInterceptor;
import io.keelmq.client.ClientClosed;
import io.keelmq.common.Credentials;
import io.keelmq.common.HostPort;
import io.keelmq.route.RouteTable;
import io.keelmq.v1.Code;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/** The shared parts of a client: the loop, connections, routes and calls. Thread-safe. */
public final class ClientCore {

  static final long CHANNEL_SWEEP_MILLIS = 10_000;

  /** A producer, consumer or reader, which ends with its client. */
  public interface Resource {
    /** Blocks until it can be used. */
    void start();

    /** Ends at once; every future of an application completes. Idempotent. */
    void abort(String reason);
  }

  private final Duration callTimeout;
  private final InstantSource clock = InstantSource.system();
  private final ClientLoop loop;
  private final List<HostPort> nameServers;
  private final Channels channels;
  private final RouteCache routes;
  private final LeaderRouting routing;
  private final Calls calls;
  private final TopicLookup topics;
  private final Set<Resource> resources = new HashSet<>();
  private volatile boolean closed;

  /**
   * @param credentials the transport credentials
   * @param user signs the calls; empty: calls are not signed
   * @param nanos a monotonic clock
   */
  public ClientCore(
      List<HostPort> nameServers,
      Duration callTimeout,
      ChannelCredentials credentials,
      Optional<Credentials> user,
      List<ClientInterceptor> interceptors,
      LongSupplier nanos) {
    loop = new ClientLoop("keelmq-client", nanos);
    this.callTimeout = callTimeout;
    this.nameServers = List.copyOf(nameServers);
    channels =
        new Channels(
            credentials,
            Stream.concat(user.map(known -> known.signer(clock)).stream(), interceptors.stream())
                .toList(),
            new Admission(nameServers),
            loop);
    routes = new RouteCache(nameServers, loop, channels);
    routing = new LeaderRouting(loop, routes, channels);
    calls = new Calls(loop, channels, routes, routing);
    topics = new TopicLookup(loop, routes, calls);
  }

  public void start() {
    routes.start();
    loop.schedule(this::sweepChannels, CHANNEL_SWEEP_MILLIS);
  }

  public Duration callTimeout() {
    return callTimeout;
  }

  public InstantSource clock() {
    return clock;
  }

  public ClientLoop loop() {
    return loop;
  }

  public List<HostPort> nameServers() {
    return nameServers;
  }

  public Channels channels() {
    return channels;
  }

  public RouteCache routes() {
    return routes;
  }

  public LeaderRouting routing() {
    return routing;
  }

  public Calls calls() {
    return calls;
  }

  public TopicLookup topics() {
    return topics;
  }

  public boolean isClosed() {
    return closed;
  }

  /**
   * Starts a producer, consumer or reader, and closes it with the client.
   *
   * @return the resource
   * @throws ClientClosed if the client is closed
   */
  public <R extends Resource> R open(R resource) {
    synchronized (this) {
      checkOpen();
      resources.add(resource);
    }
    boolean started = false;
    try {
      resource.start();
      started = true;
    } finally {
      if (!started) {
        resource.abort("it could not be opened");
      }
    }
    return resource;
  }

  /** Called by each resource that is closed. */
  public synchronized void forget(Resource resource) {
    resources.remove(resource);
  }

  public void close() {
    List<Resource> open;
    synchronized (this) {
      if (closed) {
        return;
      }
      closed = true;
      open = List.copyOf(resources);
      resources.clear();
    }
    open.forEach(resource -> resource.abort("the client was closed"));
    routes.close();
    // Runs after the tasks that the resources have queued, so every future is completed first.
    loop.execute(() -> {
      channels.close();
      loop.close();
      calls.close();
    });
  }

  private void checkOpen() {
    if (closed) {
      throw new ClientClosed(Code.SHUTTING_DOWN, "the client is closed");
    }
  }

  private void sweepChannels() {
    if (closed) {
      return;
    }
    var wanted = routes.table().clientAddresses();
    nameServers.forEach(server -> wanted.add(server.toString()));
    routes
        .table()
        .groups()
        .forEach(group -> RouteTable.loadBalancerOf(group).ifPresent(wanted::add));
    channels.forgetAllBut(wanted);
    loop.schedule(this::sweepChannels, CHANNEL_SWEEP_MILLIS);
  }
}
