package io.keelmq.broker.simulation.oracle;

import io.keelmq.v1.MissedMessages;
import java.util.List;
import java.util.Optional;

/**
 * Checks one {@link Promise} during one run. Each method returns a complaint, or nothing. The
 * events are those of {@link Model}, which does not contain the event yet.
 */
interface Check {

  default Optional<String> stored(Sent message, Place place) {
    return Optional.empty();
  }

  default Optional<String> acknowledged(Sent message, Place place) {
    return Optional.empty();
  }

  default Optional<String> received(Received received) {
    return Optional.empty();
  }

  default Optional<String> lagReported(Subscription group, long askedAt, long lag) {
    return Optional.empty();
  }

  default Optional<String> missedReported(
      Subscription group,
      long askedAt,
      long answeredAt,
      MissedMessages missed,
      List<Integer> queues) {
    return Optional.empty();
  }

  default Optional<String> movesReported(List<String> unfinished) {
    return Optional.empty();
  }

  default Optional<String> queuesReported(String topic, int queues) {
    return Optional.empty();
  }

  default Optional<String> retentionSet(long millis) {
    return Optional.empty();
  }

  default Optional<String> retentionReported(int queue, long millis) {
    return Optional.empty();
  }

  default Optional<String> failed(String client, String error) {
    return Optional.empty();
  }

  /** What has yet to happen in a stage. It is a violation only when the stage's time is over. */
  default Optional<String> missing(Model model, Stage stage) {
    return Optional.empty();
  }
}
