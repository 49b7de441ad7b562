package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.remoting.Connection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** The queues and the open pulls of one connection. Owned by its loop. */
final class Sessions {

  /** Beyond it, the queue that was used least recently is forgotten. */
  private static final int MAX_QUEUES = 8_192;

  final Set<Pull> pulls = new LinkedHashSet<>();

  /** Completes when the connection's unlocks so far have ended. Never fails. */
  CompletableFuture<?> unlocked = CompletableFuture.completedFuture(null);

  /** The topics, each with queue 0, whose reset is about to be sent to the client. */
  final Set<ConsumedQueue> resets = new HashSet<>();

  private final Map<ConsumedQueue, QueueSession> queues = new LinkedHashMap<>(16, 0.75f, true);

  private record Queue(String topic, int id) {}

  /** Requests for the end of a queue, or for an offset by time, name no consumer group. */
  private final Map<Queue, OffsetSource.Lookup> lookups = new LinkedHashMap<>(16, 0.75f, true);

  /** The queues whose first offset was the last thing that the connection asked about them. */
  private final Map<Queue, Boolean> askedFirst = new LinkedHashMap<>();

  static Sessions of(Connection connection) {
    return connection.attachment(
        Sessions.class,
        () -> {
          var sessions = new Sessions();
          var unused = connection.closed().thenRunAsync(sessions::closed, connection.loop());
          return sessions;
        });
  }

  QueueSession at(ConsumedQueue queue) {
    QueueSession session = queues.computeIfAbsent(queue, QueueSession::new);
    trim(queues);
    return session;
  }

  void lookedUpFirst(String topic, int id) {
    askedFirst.put(new Queue(topic, id), true);
    trim(askedFirst);
  }

  /** The client asks for its group's offset, so the next lookup checks no seek. */
  void askedOffset(ConsumedQueue at) {
    askedFirst.remove(new Queue(at.topic(), at.queue()));
    at(at).source.asked();
  }

  void lookedUp(String topic, int id, long offset, long askedMillis) {
    var queue = new Queue(topic, id);
    lookups.put(
        queue, new OffsetSource.Lookup(offset, askedMillis, askedFirst.remove(queue) != null));
    trim(lookups);
  }

  Optional<OffsetSource.Lookup> lastLookup(ConsumedQueue at) {
    return Optional.ofNullable(lookups.get(new Queue(at.topic(), at.queue())));
  }

  private static void trim(Map<?, ?> byUse) {
    if (byUse.size() > MAX_QUEUES) {
      byUse.remove(byUse.keySet().iterator().next());
    }
  }

  List<QueueSession> ofGroup(String group) {
    return queues.values().stream().filter(session -> session.at.group().equals(group)).toList();
  }

  private void closed() {
    List.copyOf(pulls).forEach(Pull::abandon);
  }
}
