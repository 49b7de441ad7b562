package io.keelmq.broker.simulation.oracle;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The lag of a group is the number of messages that it has yet to consume, and ends at 0. Messages
 * that are sent or settled during the query may count or not. While a topic changes, its new queues
 * may be missing.
 */
final class TrueLag implements Check {

  private final Map<Subscription, Long> lastLags = new HashMap<>();

  @Override
  public Optional<String> lagReported(Subscription group, long askedAt, long lag) {
    lastLags.put(group, lag);
    List<Sent> open =
        group.startedAt < askedAt && !group.topic().changing
            ? group.open().filter(message -> message.acknowledgedAt < askedAt).toList()
            : List.of();
    long least = open.size();
    long most =
        group.topic().messages.stream()
            .filter(message -> message.place.isPresent() && !group.isBeforeStart(message))
            .filter(message -> group.progress(message).settledAt > askedAt)
            .count();
    return lag >= least && lag <= most
        ? Optional.empty()
        : Optional.of(
            "%s has lag %d, expected %d to %d; the first open messages are %s"
                .formatted(group, lag, least, most, open.stream().limit(5).toList()));
  }

  @Override
  public Optional<String> missing(Model model, Stage stage) {
    return model.subscriptions.stream()
        .filter(group -> stage == Stage.RELEASED && lastLags.getOrDefault(group, -1L) != 0)
        .findFirst()
        .map(group -> "%s keeps lag %d".formatted(group, lastLags.get(group)));
  }
}
