package io.keelmq.broker.serve.remoting;

import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** Lets the pulls of one second share a call to another broker, and its result. Thread-safe. */
public final class RecentCalls<Q, R> {

  public static final Duration REUSE = Duration.ofSeconds(1);

  private static final int MAX_CALLS = 256;

  private record Call<R>(CompletableFuture<R> result, long beganNanos) {}

  private final Function<Q, CompletableFuture<R>> callee;
  private final LongSupplier nanos;

  // The oldest first. Guarded by itself.
  private final Map<Q, Call<R>> calls = new LinkedHashMap<>();

  /**
   * @param callee does not throw
   */
  public RecentCalls(Function<Q, CompletableFuture<R>> callee, LongSupplier nanos) {
    this.callee = callee;
    this.nanos = nanos;
  }

  /** Empty if there are too many recent calls to begin another one. */
  public Optional<CompletableFuture<R>> call(Q request) {
    var call = new Call<R>(new CompletableFuture<>(), nanos.getAsLong());
    synchronized (calls) {
      expire();
      if (calls.containsKey(request)) {
        return Optional.of(calls.get(request).result());
      }
      if (calls.size() >= MAX_CALLS) {
        return Optional.empty();
      }
      calls.put(request, call);
    }
    var _ =
        callee
            .apply(request)
            .whenComplete((result, failure) -> {
              if (failure == null) {
                call.result().complete(result);
              } else {
                call.result().completeExceptionally(failure);
              }
            });
    return Optional.of(call.result());
  }

  /** The same, but beyond the bound the caller gets a call of its own. */
  public CompletableFuture<R> callAnyway(Q request) {
    return call(request).orElseGet(() -> callee.apply(request));
  }

  public void expire() {
    synchronized (calls) {
      long now = nanos.getAsLong();
      Iterator<Call<R>> oldest = calls.values().iterator();
      while (oldest.hasNext() && now - oldest.next().beganNanos() >= REUSE.toNanos()) {
        oldest.remove();
      }
    }
  }
}
