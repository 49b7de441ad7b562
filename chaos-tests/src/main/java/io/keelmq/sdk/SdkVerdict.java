package io.keelmq.sdk;

import io.keelmq.chaos.checks.Event;
import io.keelmq.chaos.checks.Event.Call;
import io.keelmq.chaos.checks.Event.Got;
import io.keelmq.common.Json;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;

/**
 * Checks the history of a program. No sent message is lost or stored twice. FIFO messages arrive in
 * order. Acknowledged and recalled messages are not delivered again. Owned by one thread.
 */
public final class SdkVerdict {

  /** A time in which calls may fail, for example because the whole cluster is down. */
  public record Outage(long fromMillis, long toMillis) {

    boolean overlaps(Call call) {
      return call.beganMillis() <= toMillis && call.beganMillis() + call.tookMillis() >= fromMillis;
    }
  }

  /** The upper limits, in milliseconds, by which sends and deliveries are counted. */
  private static final long[] PAUSES = {100, 300, 1_000, 2_000, 3_000, 5_000, Long.MAX_VALUE};

  private static final Set<String> UNDELAYED = Set.of("send-normal", "send-fifo", "send-lite");
  private static final int EXAMPLES = 5;
  private static final int EXAMPLE_LENGTH = 200;

  private final List<String> broken = new ArrayList<>();
  private final Set<String> recalled = new HashSet<>();
  private final Set<String> acked = new HashSet<>();
  private final Set<String> pushed = new HashSet<>();
  private final Set<String> unsent = new HashSet<>();
  private final Map<String, Integer> next = new HashMap<>();
  private final Map<String, Integer> previous = new HashMap<>();

  /** By message group, where its last redelivery began. All messages before were done then. */
  private final Map<String, Integer> resumed = new HashMap<>();

  private final Map<String, Long> calls = new TreeMap<>();
  private final Map<String, List<Call>> failures = new TreeMap<>();
  private final long[] pauses = new long[PAUSES.length];
  private final Map<String, Long> begun = new HashMap<>();
  private final long[] deliveries = new long[PAUSES.length];
  private final List<String> notFound;
  private final Json restarts = new Json();
  private long slowestMillis;
  private long slowestDeliveryMillis;
  private long pushedAgain;

  /**
   * @param stored how often the log has each body
   */
  SdkVerdict(SdkHistory history, Map<String, Integer> stored) {
    Set<String> got = new HashSet<>();
    List<Event> events = history.events();
    // A separate loop, because a message may arrive before its send has returned.
    for (Event event : events) {
      if (event instanceof Call call && UNDELAYED.contains(call.kind())) {
        begun.put(call.key(), call.beganMillis());
      }
    }
    for (Event event : events) {
      if (event instanceof Call call) {
        called(call);
      } else if (event instanceof Got message) {
        got.add(message.key());
        took(message);
      }
    }
    broken.addAll(history.misses(stored.keySet()));
    history.restarts().forEach(restarts::put);
    notFound = got.stream().filter(key -> !stored.containsKey(key)).sorted().toList();
    recalled.retainAll(got);
    recalled.forEach(key -> broken.add("recalled and delivered: " + key));
    stored.forEach(
        (key, count) -> {
          if (count > 1) {
            broken.add(key + " is in the log " + count + " times");
          }
        });
  }

  private void called(Call call) {
    calls.merge(call.kind(), 1L, Long::sum);
    if (!call.isOk()) {
      failures.computeIfAbsent(call.kind(), kind -> new ArrayList<>()).add(call);
    }
    if (call.isSend()) {
      sent(call);
    } else if (call.isOk() && call.kind().equals("recall")) {
      recalled.add(call.key());
    } else if (call.isOk() && call.kind().equals("ack")) {
      acked.add(call.key());
    }
  }

  private void sent(Call call) {
    slowestMillis = Math.max(slowestMillis, call.tookMillis());
    count(pauses, call.tookMillis());
    if (!call.isOk()) {
      unsent.add(call.key());
    }
  }

  private static void count(long[] pauses, long millis) {
    int i = 0;
    while (millis > PAUSES[i]) {
      i++;
    }
    pauses[i]++;
  }

