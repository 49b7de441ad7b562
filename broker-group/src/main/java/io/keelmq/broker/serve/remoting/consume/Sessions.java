package io.keelmq.broker.serve.remoting.consume;

import io.keelmq.broker.serve.remoting.members.Member;
import io.keelmq.remoting.Connection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The queues and the waits of one connection. Owned by its loop. */
final class Sessions {

  /** Beyond it, a queue that was not used recently is forgotten. */
  private static final int MAX_QUEUES = 8_192;

  /** For each queue. Several consumers of a process can share a connection. */
  private static final int MAX_LOOKUPS = 8;

  /** Of the groups whose first subscriptions are kept. */
  private static final int MAX_GROUPS = 16;

  /** Null before the first pull. */
  private Alarms alarms;

  /** Completes when the connection's unlocks so far have ended. Never fails. */
  CompletableFuture<?> unlocked = CompletableFuture.completedFuture(null);

  /** The topics, each with queue 0, whose reset is about to be sent to the client. */
  final Set<ConsumedQueue> resets = new HashSet<>();

  /** Not in the order of access: relinking old entries lengthens each young collection. */
  private final Map<ConsumedQueue, QueueSession> queues = new LinkedHashMap<>();

  private record Queue(String topic, int id) {}

  /** Requests for the end of a queue, or for an offset by time, name no consumer group. */
  private final Map<Queue, List<OffsetSource.Lookup>> lookups =
      new LinkedHashMap<>(16, 0.75f, true);

  /** The queues whose first offset was the last thing that the connection asked about them. */
  private final Map<Queue, Boolean> askedFirst = new LinkedHashMap<>();

  /** By group and topic, each with queue 0. */
  private final Map<ConsumedQueue, BroadcastStart> broadcasts =
      new LinkedHashMap<>(16, 0.75f, true);

  private final Map<String, Set<String>> firstTopics = new LinkedHashMap<>();

  static Sessions of(Connection connection) {
    return connection.attachment(Sessions.class, Sessions::new);
  }

  /** They close with the connection. */
  Alarms alarms(Connection connection, LongSupplier nanos) {
    if (alarms == null) {
      alarms = new Alarms(connection.loop(), nanos);
      var unused = connection.closed().thenRunAsync(alarms::close, connection.loop());
    }
    return alarms;
  }

  QueueSession at(ConsumedQueue queue) {
    QueueSession session = queues.get(queue);
    if (session == null) {
      makeSpace();
      session = new QueueSession(queue);
      queues.put(queue, session);
    }
    session.wasUsed = true;
    return session;
  }

  /** A consumer that has read on at another broker gets the checks of a new connection too. */
  void noteReturn(QueueSession session, long offset) {
    if (session.pulls() && session.source.isFromElsewhere(offset) && !sought(session.at, offset)) {
      session.source.cameBack();
      session.forgetPosition();
    }
  }

  /** A seek to a time finds its offset with one lookup, and checks it with a later one. */
  private boolean sought(ConsumedQueue at, long offset) {
    Stream<OffsetSource.Lookup> latest = latestFirst(new Queue(at.topic(), at.queue())).limit(1);
    return latest.anyMatch(OffsetSource.Lookup::checksSeek)
        || lookupOf(at, offset).filter(OffsetSource.Lookup::checksSeek).isPresent();
  }

  void lookedUpFirst(String topic, int id) {
    askedFirst.put(new Queue(topic, id), true);
    trim(askedFirst);
  }

  /** The client asks for its group's offset, so the next lookup checks no seek. */
  void askedOffset(ConsumedQueue at) {
    askedFirst.remove(new Queue(at.topic(), at.queue()));
    at(at).askedForOffset = true;
    at(at).source.asked();
    at(at).run = Optional.empty();
    at(at).requests++;
  }

  void lookedUp(String topic, int id, long offset, long askedMillis) {
    var queue = new Queue(topic, id);
    var lookup = new OffsetSource.Lookup(offset, askedMillis, askedFirst.remove(queue) != null);
    lookups.put(
        queue, Stream.concat(Stream.of(lookup), latestFirst(queue)).limit(MAX_LOOKUPS).toList());
    trim(lookups);
  }

  /** The one that has led to an offset: the latest that has found it, or else the latest of all. */
  Optional<OffsetSource.Lookup> lookupBefore(ConsumedQueue at, long offset) {
    if (lookups.isEmpty()) {
      return Optional.empty();
    }
    return lookupOf(at, offset)
        .or(() -> latestFirst(new Queue(at.topic(), at.queue())).findFirst());
  }

  /** The latest one that has found this offset. */
  Optional<OffsetSource.Lookup> lookupOf(ConsumedQueue at, long offset) {
    return latestFirst(new Queue(at.topic(), at.queue()))
        .filter(lookup -> lookup.offset() == offset)
        .findFirst();
  }

  private Stream<OffsetSource.Lookup> latestFirst(Queue queue) {
    return lookups.getOrDefault(queue, List.of()).stream();
  }

  BroadcastStart broadcastStart(ConsumedQueue at, Supplier<BroadcastStart> create) {
    BroadcastStart start =
        broadcasts.computeIfAbsent(
            new ConsumedQueue(at.group(), at.topic(), 0), first -> create.get());
    trim(broadcasts);
    return start;
  }

  /** The topics that a member had at the first call for its group. */
  Set<String> firstTopics(String group, Member member) {
    Set<String> topics = Set.copyOf(member.subscriptions().keySet());
    if (firstTopics.size() < MAX_GROUPS) {
      firstTopics.putIfAbsent(group, topics);
    }
    return firstTopics.getOrDefault(group, topics);
  }

  /** A later consumer of this group on the connection has its own start. */
  void left(String group) {
    firstTopics.remove(group);
    broadcasts.keySet().removeIf(at -> at.group().equals(group));
    ofGroup(group).forEach(session -> session.broadcast = new BroadcastStart.Place());
  }

  private static void trim(Map<?, ?> byUse) {
    if (byUse.size() > MAX_QUEUES) {
      byUse.remove(byUse.keySet().iterator().next());
    }
  }

  List<QueueSession> ofGroup(String group) {
    return queues.values().stream().filter(session -> session.at.group().equals(group)).toList();
  }

  /** The second-chance algorithm. */
  private void makeSpace() {
    while (queues.size() >= MAX_QUEUES) {
      QueueSession oldest = queues.remove(queues.keySet().iterator().next());
      if (oldest.wasUsed) {
        oldest.wasUsed = false;
        queues.put(oldest.at, oldest);
      } else {
        oldest.watch.ifPresent(QueueWatch::leaveSession);
      }
    }
  }
}
