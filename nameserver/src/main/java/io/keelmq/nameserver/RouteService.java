package io.keelmq.nameserver;

import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.keelmq.common.Observers;
import io.keelmq.common.StatusDetails;
import io.keelmq.server.Metrics;
import io.keelmq.server.RateLimitedLog;
import io.keelmq.v1.Code;
import io.keelmq.v1.GetRoutesRequest;
import io.keelmq.v1.Routes;
import io.keelmq.v1.TopicChanges;
import io.keelmq.v1.WatchRoutesRequest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Sends the routes to clients: once, or all of them and then the groups that change. A watcher that
 * reads slowly skips versions; one that does not read at all costs the one message that waits in
 * its connection.
 *
 * <p>A watcher that asks for it gets the changes of a list of topics instead of the list.
 *
 * <p>Leaders and replicas come first, because clients wait for them. Long lists of topics take
 * milliseconds for each watcher. They follow one watcher at a time, and take only a part of the
 * thread's time: while many topics are created, a watcher gets many of them at once. A client that
 * misses a topic asks a broker.
 *
 * <p>The {@code routes} thread owns the watchers and sends to them. Other threads only schedule
 * that, with at most one task pending.
 */
final class RouteService {

  static final int MAX_WATCHERS = 4_096;

  /** Up to this many topics are sent with the leaders. */
  static final int FEW_TOPICS = 100;

  /** After longer lists, the next watcher waits for this many times the time that they took. */
  private static final int PAUSE_FACTOR = 4;

  /** Topics have similar names and queues: they become five to fifteen times smaller. */
  private static final int COMPRESSED_FROM_BYTES = 16 << 10;

  private final RouteDirectory directory;
  private final RoutesThread routesThread;
  private final LongSupplier clockMillis;
  private final Set<Watcher> watchers = new HashSet<>();
  // Watchers without routes yet.
  private final Deque<Watcher> arrived = new ArrayDeque<>();
  // Watchers with an old list of many topics; the first one has waited longest.
  private final Set<Watcher> outdated = new LinkedHashSet<>();
  private boolean updating;
  private final RateLimitedLog rationed;
  private final AtomicInteger open = new AtomicInteger();
  private final AtomicBoolean feedingAll = new AtomicBoolean();
  private final AtomicLong rightsVersion = new AtomicLong();
  private boolean closed;

  /**
   * @param clockMillis monotonic; of any origin
   */
  RouteService(
      RouteDirectory directory,
      RoutesThread routesThread,
      LongSupplier clockMillis,
      Metrics metrics) {
    this.directory = directory;
    this.routesThread = routesThread;
    this.clockMillis = clockMillis;
    this.rationed = new RateLimitedLog(LoggerFactory.getLogger(RouteService.class), clockMillis);
    metrics.gauge("keelmq_nameserver_watchers", "Clients that watch the routes.", open::get);
  }

  void get(GetRoutesRequest request, boolean isOuter, StreamObserver<Routes> out) {
    Routes routes = request.getOnlyReplicas() ? directory.onlyReplicas() : directory.routes();
    Observers.respond(out, isOuter ? routes.toBuilder().setOuter(true).build() : routes);
  }

  void watch(WatchRoutesRequest request, boolean isOuter, StreamObserver<Routes> out) {
    var observer = (ServerCallStreamObserver<Routes>) out;
    if (open.incrementAndGet() > MAX_WATCHERS) {
      open.decrementAndGet();
      observer.onError(
          StatusDetails.toException(
              Code.TOO_MANY_REQUESTS,
              MAX_WATCHERS + " clients watch this name server, which is the maximum: use another"));
      return;
    }
    observer.setCompression("gzip");
    var watcher = new Watcher(observer, request.getTakesTopicChanges(), isOuter);
    observer.setOnReadyHandler(watcher::feedSoon);
    observer.setOnCancelHandler(() -> routesThread.execute(() -> remove(watcher)));
    routesThread.execute(() -> add(watcher));
  }

  /** Schedules a push after a change of the routes. Does not block; any thread may call it. */
  void changed() {
    if (feedingAll.compareAndSet(false, true)) {
      routesThread.execute(() -> {
        // Reset before the routes are read: any later change schedules another push.
        feedingAll.set(false);
        watchers.stream().filter(watcher -> watcher.greeted).forEach(Watcher::feed);
      });
    }
  }

  /**
   * Users see only the topics on which they have a right, so the next list of each group has to be
   * whole. Any thread.
   */
  void rightsChanged() {
    rightsVersion.incrementAndGet();
  }

  /** Ends all watches with SHUTTING_DOWN. On the routes thread. */
  void close() {
    closed = true;
    for (Watcher watcher : watchers) {
      watcher.endShuttingDown();
    }
    open.addAndGet(-watchers.size());
    watchers.clear();
    arrived.clear();
    outdated.clear();
  }

