package io.keelmq.broker.serve.consume;

import io.keelmq.broker.state.model.FilterText;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Lists the clients that consume a topic in a consumer group on this leader. A polling client stays
 * listed between two polls. Thread-safe.
 */
final class ConsumerGroupMembers {

  /** Clients beyond this limit are served but not listed. */
  static final int MAX_LISTED = 10_000;

  private static final long BETWEEN_POLLS_NANOS = TimeUnit.SECONDS.toNanos(60);

  /**
   * @param filter absent if the consumer's protocol has none
   */
  record Member(String clientId, Optional<FilterText> filter) {}

  /**
   * @param open number of the client's open streams and polls
   * @param untilNanos how long it is listed when none is open
   */
  private record Seen(Optional<FilterText> filter, int open, long untilNanos) {}

  private final Map<String, Seen> clients = new ConcurrentHashMap<>();

  void joined(Attachment stream, long nowNanos) {
    if (clients.size() >= MAX_LISTED && !clients.containsKey(stream.clientId())) {
      clients.values().removeIf(seen -> isOver(seen, nowNanos));
      if (clients.size() >= MAX_LISTED) {
        return;
      }
    }
    clients.merge(
        stream.clientId(),
        new Seen(stream.filter().text(), 1, nowNanos),
        (before, now) -> new Seen(now.filter(), before.open() + 1, nowNanos));
  }

  void left(Attachment stream, long nowNanos) {
    long untilNanos = nowNanos + (stream.isPoll() ? BETWEEN_POLLS_NANOS : 0);
    clients.computeIfPresent(
        stream.clientId(),
        (same, seen) -> new Seen(seen.filter(), Math.max(0, seen.open() - 1), untilNanos));
  }

  private static boolean isOver(Seen seen, long nowNanos) {
    return seen.open() == 0 && seen.untilNanos() - nowNanos <= 0;
  }

  /** Returns the members sorted by client id. */
  List<Member> list(long nowNanos) {
    var members = new ArrayList<Member>();
    clients.forEach((clientId, seen) -> {
      if (!isOver(seen, nowNanos)) {
        members.add(new Member(clientId, seen.filter()));
      }
    });
    members.sort((one, other) -> one.clientId().compareTo(other.clientId()));
    return members;
  }
}
