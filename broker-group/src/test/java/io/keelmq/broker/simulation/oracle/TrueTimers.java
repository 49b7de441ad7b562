package io.keelmq.broker.simulation.oracle;

import io.keelmq.broker.state.model.Effect.Ending;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Requires that each timer ends in one way: it is delivered once and not early, or the next change
 * of its key removes it. The history and the receipt of a cancel must say which. The changes of a
 * key come one after the other.
 */
public final class TrueTimers {
  /**
   * A message with timer properties whose send, and whose decision if it is half, was answered.
   *
   * @param key empty for a half message that has only a delay
   * @param dueMillis the earliest time at which it may be delivered
   * @param answeredMillis when the application had the last answer
   */
  public record Change(
      Sent message,
      String key,
      boolean cancels,
      boolean half,
      boolean rolledBack,
      long dueMillis,
      String heldId,
      long answeredMillis) {}

  private final Map<String, List<Change>> byKey = new TreeMap<>();
  private final Map<Sent, List<Long>> deliveries = new HashMap<>();

  public void answered(Change change) {
    byKey.computeIfAbsent(change.key(), first -> new ArrayList<>()).add(change);
  }

  /** Reports each message of the topic once, after all timers are due. */
  public void found(Sent message, long storedMillis) {
    deliveries.computeIfAbsent(message, first -> new ArrayList<>()).add(storedMillis);
  }

  public long count(Ending ending) {
    return byKey.values().stream()
        .flatMap(List::stream)
        .filter(change -> change.message().endings.contains(ending))
        .count();
  }

  /** The first broken promise. */
  public Optional<String> violation() {
    var wrong = new ArrayList<String>();
    for (List<Change> changes : byKey.values()) {
      Optional<Change> timer = Optional.empty();
      for (Change change : changes) {
        if (change.rolledBack()) {
          expectEnd(change, List.of(Ending.ROLLED_BACK), wrong);
        } else if (change.key().isEmpty()) {
          expectDelivery(change, wrong);
        } else {
          judge(timer, change, wrong);
          timer = Optional.of(change).filter(next -> !next.cancels());
        }
      }
      timer.ifPresent(last -> expectDelivery(last, wrong));
    }
    return wrong.stream().findFirst();
  }

  private void judge(Optional<Change> timer, Change next, List<String> wrong) {
    // If the change came after the due time, either of them can have been first.
    Optional<Change> removed =
        timer.filter(its ->
            next.answeredMillis() < its.dueMillis() || !deliveries.containsKey(its.message()));
    if (removed.isPresent()) {
      expectEnd(removed.get(), List.of(next.cancels() ? Ending.CANCELLED : Ending.REPLACED), wrong);
    } else {
      timer.ifPresent(due -> expectDelivery(due, wrong));
    }
    if (next.cancels()) {
      expectEnd(next, removed.isPresent() ? List.of() : List.of(Ending.NOTHING_CANCELLED), wrong);
      String expected = removed.map(Change::heldId).orElse("");
      if (!next.half() && !next.heldId().equals(expected)) {
        wrong.add("the receipt of %s should name \"%s\"".formatted(next, expected));
      }
    }
  }

  private void expectDelivery(Change timer, List<String> wrong) {
    List<Long> times = deliveries.getOrDefault(timer.message(), List.of());
    if (times.size() != 1) {
      wrong.add("%s is delivered %d times".formatted(timer, times.size()));
    } else if (times.get(0) < timer.dueMillis()) {
      wrong.add("%s is delivered early, at %d".formatted(timer, times.get(0)));
    }
    expectHistory(timer, List.of(), wrong);
  }

  private void expectEnd(Change change, List<Ending> endings, List<String> wrong) {
    if (deliveries.containsKey(change.message())) {
      wrong.add(change + " must not be delivered");
    }
    expectHistory(change, endings, wrong);
  }

  private static void expectHistory(Change change, List<Ending> endings, List<String> wrong) {
    if (!change.message().endings.equals(endings)) {
      wrong.add(
          "the history of %s has %s, not %s".formatted(change, change.message().endings, endings));
    }
  }
}
