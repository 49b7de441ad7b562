package io.keelmq.broker.simulation.oracle;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A topic as applications see it: the messages that they have sent. */
public final class ModelTopic {

  private final String name;
  private final Map<String, Sent> lastOfMessageGroup = new HashMap<>();
  final List<Sent> messages = new ArrayList<>();

  /** Whether its queues may be on their way to a broker group that does not know of them yet. */
  boolean changing;

  /** The causes for which its groups may miss messages, and since when. */
  final Map<String, Long> causes = new HashMap<>();

  private int queues;

  ModelTopic(String name) {
    this.name = name;
  }

  public String name() {
    return name;
  }

  /** Records that its owner asks for more queues, and returns their new number. */
  public int addQueues(int more) {
    queues += more;
    return queues;
  }

  public List<Place> acknowledgedPlaces() {
    return messages.stream()
        .filter(it -> it.acknowledgedAt != Model.NEVER)
        .flatMap(it -> it.place.stream())
        .toList();
  }

  /** An operator deletes the messages of a queue before this one, so no group is owed them. */
  public void purging(Place to) {
    messages.forEach(it ->
        it.purged |=
            it.place
                .filter(at -> at.queue() == to.queue() && at.offset() < to.offset())
                .isPresent());
  }

  int queues() {
    return queues;
  }

  Sent add(String messageGroup, long now) {
    Optional<Sent> previous = Optional.ofNullable(lastOfMessageGroup.get(messageGroup));
    var message = new Sent(this, messages.size(), messageGroup, previous, now);
    messages.add(message);
    if (!messageGroup.isEmpty()) {
      lastOfMessageGroup.put(messageGroup, message);
    }
    return message;
  }
}
