package io.keelmq.broker.serve.remoting.pop;

import io.keelmq.remoting.Connection;
import io.keelmq.remoting.Request;
import io.keelmq.v1.PopRequest;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The POP consumers of one connection. Owned by its loop. */
final class PopSession {

  /** Beyond it, all limits are asked for again. */
  private static final int MAX_GROUPS = 1_024;

  private record Asked(CompletableFuture<Optional<RetryLimit>> limit, long nanos) {
    boolean isNewerThan(long oldestNanos) {
      return !limit.isDone()
          || (!limit.isCompletedExceptionally()
              && limit.join().isPresent()
              && nanos - oldestNanos > 0);
    }
  }

  private final Map<String, Asked> limits = new HashMap<>();

  /** Each is an open request, and their number is limited. */
  private final Set<Pop> open = new LinkedHashSet<>();

  private PopSession() {}

  static PopSession of(Connection connection) {
    return connection.attachment(
        PopSession.class,
        () -> {
          var session = new PopSession();
          var _ = connection.closed().thenRunAsync(session::closed, connection.loop());
          return session;
        });
  }

  /**
   * @param maxAge of an earlier answer. An application can change its limit while it runs
   */
  CompletableFuture<RetryLimit> limit(
      Request request, PopRequest wanted, long nowNanos, Duration maxAge) {
    Asked asked = limits.get(wanted.getConsumerGroup());
    if (asked == null || !asked.isNewerThan(nowNanos - maxAge.toNanos())) {
      if (limits.size() >= MAX_GROUPS) {
        limits.clear();
      }
      asked = new Asked(RetryLimit.ask(request, wanted.getClientId()), nowNanos);
      limits.put(wanted.getConsumerGroup(), asked);
    }
    return asked.limit().thenApply(found -> found.orElse(RetryLimit.UNKNOWN));
  }

  void add(Pop pop) {
    open.add(pop);
  }

  void remove(Pop pop) {
    open.remove(pop);
  }

  /** The open pops of a consumer that has shut down would hide messages from the others. */
  void left(String group) {
    limits.remove(group);
    open.stream().filter(pop -> pop.isOf(group)).toList().forEach(Pop::cancel);
  }

  private void closed() {
    List.copyOf(open).forEach(Pop::cancel);
  }
}
