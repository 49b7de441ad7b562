package io.keelmq.broker.simulation.oracle;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/** The messages of a message group are stored in the order of sending, and a queue has no gaps. */
final class StoredInOrder implements Check {

  private record Queue(ModelTopic topic, int number) {}

  private final Map<Queue, Long> ends = new HashMap<>();

  @Override
  public Optional<String> stored(Sent message, Place place) {
    long end = ends.merge(new Queue(message.topic(), place.queue()), 1L, Long::sum);
    if (place.offset() != end - 1) {
      return Optional.of(
          "%s is stored at %s, expected offset %d".formatted(message, place, end - 1));
    }
    return message
        .previous
        .filter(previous -> previous.place.isEmpty() && !previous.isSentOnce)
        .map(previous -> "%s is stored before %s".formatted(message, previous));
  }

  /** A message that is sent once may fail, so only those that are acknowledged have an order. */
  @Override
  public Optional<String> acknowledged(Sent message, Place place) {
    return message
        .earlier()
        .filter(earlier -> earlier.acknowledgedAt != Model.NEVER)
        .findFirst()
        .filter(earlier -> message.isSentOnce && earlier.storedNumber > message.storedNumber)
        .map(earlier -> "%s is stored before %s".formatted(message, earlier));
  }
}
