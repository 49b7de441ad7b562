package io.keelmq.broker.simulation.oracle;

import io.keelmq.common.Misses;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.MissedMessages;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Nothing is skipped by surprise. In the end, a group has processed each message that was
 * acknowledged after its start, or the message is counted as missed. A count has a cause that the
 * operator chose, never falls, and includes no message that the group had settled.
 */
final class MissedIsCounted implements Check {

  private record Report(MissedMessages missed, long answeredAt) {}

  private record GroupInQueue(Subscription group, int queue) {}

  private static final Report NONE = new Report(MissedMessages.getDefaultInstance(), 0);

  private final Map<Subscription, Report> reports = new HashMap<>();
  private final Map<GroupInQueue, Long> positionedAt = new HashMap<>();

  @Override
  public Optional<String> missedReported(
      Subscription group,
      long askedAt,
      long answeredAt,
      MissedMessages missed,
      List<Integer> queues) {
    queues.forEach(queue -> positionedAt.putIfAbsent(new GroupInQueue(group, queue), answeredAt));
    Report last = reports.getOrDefault(group, NONE);
    for (Misses.Cause cause : Misses.CAUSES) {
      if (cause.of(missed) > 0 && !group.topic().causes.containsKey(cause.name())) {
        return Optional.of(
            "%s misses %d messages by %s, which nobody chose"
                .formatted(group, cause.of(missed), cause.name()));
      }
      if (askedAt > last.answeredAt() && cause.of(missed) < cause.of(last.missed())) {
        return Optional.of(
            "the count of %s by %s falls from %d to %d"
                .formatted(group, cause.name(), cause.of(last.missed()), cause.of(missed)));
      }
    }
    if (askedAt > last.answeredAt()) {
      reports.put(group, new Report(missed, answeredAt));
    }
    long most = mayHaveMissed(group);
    return Misses.total(missed) <= most
        ? Optional.empty()
        : Optional.of(
            "%s counts %d missed messages, but at most %d were not consumed"
                .formatted(group, Misses.total(missed), most));
  }

  /** An offset group starts in each broker group when its first consumer asks there. */
  private long startOf(Subscription group, Sent message) {
    if (group.settings().kind() == ConsumerGroupKind.LEASE) {
      return group.startedAt;
    }
    long inQueue =
        message
            .place
            .map(place -> positionedAt.get(new GroupInQueue(group, place.queue())))
            .orElse(0L);
    return Math.max(group.startedAt, inQueue);
  }

  /** The commit of an offset group may come after the deletion of what it has read. */
  private static long mayHaveMissed(Subscription group) {
    long settledBefore =
        group.settings().kind() == ConsumerGroupKind.LEASE
            ? Model.NEVER
            : group.topic().causes.values().stream().min(Long::compare).orElse(Model.NEVER);
    return group.topic().messages.stream()
        .filter(message -> message.place.isPresent())
        .filter(message -> group.progress(message).settledAt >= settledBefore)
        .count();
  }

  @Override
  public Optional<String> missing(Model model, Stage stage) {
    if (stage != Stage.RELEASED) {
      return Optional.empty();
    }
    for (Subscription group : model.subscriptions) {
      Stream<Sent> purged =
          group.topic().messages.stream()
              .filter(message -> message.purged && !group.progress(message).processed);
      List<Sent> open =
          Stream.concat(group.open(), purged)
              .filter(message -> message.sentAt > startOf(group, message))
              .filter(message -> message.acknowledgedAt != Model.NEVER)
              .toList();
      long counted = Misses.total(reports.getOrDefault(group, NONE).missed());
      if (open.size() > counted) {
        return Optional.of(
            "%s never gets %d messages, but only %d are counted; the first is %s"
                .formatted(group, open.size(), counted, open.get(0)));
      }
    }
    return Optional.empty();
  }
}