  private void add(Watcher watcher) {
    if (closed) {
      open.decrementAndGet();
      watcher.endShuttingDown();
      return;
    }
    watchers.add(watcher);
    arrived.add(watcher);
    // Each in a task of its own, so that changes of leaders do not wait for hundreds of clients.
    routesThread.execute(this::greetNext);
    if (watcher.observer.isCancelled()) {
      // The call may have been cancelled before the watcher was added.
      remove(watcher);
    }
  }

  private void greetNext() {
    Watcher next = arrived.poll();
    if (next != null) {
      next.feed();
    }
  }

  private void updateSoon(Watcher watcher) {
    outdated.add(watcher);
    if (!updating) {
      updating = true;
      routesThread.execute(this::updateNext);
    }
  }

  private void updateNext() {
    Iterator<Watcher> next = outdated.iterator();
    if (!next.hasNext()) {
      updating = false;
      return;
    }
    Watcher watcher = next.next();
    next.remove();
    long startMillis = clockMillis.getAsLong();
    watcher.feed(true);
    long tookMillis = clockMillis.getAsLong() - startMillis;
    routesThread.executeAfter(PAUSE_FACTOR * tookMillis, this::updateNext);
  }

  private void remove(Watcher watcher) {
    if (watchers.remove(watcher)) {
      open.decrementAndGet();
      arrived.remove(watcher);
      outdated.remove(watcher);
    }
  }

  /** One client's watch. Only the routes thread sends to it. */
  private final class Watcher {

    private final ServerCallStreamObserver<Routes> observer;
    private final AtomicBoolean feeding = new AtomicBoolean();
    // What the client has, by group.
    private final Map<String, PublishedRoute> sent = new HashMap<>();

    // The version of the rights with which the client got the topics, by group.
    private final Map<String, Long> sentRights = new HashMap<>();
    private final boolean takesChanges;
    private final boolean isOuter;
    private boolean greeted;
    private boolean sentWarmingUp;

    Watcher(ServerCallStreamObserver<Routes> observer, boolean takesChanges, boolean isOuter) {
      this.isOuter = isOuter;
      this.takesChanges = takesChanges;
      this.observer = observer;
    }

    void feedSoon() {
      if (feeding.compareAndSet(false, true)) {
        routesThread.execute(() -> {
          feeding.set(false);
          feed();
        });
      }
    }

    /** Sends everything the first time, and then changes, except those of many topics. */
    void feed() {
      feed(!greeted);
    }

    void feed(boolean withManyTopics) {
      // If it is not ready, the onReady handler sends the newest version later.
      if (closed || observer.isCancelled() || !observer.isReady()) {
        return;
      }
      RouteSnapshot now = directory.watched();
      long rights = rightsVersion.get();
      // All lists together: if a topic moved from one to another, the client must not miss it.
      boolean withTopics =
          withManyTopics
              || (!outdated.contains(this)
                  && now.groups().stream().mapToInt(group -> newTopics(group, rights)).sum()
                      <= FEW_TOPICS);
      var message =
          Routes.newBuilder()
              .setWarmingUp(now.warmingUp())
              .setVersion(now.version())
              .setOuter(isOuter);
      for (PublishedRoute group : now.groups()) {
        PublishedRoute known = known(group);
        if (withTopics && known.topics() != group.topics()) {
          message.addGroups(getsChanges(group, rights) ? group.since(known) : group.whole());
          sentRights.put(group.name(), rights);
          sent.put(group.name(), group);
        } else if (!known.replicas().equals(group.replicas())) {
          message.addGroups(group.replicas());
          sent.put(group.name(), known.with(group.replicas()));
        }
      }
      if (!greeted || message.getGroupsCount() > 0 || sentWarmingUp != now.warmingUp()) {
        greeted = true;
        sentWarmingUp = now.warmingUp();
        send(message.build());
      }
      if (!withTopics) {
        updateSoon(this);
      }
    }

    private int newTopics(PublishedRoute group, long rights) {
      if (known(group).topics() == group.topics()) {
        return 0;
      }
      if (!getsChanges(group, rights)) {
        return group.topics().size();
      }
      TopicChanges changes = group.topics().changesSince(known(group).topics());
      return changes.getChangedCount() + changes.getDeletedCount();
    }

    private boolean getsChanges(PublishedRoute group, long rights) {
      return takesChanges && sentRights.getOrDefault(group.name(), -1L) == rights;
    }

    private PublishedRoute known(PublishedRoute group) {
      return sent.getOrDefault(group.name(), PublishedRoute.NONE);
    }

    private void send(Routes routes) {
      observer.setMessageCompression(routes.getSerializedSize() >= COMPRESSED_FROM_BYTES);
      try {
        observer.onNext(routes);
      } catch (OutOfMemoryError e) {
        // gRPC has ended this call, and its client tries again. The others must get their routes.
        rationed.write(
            Level.WARN,
            "memory",
            "no direct memory for the routes of a client: %s".formatted(e.getMessage()));
      }
    }

    void endShuttingDown() {
      if (!observer.isCancelled()) {
        observer.onError(
            StatusDetails.toException(
                Code.SHUTTING_DOWN, "this name server stops: watch another, or retry later"));
      }
    }
  }
}
