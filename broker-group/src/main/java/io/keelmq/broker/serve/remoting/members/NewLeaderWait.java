package io.keelmq.broker.serve.remoting.members;

import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The wait of a new leader for the brokers' reports. An incomplete list would make members take
 * each other's queues. A broker without Remoting clients never reports, so the leader asks each one
 * whether to wait for it, but only if a list is needed that early. Thread-safe.
 */
final class NewLeaderWait {

  /**
   * Each live broker with clients has reported by then, and a client still waits for its answer.
   */
  static final Duration LONGEST = Duration.ofMillis(2_500);

  private final ClientRoster roster;
  private final LongSupplier nanos;
  private final long endNanos;
  private final Supplier<Collection<String>> brokers;
  private final Function<String, CompletableFuture<Boolean>> hasClients;
  private final Set<String> awaited = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean begun = new AtomicBoolean();
  private final CompletableFuture<Void> over = new CompletableFuture<>();
  private volatile boolean knowsBrokers;

  /**
   * Created when the term begins.
   *
   * @param hasClients asks a broker to report; fails if it cannot be reached
   */
  NewLeaderWait(
      ClientRoster roster,
      LongSupplier nanos,
      Supplier<Collection<String>> brokers,
      Function<String, CompletableFuture<Boolean>> hasClients) {
    this.roster = roster;
    this.nanos = nanos;
    this.endNanos = nanos.getAsLong() + LONGEST.toNanos();
    this.brokers = brokers;
    this.hasClients = hasClients;
  }

  /**
   * Asks the brokers. Returns true once, if {@link #check} has to run after {@link #leftMillis}.
   */
  boolean begin() {
    check();
    if (over.isDone() || begun.getAndSet(true)) {
      return false;
    }
    Collection<String> all = brokers.get();
    awaited.addAll(all);
    knowsBrokers = true;
    for (String broker : all) {
      var _ =
          hasClients
              .apply(broker)
              .whenComplete((has, failure) -> {
                if (failure != null || !has) {
                  awaited.remove(broker);
                }
                check();
              });
    }
    return true;
  }

  long leftMillis() {
    return Math.max(0, Duration.ofNanos(endNanos - nanos.getAsLong()).toMillis() + 1);
  }

  /** Called after each report. */
  void check() {
    if (!over.isDone()
        && (nanos.getAsLong() - endNanos >= 0 || (knowsBrokers && roster.hasReportsOf(awaited)))) {
      over.complete(null);
    }
  }

  /** Never fails. */
  CompletableFuture<Void> over() {
    return over;
  }
}
