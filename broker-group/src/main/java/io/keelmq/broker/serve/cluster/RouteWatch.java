package io.keelmq.broker.serve.cluster;

import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.HostPort;
import io.keelmq.common.StatusDetails;
import io.keelmq.edge.guard.MemberCalls;
import io.keelmq.route.RouteTable;
import io.keelmq.route.WatchedRoutes;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Timing;
import io.keelmq.v1.NameServerGrpc;
import io.keelmq.v1.Routes;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Watches the routes of all name servers, each on a connection of its own, and merges them. A name
 * server that fails or restarts removes nothing. Owned by its thread; any thread may read.
 */
public final class RouteWatch implements KnownRoutes, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RouteWatch.class);
  private static final long CLOSE_MILLIS = 300;
  private static final int MAX_ROUTES_BYTES = 16 << 20;

  private final long retryMillis;
  private final ScheduledExecutorService thread;
  private final List<Watch> watches;
  private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
  private final DoubleSupplier jitter;
  private final CountDownLatch firstAnswer;
  private volatile RouteTable table = RouteTable.EMPTY;
  private volatile boolean complete;

  /**
   * @param nameServers may be empty: then no other group is known
   * @param jitter returns 0 (inclusive) to 1 (exclusive); spreads the reconnects of many brokers
   * @param memberCalls authenticates this broker
   */
  public RouteWatch(
      List<HostPort> nameServers,
      DoubleSupplier jitter,
      MemberCalls memberCalls,
      Scheduler scheduler,
      Timing timing) {
    this.jitter = jitter;
    this.complete = nameServers.isEmpty();
    this.firstAnswer = new CountDownLatch(nameServers.isEmpty() ? 0 : 1);
    this.retryMillis = timing.round().toMillis();
    this.thread = scheduler.timer("routes");
    this.watches = nameServers.stream().map(server -> new Watch(server, memberCalls)).toList();
  }

  /** Returns at once, whether or not a name server can be reached. */
  public void start() {
    thread.execute(() -> watches.forEach(Watch::open));
  }

  /**
   * Blocks until a name server has sent complete routes, all have failed or are warming up, or the
   * time is over.
   */
  public void awaitFirstAnswer(Duration limit) {
    try {
      if (!firstAnswer.await(limit.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("no name server has sent its routes within {} ms", limit.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Whether {@link #awaitFirstAnswer} returns at once. */
  boolean hasFirstAnswer() {
    return firstAnswer.getCount() == 0;
  }

  @Override
  public RouteTable table() {
    return table;
  }

  @Override
  public boolean isComplete() {
    return complete;
  }

  @Override
  public void onChange(Runnable listener) {
    listeners.add(listener);
  }

  private void take(WatchedRoutes watched, Routes routes) {
    RouteTable before = table;
    table = watched.merge(before, routes);
    complete |= !routes.getWarmingUp();
    if (table != before) {
      listeners.forEach(Runnable::run);
    }
  }

  /** Waits for about a second at most. */
  @Override
  public void close() {
    watches.forEach(watch -> watch.channel.shutdownNow());
    try {
      for (Watch watch : watches) {
        // Its last callbacks need the thread.
        watch.channel.awaitTermination(CLOSE_MILLIS, TimeUnit.MILLISECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    thread.shutdownNow();
  }

  /** The watch on one name server, which is opened again whenever it ends. */
  private final class Watch implements StreamObserver<Routes> {

    private final HostPort server;
    private final ManagedChannel channel;
    private final WatchedRoutes watched = new WatchedRoutes();
    private boolean hasReplied;

    Watch(HostPort server, MemberCalls memberCalls) {
      this.server = server;
      this.channel = memberCalls.toNameServer(server, thread, MAX_ROUTES_BYTES);
    }

    void open() {
      // gRPC's own delay between connection attempts grows to two minutes.
      channel.resetConnectBackoff();
      NameServerGrpc.newStub(channel).watchRoutes(watched.begin(), this);
    }

    @Override
    public void onNext(Routes routes) {
      take(watched, routes);
      replied();
    }

    @Override
    public void onError(Throwable failure) {
      LOG.debug("no routes from {}: {}", server, StatusDetails.fromThrowable(failure).getMessage());
      openLater();
    }

    @Override
    public void onCompleted() {
      openLater();
    }

    private void replied() {
      hasReplied = true;
      if (complete || watches.stream().allMatch(watch -> watch.hasReplied)) {
        firstAnswer.countDown();
      }
    }

    private void openLater() {
      replied();
      if (channel.isShutdown()) {
        return;
      }
      try {
        thread.schedule(
            this::open,
            (long) (retryMillis * (0.5 + 0.5 * jitter.getAsDouble())),
            TimeUnit.MILLISECONDS);
      } catch (RejectedExecutionException e) {
        LOG.debug("the watch on {} ends with this broker", server);
      }
    }
  }
}
