package io.keelmq.broker.serve.read;

import io.keelmq.broker.ReadPoint;
import io.keelmq.broker.Replica;
import io.keelmq.broker.serve.rpc.ServerContext;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Consumer;

/**
 * Read points for callers that are not in a hurry. Each one costs a round of Raft's heartbeats, so
 * the callers of a short time share one. It is requested after the last of them has asked.
 *
 * <p>Thread-safe: the lock guards the map and its lists, and no call is made under it. Each caller
 * is an open request, and their number is limited.
 */
public final class SharedReadPoints {

  private static final long GATHER_MILLIS = 20;

  private final Map<Replica, List<Consumer<ReadPoint>>> gathering = new HashMap<>();

  /** For a Fetch that continues on an executor. */
  public QueueReads.Confirmation confirmation(ServerContext home, Executor next) {
    return done -> ask(home, point -> next.execute(() -> done.accept(point)));
  }

  /** Whether the replica has reached one in time. Completes on a thread that must not do work. */
  public CompletableFuture<Boolean> reach(ServerContext home) {
    var isReached = new CompletableFuture<Boolean>();
    ask(home, point -> isReached.complete(point instanceof ReadPoint.Reached));
    return isReached;
  }

  private void ask(ServerContext home, Consumer<ReadPoint> done) {
    if (join(home.replica(), done)) {
      home.callLater(() -> request(home), GATHER_MILLIS);
    }
  }

  /** Returns true for the first caller. */
  private synchronized boolean join(Replica replica, Consumer<ReadPoint> done) {
    List<Consumer<ReadPoint>> callers =
        gathering.computeIfAbsent(replica, first -> new ArrayList<>());
    callers.add(done);
    return callers.size() == 1;
  }

  private void request(ServerContext home) {
    List<Consumer<ReadPoint>> callers;
    synchronized (this) {
      callers = gathering.remove(home.replica());
    }
    home.replica()
        .readPoint(
            home.leaderWait().toMillis(), point -> callers.forEach(done -> done.accept(point)));
  }
}
