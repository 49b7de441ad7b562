package io.keelmq.common;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toList;

import io.keelmq.v1.Unsearched;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Sums up and describes the messages that a search had to skip. Stateless. */
public final class UnsearchedRanges {
  private static final int MAX_NAMED_QUEUES = 8;

  private UnsearchedRanges() {}

  /** Leaves one range for each queue and cause. */
  public static List<Unsearched> joined(List<Unsearched> earlier, List<Unsearched> later) {
    var byKind = new LinkedHashMap<List<?>, Unsearched>();
    for (Unsearched range : Stream.concat(earlier.stream(), later.stream()).toList()) {
      byKind.merge(
          List.of(range.getTopic(), range.getQueue(), range.getFromOffset() < 0, range.getCause()),
          range,
          UnsearchedRanges::spanning);
    }
    return List.copyOf(byKind.values());
  }

  /** The range from the start of the earlier one to the end of the later one. */
  public static Unsearched spanning(Unsearched one, Unsearched other) {
    return one.toBuilder()
        .setFromOffset(Math.min(one.getFromOffset(), other.getFromOffset()))
        .setToOffset(Math.max(one.getToOffset(), other.getToOffset()))
        .setFirstMillis(Math.min(one.getFirstMillis(), other.getFirstMillis()))
        .setLastMillis(Math.max(one.getLastMillis(), other.getLastMillis()))
        .setMessages(one.getMessages() + other.getMessages())
        .build();
  }

  /** One sentence for each topic and cause. */
  public static List<String> notes(List<Unsearched> ranges) {
    return joined(ranges, List.of()).stream()
        .collect(
            groupingBy(
                range -> List.of(range.getTopic(), range.getCause()), LinkedHashMap::new, toList()))
        .values()
        .stream()
        .map(UnsearchedRanges::note)
        .toList();
  }

  /** All notes in one line. */
  public static String text(List<Unsearched> ranges) {
    return String.join(" ", notes(ranges));
  }

  private static String note(List<Unsearched> queues) {
    Unsearched all = queues.stream().reduce(UnsearchedRanges::spanning).orElseThrow();
    if (all.getMessages() == 0) {
      return "Topic %s was not searched: %s.".formatted(all.getTopic(), all.getCause());
    }
    String places =
        queues.stream().limit(MAX_NAMED_QUEUES).map(UnsearchedRanges::place).collect(joining("; "));
    return String.format(
        Locale.ROOT,
        "In topic %s, %,d %s not searched (%s%s; stored from %s to %s): %s.",
        all.getTopic(),
        all.getMessages(),
        all.getMessages() == 1 ? "message was" : "messages were",
        places,
        queues.size() > MAX_NAMED_QUEUES ? "; further queues" : "",
        Instant.ofEpochMilli(all.getFirstMillis()),
        Instant.ofEpochMilli(all.getLastMillis()),
        all.getCause());
  }

  private static String place(Unsearched range) {
    return range.getFromOffset() < 0
        ? "queue %d, pending".formatted(range.getQueue())
        : "queue %d, offsets %d to %d"
            .formatted(range.getQueue(), range.getFromOffset(), range.getToOffset() - 1);
  }
}
