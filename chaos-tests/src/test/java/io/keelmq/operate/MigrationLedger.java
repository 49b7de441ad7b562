package io.keelmq.operate;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Judges a migration by what its applications have printed. A message is named KIND-NUMBER, and
 * times are in milliseconds. For one thread.
 *
 * <ul>
 *   <li>{@code sent NAME EARLIEST LATEST}: it was acknowledged, and is due between these times
 *   <li>{@code done NAME TIME} or {@code failed NAME TIME}: a listener got it
 *   <li>{@code fault TEXT}: a send has failed, or a message has changed
 * </ul>
 *
 * <p>The kinds far and fartimed are delayed for an hour. The kind postponed fails and is retried
 * after an hour, and poison always fails. Each kind that begins with order is an ordered sequence.
 */
final class MigrationLedger {
  private static final long HOUR_MILLIS = 3_600_000;

  /** A consumer sends a message back after its listener has returned. */
  private static final long SEND_BACK_MILLIS = 10_000;

  /** A message that waits in KeelMQ. */
  record Pending(String name, long dueMillis) {}

  private record Span(long earliest, long latest) {
    boolean contains(long millis) {
      return earliest <= millis && millis <= latest;
    }
  }

  private final Map<String, Span> sent = new LinkedHashMap<>();
  private final Map<String, List<Long>> deliveries = new LinkedHashMap<>();
  private final Set<String> done = new HashSet<>();
  private final List<String> reported = new ArrayList<>();

  MigrationLedger(List<String> lines) {
    for (String line : lines) {
      String[] words = line.split(" ", -1);
      if (line.startsWith("sent ")) {
        sent.put(words[1], new Span(Long.parseLong(words[2]), Long.parseLong(words[3])));
      } else if (line.startsWith("fault ")) {
        reported.add(line);
      } else if (line.matches("(done|failed) .*")) {
        deliveries
            .computeIfAbsent(words[1], name -> new ArrayList<>())
            .add(Long.parseLong(words[2]));
        if (words[0].equals("done")) {
          done.add(words[1]);
        }
      }
    }
  }

  int deliveries(String name) {
    return deliveries.getOrDefault(name, List.of()).size();
  }

  /**
   * Empty if the migration is complete and correct.
   *
   * @param stored the messages in KeelMQ's queues
   */
  List<String> faults(List<String> stored, List<Pending> pending, Collection<String> deadLetters) {
    var faults = new ArrayList<>(reported);
    Set<String> waiting = pending.stream().map(Pending::name).collect(Collectors.toSet());
    sent.forEach((name, due) -> {
      Collection<String> home =
          switch (kind(name)) {
            case "far", "fartimed", "postponed" -> waiting;
            case "poison" -> deadLetters;
            default -> done;
          };
      if (!home.contains(name)) {
        faults.add(name + " is missing");
      }
      if (deliveries(name) > 0 && deliveries.get(name).get(0) < due.earliest()) {
        faults.add(name + " came early");
      }
    });
    pending.stream()
        .filter(each -> !isOnTime(each))
        .forEach(each -> faults.add(each.name() + " has another due time"));
    var seen = new HashSet<String>();
    Stream.concat(
            stored.stream(),
            pending.stream().map(Pending::name).filter(name -> name.startsWith("far")))
        .filter(name -> !seen.add(name))
        .forEach(name -> faults.add(name + " is stored twice"));
    checkOrder(faults);
    return faults;
  }

  private boolean isOnTime(Pending message) {
    return switch (kind(message.name())) {
      case "flaky", "poison" -> true;
      case "postponed" ->
          deliveries.getOrDefault(message.name(), List.of()).stream()
              .anyMatch(failure ->
                  new Span(failure, failure + SEND_BACK_MILLIS)
                      .contains(message.dueMillis() - HOUR_MILLIS));
      default ->
          sent.containsKey(message.name())
              && sent.get(message.name()).contains(message.dueMillis());
    };
  }

  /** A consumer that restarts may repeat messages, so only first deliveries count. */
  private void checkOrder(List<String> faults) {
    var highest = new HashMap<String, Integer>();
    for (String name : deliveries.keySet()) {
      int number = Integer.parseInt(name.substring(name.indexOf('-') + 1));
      if (name.startsWith("order") && highest.merge(kind(name), number, Math::max) > number) {
        faults.add(name + " was overtaken");
      }
    }
  }

  private static String kind(String name) {
    return name.substring(0, name.indexOf('-'));
  }
}
