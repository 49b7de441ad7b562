package io.keelmq.client.route;

import io.grpc.CallOptions;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ClientResponseObserver;
import io.keelmq.client.ClientClosed;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.Unavailable;
import io.keelmq.common.HostPort;
import io.keelmq.route.OuterRoutes;
import io.keelmq.route.RouteTable;
import io.keelmq.route.TopicLayout;
import io.keelmq.route.WatchedRoutes;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.Code;
import io.keelmq.v1.NameServerGrpc;
import io.keelmq.v1.Routes;
import io.keelmq.v1.WatchRoutesRequest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The routes to all groups. It watches all name servers in parallel, and keeps known routes when a
 * name server fails, restarts or warms up. Owned by the loop; any thread may call {@link #table}
 * and {@link #await}.
 */
public final class RouteCache {

  private static final Logger LOG = LoggerFactory.getLogger(RouteCache.class);

  /**
   * The maximum number of topics that are known from brokers' answers and not yet from the routes.
   */
  static final int MAX_HINTS = 1_024;

  private static final Duration YOUNG = Duration.ofSeconds(10);
  private static final long YOUNG_RETRY_MILLIS = 150;

  private final ClientLoop loop;
  private final Channels channels;
  private final List<Watch> watches = new ArrayList<>();
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final Object changed = new Object();
  private final Map<String, TopicLayout> hints =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, TopicLayout> eldest) {
          return size() > MAX_HINTS;
        }
      };
  private volatile RouteTable table = RouteTable.EMPTY;
  private volatile boolean closed;

  /** Set before the loop opens the watches. */
  private long startNanos;

  RouteCache(List<HostPort> nameServers, ClientLoop loop, Channels channels) {
    this.loop = loop;
    this.channels = channels;
    nameServers.forEach(server -> watches.add(new Watch(server.toString())));
  }

  void start() {
    startNanos = loop.nanoTime();
    loop.execute(() -> watches.forEach(Watch::open));
  }

  public RouteTable table() {
    return table;
  }

  /** The listener is called on the loop after each change. */
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  public void removeListener(Runnable listener) {
    listeners.remove(listener);
  }

  /** The group for calls that name none: the first initialized one. */
  public Optional<BrokerGroupRoute> defaultGroup() {
    return table.groups().stream().filter(RouteTable::isInitialized).findFirst();
  }

  /** The queues of a topic, from the routes or from a broker's recent answer; empty if unknown. */
  public Optional<TopicLayout> topic(String name) {
    Optional<TopicLayout> known = table.topic(name);
    if (known.isPresent() && hints.isEmpty()) {
      return known;
    }
    synchronized (hints) {
      TopicLayout hint = hints.get(name);
      if (hint != null && known.filter(route -> !isNewer(hint, route)).isPresent()) {
        hints.remove(name);
        return known;
      }
      return hint != null ? Optional.of(hint) : known;
    }
  }

  private static boolean isNewer(TopicLayout hint, TopicLayout route) {
    return hint.version() > route.version() || hint.queues() > route.queues();
  }

  /** Records a topic from a broker's answer, which precedes the route update. */
  void hint(TopicLayout topic) {
    synchronized (hints) {
      hints.put(topic.topic(), topic);
    }
  }

  public void forgetHint(String topic) {
    synchronized (hints) {
      hints.remove(topic);
    }
  }

  /**
   * Waits until the routes satisfy the predicate.
   *
   * @return false if the time expired first, or if called on the loop, which must not block
   */
  public boolean await(Predicate<RouteTable> satisfied, Duration timeout) {
    if (satisfied.test(table)) {
      return true;
    }
    if (loop.isCurrent()) {
      return false;
    }
    long deadline = loop.nanoTime() + timeout.toNanos();
    return await(() -> satisfied.test(table), () -> deadline);
  }

  /**
   * @param deadlineNanos evaluated again after each change
   */
  private boolean await(BooleanSupplier satisfied, LongSupplier deadlineNanos) {
    synchronized (changed) {
      while (!satisfied.getAsBoolean()) {
        if (closed) {
          throw new ClientClosed(Code.SHUTTING_DOWN, "the client was closed");
        }
        if (table.groups().isEmpty() && channels.refusal().isPresent()) {
          throw new RequestRejected(Code.INVALID_ARGUMENT, channels.refusal().get());
        }
        long left = deadlineNanos.getAsLong() - loop.nanoTime();
        if (left <= 0) {
          return false;
        }
        try {
          changed.wait(left / 1_000_000 + 1);
        } catch (InterruptedException e) {
          Thread.currentThread().interrupt();
          throw new Unavailable(Code.NO_LEADER, "interrupted while waiting for routes", e);
        }
      }
    }
    return true;
  }

  /**
   * Waits for any answer of a name server: one that is warming up or knows no broker belongs to a
   * starting cluster.
   *
   * @param patience while no name server accepts connections
   * @param timeout if one does, and does not answer
   * @throws Unavailable with each name server and its reason
   */
  public void awaitNameServer(Duration patience, Duration timeout) {
    long start = loop.nanoTime();
    boolean answered =
        await(
            () -> watches.stream().anyMatch(watch -> watch.reached),
            () -> {
              boolean allRefuse = watches.stream().allMatch(watch -> watch.refused);
              return start + (allRefuse ? patience : timeout).toNanos();
            });
    if (!answered) {
      throw new Unavailable(Code.NO_LEADER, "no name server answers: " + statuses());
    }
  }

  /** Why there is no route, for error messages. */
  public String problem() {
    if (table.onlyUninitialized()) {
      return "the broker group is not initialized: run `keelmq cluster init`";
    }
    return "no route to a broker group; name servers: " + statuses();
  }

  private String statuses() {
    return watches.stream()
        .map(watch -> watch.address + ": " + watch.status)
        .collect(Collectors.joining("; "));
  }

  void close() {
    closed = true;
    synchronized (changed) {
      changed.notifyAll();
    }
  }

  private void take(Watch from, Routes routes) {
    from.backoff.reset();
    from.status =
        routes.getWarmingUp()
            ? "warming up, try again in a few seconds"
            : "no broker reports to it, start the brokers";
    RouteTable before = table;
    // Only adds and updates routes: an empty answer removes none, even after the warm-up.
    RouteTable after =
        from.watched.merge(before, routes.getOuter() ? seenFromOutside(routes) : routes);
    if (routes.getOuter()) {
      // Before the table, whose readers connect at once.
      channels.reachAt(OuterRoutes.addresses(after.groups()));
    }
    table = after;
    // After the table: callers that wait for an answer use it at once.
    from.answered(true);
    if (after == before) {
      return;
    }
    channels.hurry(after.clientAddresses());
    listeners.forEach(Runnable::run);
  }

  private static Routes seenFromOutside(Routes routes) {
    return routes.toBuilder()
        .clearGroups()
        .addAllGroups(routes.getGroupsList().stream().map(OuterRoutes::of).toList())
        .build();
  }

  /** The watch on one name server, reopened for as long as the client lives. */
  private final class Watch implements ClientResponseObserver<WatchRoutesRequest, Routes> {
    final String address;
    final WatchedRoutes watched = new WatchedRoutes();
    final RetryPolicy backoff = RetryPolicy.forRoutes();
    volatile String status = "no answer yet";

    /** True once the name server has answered. Guarded by {@code changed}. */
    boolean reached;

    /** True if the last attempt was refused a connection. Guarded by {@code changed}. */
    boolean refused;

    Watch(String address) {
      this.address = address;
    }

    void open() {
      if (closed) {
        return;
      }
      ClientCalls.asyncServerStreamingCall(
          channels
              .of("", address)
              .newCall(NameServerGrpc.getWatchRoutesMethod(), CallOptions.DEFAULT),
          watched.begin(),
          this);
    }

    @Override
    public void beforeStart(ClientCallStreamObserver<WatchRoutesRequest> call) {}

    @Override
    public void onNext(Routes routes) {
      loop.execute(() -> take(this, routes));
    }

    @Override
    public void onError(Throwable failure) {
      loop.execute(() -> {
        ended(Failures.reason(failure));
        answered(!Failures.neverSent(failure));
      });
    }

    @Override
    public void onCompleted() {
      loop.execute(() -> ended("it ended the watch"));
    }

    /**
     * Retries faster at first: clients and scripts often start at the same time as their cluster.
     */
    private long retryMillis() {
      long usual = backoff.nextDelayMillis();
      boolean young = loop.nanoTime() - startNanos < YOUNG.toNanos();
      return young ? Math.min(usual, YOUNG_RETRY_MILLIS) : usual;
    }

    private void answered(boolean now) {
      synchronized (changed) {
        reached |= now;
        refused = !now;
        changed.notifyAll();
      }
    }

    private void ended(String reason) {
      if (closed) {
        return;
      }
      status = "unreachable (" + reason + ")";
      // Callers that wait for routes must see at once that this client is refused.
      synchronized (changed) {
        changed.notifyAll();
      }
      LOG.debug("route watch ended nameServer={} reason={}", address, reason);
      loop.schedule(
          () -> {
            if (!closed) {
              // gRPC's own delay between connection attempts grows to two minutes.
              channels.at(address).resetConnectBackoff();
              open();
            }
          },
          retryMillis());
    }
  }
}