  /** Counts only messages without a delay. Both times come from the clock of the same program. */
  private void delivered(Got message, long begunMillis) {
    long millis = Math.max(0, message.atMillis() - begunMillis);
    slowestDeliveryMillis = Math.max(slowestDeliveryMillis, millis);
    count(deliveries, millis);
  }

  private void took(Got message) {
    String key = message.key();
    Long begunMillis = begun.remove(key);
    if (begunMillis != null) {
      delivered(message, begunMillis);
    }
    if (acked.contains(key)) {
      broken.add("delivered after its acknowledgement: " + key);
    }
    if (!message.isOrdered()) {
      pushedAgain += pushed.add(key) ? 0 : 1;
      return;
    }
    int at = key.lastIndexOf('-');
    String group = key.substring(0, at);
    int number = Integer.parseInt(key.substring(at + 1));
    if (message.consumer().equals("orderly")) {
      withoutSkip(key, group, number);
    } else {
      inOrder(key, group, number);
    }
  }

  /**
   * An orderly consumer may return to its committed offset, but then gets every later message
   * again. Its producer repeats a failed send, so no number is missing.
   */
  private void withoutSkip(String key, String group, int number) {
    int last = previous.getOrDefault(group, -1);
    if (number > last + 1) {
      broken.add("skipped number " + (last + 1) + " of its message group: " + key);
    }
    previous.put(group, number);
  }

  /**
   * A message may be delivered again if its acknowledgement failed, but not before its
   * predecessors.
   */
  private void inOrder(String key, String group, int number) {
    int expected = next.getOrDefault(group, 0);
    while (expected < number && unsent.contains(group + "-" + expected)) {
      expected++;
    }
    if (number > expected) {
      broken.add("expected number " + expected + " of its message group: " + key);
    }
    next.put(group, Math.max(expected, number + 1));
    // A send that failed may have been stored after the next one.
    if (!unsent.contains(key)) {
      if (number < resumed.getOrDefault(group, 0)) {
        broken.add(
            "delivered again after number " + resumed.get(group) + " of its message group: " + key);
      } else if (number <= previous.getOrDefault(group, -1)) {
        resumed.put(group, number);
      }
      previous.put(group, number);
    }
  }

  List<String> broken() {
    return List.copyOf(broken);
  }

  /** The number of failed calls of this kind. */
  int failures(String kind) {
    return failures.getOrDefault(kind, List.of()).size();
  }

  /** The failed calls of this kind that no outage explains. */
  List<Call> failuresOutside(List<Outage> outages, String kind) {
    return failures.getOrDefault(kind, List.of()).stream()
        .filter(call -> outages.stream().noneMatch(outage -> outage.overlaps(call)))
        .toList();
  }

  /** Delivered messages that were not found in a topic, so that their copies were not counted. */
  List<String> notFound() {
    return notFound;
  }

  Json json(String name) {
    var called = new Json();
    calls.forEach(called::put);
    var failed = new Json();
    var examples = new Json();
    failures.forEach(
        (kind, all) -> {
          failed.put(kind, all.size());
          examples.putTexts(kind, examples(all.stream().map(Call::outcome).toList()));
        });
    return new Json()
        .put("program", name)
        .put("calls", called)
        .put("failed", failed)
        .put("pushed_again", pushedAgain)
        .put("consumer_restarts", restarts)
        .put("slowest_send_ms", slowestMillis)
        .putNumbers(
            "sends_up_to_100_300_1000_2000_3000_5000_more_ms",
            LongStream.of(pauses).boxed().toList())
        .put("slowest_delivery_ms", slowestDeliveryMillis)
        .putNumbers(
            "deliveries_up_to_100_300_1000_2000_3000_5000_more_ms",
            LongStream.of(deliveries).boxed().toList())
        .putTexts("broken", examples(broken))
        .put("failures", examples);
  }

  private static List<String> examples(List<String> texts) {
    return texts.stream()
        .map(text -> text.substring(0, Math.min(EXAMPLE_LENGTH, text.length())))
        .distinct()
        .limit(EXAMPLES)
        .toList();
  }
}
