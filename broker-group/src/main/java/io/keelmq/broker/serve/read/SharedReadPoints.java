package io.keelmq.broker.serve.read;

import io.keelmq.broker.ReadPoint;
import io.keelmq.broker.Replica;
import io.keelmq.broker.serve.rpc.ServerContext;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Read points for callers that are not in a hurry. Each one costs a timer and a round of Raft's
 * heartbeats, so the callers whose times are close share one.
 *
 * <p>Thread-safe: the lock guards the map and its sets, and no call is made under it. Each caller
 * is an open request, and their number is limited.
 */
public final class SharedReadPoints {

  /** Read points are requested at multiples of this time. */
  private static final long GRID_MILLIS = 50;

  private record Slot(Replica replica, long millis) {}

  private final Map<Slot, Set<Consumer<ReadPoint>>> waiting = new HashMap<>();

  /** Whether the replica has reached one in time. Completes on a thread that must not do work. */
  public CompletableFuture<Boolean> reach(ServerContext home) {
    var isReached = new CompletableFuture<Boolean>();
    var unused = after(home, 0, point -> isReached.complete(point instanceof ReadPoint.Reached));
    return isReached;
  }

  /**
   * Requests one when at least this time has passed.
   *
   * @param done called on a thread that must not do work
   * @return cancels the request, unless it is under way
   */
  public Runnable after(ServerContext home, long millis, Consumer<ReadPoint> done) {
    long nowMillis = Math.floorDiv(home.now(), TimeUnit.MILLISECONDS.toNanos(1));
    var slot =
        new Slot(
            home.replica(), (Math.floorDiv(nowMillis + millis, GRID_MILLIS) + 1) * GRID_MILLIS);
    if (join(slot, done)) {
      home.callLater(() -> request(home, slot), slot.millis() - nowMillis);
    }
    return () -> leave(slot, done);
  }

  /** Returns true for the first caller. */
  private synchronized boolean join(Slot slot, Consumer<ReadPoint> done) {
    boolean isFirst = !waiting.containsKey(slot);
    waiting.computeIfAbsent(slot, first -> new LinkedHashSet<>()).add(done);
    return isFirst;
  }

  private synchronized void leave(Slot slot, Consumer<ReadPoint> done) {
    Set<Consumer<ReadPoint>> callers = waiting.get(slot);
    if (callers != null) {
      callers.remove(done);
    }
  }

  private void request(ServerContext home, Slot slot) {
    Set<Consumer<ReadPoint>> callers;
    synchronized (this) {
      callers = waiting.remove(slot);
    }
    if (!callers.isEmpty()) {
      slot.replica()
          .readPoint(
              home.leaderWait().toMillis(), point -> callers.forEach(done -> done.accept(point)));
    }
  }
}
