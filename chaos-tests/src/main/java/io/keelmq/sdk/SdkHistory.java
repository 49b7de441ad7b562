package io.keelmq.sdk;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The calls and messages that a program of {@code src/test/sdk/README.md} has reported, in its
 * order. Thread-safe.
 */
public final class SdkHistory {

  /** A line of a program's output. */
  public sealed interface Event permits Call, Got {}

  /**
   * A call of the SDK.
   *
   * @param kind send-normal, send-fifo, send-async, send-delay, send-transaction, commit, recall,
   *     receive, ack
   * @param key the message's body; "-" for receive
   * @param failure empty if it succeeded
   */
  public record Call(
      String kind, String key, long beganMillis, long tookMillis, Optional<String> failure)
      implements Event {

    public boolean isOk() {
      return failure.isEmpty();
    }

    public boolean isSend() {
      return kind.startsWith("send-");
    }

    private boolean makesDeliverable() {
      return kind.equals("send-normal") || kind.equals("send-fifo") || kind.equals("commit");
    }
  }

  /**
   * A delivered message.
   *
   * @param consumer push; for ordered messages simple or orderly
   */
  public record Got(String consumer, String key, long atMillis) implements Event {

    boolean isOrdered() {
      return !consumer.equals("push");
    }
  }

  private static final int CALL_WORDS = 6;
  private static final int GOT_WORDS = 4;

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

  private final List<Event> events = new ArrayList<>();
  private final Set<String> owed = new HashSet<>();
  private final Set<String> committed = new HashSet<>();
  private final Set<String> got = new HashSet<>();
  private final Map<String, Long> latest = new HashMap<>();
  private final Readers readers = new Readers();
  private final Map<String, Long> restarts = new TreeMap<>();
  private long sent;
  private long failed;
  private final List<String> rest = new ArrayList<>();

  public synchronized void line(String line) {
    String[] words = line.split("\t", CALL_WORDS);
    if (words.length == CALL_WORDS && words[0].equals("call")) {
      Optional<String> failure = words[5].equals("ok") ? Optional.empty() : Optional.of(words[5]);
      add(
          new Call(
              words[1], words[2], Long.parseLong(words[3]), Long.parseLong(words[4]), failure));
    } else if (words.length == GOT_WORDS && words[0].equals("got")) {
      add(new Got(words[1], words[2], Long.parseLong(words[3])));
    } else if (words.length == 2 && words[0].equals("reader")) {
      readers.add(words[1]);
    } else if (words.length == 3 && words[0].equals("read")) {
      readers.read(words[1], words[2]);
    } else if (words.length == 2 && words[0].equals("restart")) {
      restarts.merge(words[1], 1L, Long::sum);
    } else {
      rest.add(line);
    }
  }

  private void add(Call call) {
    events.add(call);
    if (call.isOk()) {
      latest.merge(call.kind(), call.beganMillis(), Math::max);
    }
    if (call.isSend() && call.isOk()) {
      sent++;
      readers.acknowledged(call.key());
    } else if (call.isSend()) {
      failed++;
    } else if (call.isOk() && call.kind().equals("commit")) {
      committed.add(call.key());
    }
    // Recalled messages are delivered only if the recall failed, and much later.
    if (call.isSend()
        && call.isOk()
        && !call.key().startsWith("recall-")
        && !got.contains(call.key())) {
      owed.add(call.key());
    }
  }

  private void add(Got message) {
    events.add(message);
    latest.merge(message.isOrdered() ? "ordered" : "push", message.atMillis(), Math::max);
    got.add(message.key());
    owed.remove(message.key());
  }

  /** The number of successful sends. */
  public synchronized long sent() {
    return sent;
  }

  /** The number of failed sends. */
  public synchronized long failed() {
    return failed;
  }

  /** Whether every kind of send succeeded, and both consumers got a message, after a time. */
  public synchronized boolean worksSince(long millis) {
    return WORK.stream().allMatch(kind -> latest.getOrDefault(kind, 0L) > millis);
  }

  /** The number of undelivered messages, without those that may wait for a transaction check. */
  synchronized long inFlight() {
    return owed.stream()
        .filter(key -> !key.startsWith("transaction-") || committed.contains(key))
        .count();
  }

  /**
   * The number of messages without a delay that were stored by one time and arrived only after
   * another.
   */
  public synchronized long late(long storedMillis, long arrivedMillis) {
    var late = new HashSet<String>();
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
    late.retainAll(got);
    return late.size();
  }

  /** Messages that were sent but not delivered yet. */
  synchronized Set<String> owed() {
    return Set.copyOf(owed);
  }

  synchronized boolean isDrained() {
    return owed.isEmpty() && readers.haveAll();
  }

  /** See {@link Readers#misses}. */
  synchronized List<String> misses() {
    return readers.misses();
  }

  /** How often each consumer has restarted. */
  synchronized Map<String, Long> restarts() {
    return new TreeMap<>(restarts);
  }

  /** The number of successful sends of this kind that began after a time. */
  synchronized long sentAfter(String kind, long millis) {
    return events.stream()
        .filter(
            event ->
                event instanceof Call call
                    && call.kind().equals(kind)
                    && call.isOk()
                    && call.beganMillis() > millis)
        .count();
  }

  /** Whether the program has printed a line with only this word. */
  synchronized boolean has(String word) {
    return rest.contains(word);
  }

  public synchronized List<Event> events() {
    return List.copyOf(events);
  }
}
