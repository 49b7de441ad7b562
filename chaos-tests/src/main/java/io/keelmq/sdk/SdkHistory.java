package io.keelmq.sdk;

import io.keelmq.chaos.checks.Event;
import io.keelmq.chaos.checks.Event.Call;
import io.keelmq.chaos.checks.Event.Got;
import io.keelmq.chaos.workload.History;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;

/**
 * Records the lines of a program of {@code src/test/sdk/README.md} in a {@link History}, and
 * follows its progress. Thread-safe.
 */
public final class SdkHistory {

  private static final int SENDS_OF_A_KIND = 10;
  private static final int CALL_WORDS = 6;
  private static final int GOT_WORDS = 4;
  private static final int EXAMPLES = 10;

  /** Calls and consumers. Not the recall, which some SDKs send through a name server. */
  private static final List<String> WORK =
      List.of(
          "send-normal",
          "send-fifo",
          "send-delay",
          "send-transaction",
          "commit",
          "push",
          "ordered");

  /** The messages that a consumer has received, and the acknowledged ones that it still lacks. */
  private static final class Deliveries {
    final Set<String> got = new HashSet<>();
    final Set<String> owed = new HashSet<>();

    /** A message may arrive before its send has returned. */
    void expect(String key) {
      if (!got.contains(key)) {
        owed.add(key);
      }
    }

    void add(String key) {
      got.add(key);
      owed.remove(key);
    }
  }

  private final History history;

  /** Of the push consumer and the ordered consumer together. */
  private final Deliveries consumed = new Deliveries();

  /** Further consumers that must each get all messages, such as a broadcast consumer. */
  private final Map<String, Deliveries> readers = new TreeMap<>();

  private final Set<String> committed = new HashSet<>();
  private final Map<String, Long> latest = new HashMap<>();

  /** By kind, when the latest successful calls began. */
  private final Map<String, Queue<Long>> recent = new HashMap<>();

  private final Map<String, Long> restarts = new TreeMap<>();
  private long sent;
  private long failed;
  private final List<String> rest = new ArrayList<>();

  public SdkHistory(History history) {
    this.history = history;
  }

  public synchronized void line(String line) {
    history.add(now -> parse(line, now));
  }

  private Event parse(String line, long now) {
    String[] words = line.split("\t", CALL_WORDS);
    if (words.length == CALL_WORDS && words[0].equals("call")) {
      return follow(
          new Call(
              words[1],
              words[2],
              Long.parseLong(words[3]),
              Long.parseLong(words[4]),
              words[5],
              now));
    } else if (words.length == GOT_WORDS && words[0].equals("got")) {
      return follow(new Got(words[1], words[2], Long.parseLong(words[3]), now));
    } else if (words.length == 2 && words[0].equals("reader")) {
      readers.put(words[1], new Deliveries());
    } else if (words.length == 3 && words[0].equals("read")) {
      readers.get(words[1]).add(words[2]);
    } else if (words.length == 2 && words[0].equals("restart")) {
      restarts.merge(words[1], 1L, Long::sum);
    } else {
      rest.add(line);
    }
    return new Event.Printed(line, now);
  }

  private Call follow(Call call) {
    if (call.isOk()) {
      latest.merge(call.kind(), call.beganMillis(), Math::max);
      Queue<Long> begins = recent.computeIfAbsent(call.kind(), kind -> new PriorityQueue<>());
      begins.add(call.beganMillis());
      if (begins.size() > SENDS_OF_A_KIND) {
        begins.remove();
      }
    }
    if (call.isSend() && call.isOk()) {
      sent++;
      readers.values().forEach(reader -> reader.expect(call.key()));
      // Recalled messages are delivered only if the recall failed, and much later.
      if (!call.key().startsWith("recall-")) {
        consumed.expect(call.key());
      }
    } else if (call.isSend()) {
      failed++;
    } else if (call.isOk() && call.kind().equals("commit")) {
      committed.add(call.key());
    }
    return call;
  }

  private Got follow(Got message) {
    boolean fifo = message.isOrdered() && !message.consumer().equals("lite");
    latest.merge(fifo ? "ordered" : message.consumer(), message.atMillis(), Math::max);
    consumed.add(message.key());
    return message;
  }

  /** The number of successful sends. */
  public synchronized long sent() {
    return sent;
  }

  /** The number of failed sends. */
  public synchronized long failed() {
    return failed;
  }

  /** Whether every kind of send succeeded, and each consumer got a message, after a time. */
  public synchronized boolean worksSince(long millis) {
    return WORK.stream().allMatch(kind -> latest.getOrDefault(kind, 0L) > millis)
        && (!latest.containsKey("send-lite") || latest.getOrDefault("lite", 0L) > millis);
  }

  /** The number of undelivered messages, without those that may wait for a transaction check. */
  synchronized long inFlight() {
    return consumed.owed.stream()
        .filter(key -> !key.startsWith("transaction-") || committed.contains(key))
        .count();
  }

  /**
   * The number of messages without a delay that were stored by one time and arrived only after
   * another.
   */
  public synchronized long late(long storedMillis, long arrivedMillis) {
    var late = new HashSet<String>();
    List<Event> events = events();
    for (Event event : events) {
      if (event instanceof Call call
          && call.isOk()
          && call.makesDeliverable()
          && call.beganMillis() + call.tookMillis() <= storedMillis) {
        late.add(call.key());
      }
    }
    for (Event event : events) {
      if (event instanceof Got message && message.atMillis() <= arrivedMillis) {
        late.remove(message.key());
      }
    }
    late.retainAll(consumed.got);
    return late.size();
  }

  synchronized boolean isDrained() {
    return consumed.owed.isEmpty()
        && readers.values().stream().allMatch(reader -> reader.owed.isEmpty());
  }

  /**
   * A sentence for each undelivered message, and for each reader that lacks messages.
   *
   * @param stored the messages that were found in the log
   */
  synchronized List<String> misses(Set<String> stored) {
    var misses = new ArrayList<String>();
    consumed.owed.forEach(
        key ->
            misses.add(
                "sent and never delivered: "
                    + key
                    + (stored.contains(key) ? ", which is in the log" : "")));
    readers.forEach(
        (name, reader) -> {
          if (!reader.owed.isEmpty()) {
            misses.add(
                "the %s consumer missed %d acknowledged messages, such as %s"
                    .formatted(
                        name,
                        reader.owed.size(),
                        reader.owed.stream().sorted().limit(EXAMPLES).toList()));
          }
        });
    return misses;
  }

  /** How often each consumer has restarted. */
  synchronized Map<String, Long> restarts() {
    return new TreeMap<>(restarts);
  }

  /** Whether several successful sends of this kind began after a time. */
  synchronized boolean hasSentAfter(String kind, long millis) {
    Queue<Long> begins = recent.get(kind);
    return begins != null && begins.size() == SENDS_OF_A_KIND && begins.element() > millis;
  }

  /** Whether the program has printed a line with only this word. */
  synchronized boolean has(String word) {
    return rest.contains(word);
  }

  public synchronized List<Event> events() {
    var events = new ArrayList<Event>();
    history.replaySoFar(events::add);
    return events;
  }
}
