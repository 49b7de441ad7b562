package io.keelmq.broker.simulation.oracle;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A FIFO group gets a message only after it has processed the earlier ones of the message group, or
 * after them in the same delivery. Messages without a message group keep the order of their queue.
 * A message that no filter wants yet may be overtaken, and must not come afterwards.
 */
final class DeliveredInOrder implements Check {

  @Override
  public Optional<String> received(Received received) {
    Subscription group = received.by();
    if (!group.settings().fifo()) {
      return Optional.empty();
    }
    var before = new ArrayList<Sent>();
    for (Sent message : received.messages()) {
      if (group.progress(message).overtaken) {
        return Optional.of("%s gets %s after a later message".formatted(group, message));
      }
      List<Sent> open =
          group
              .before(message, received.places().get(message))
              .filter(earlier -> group.isOwed(earlier) || group.progress(earlier).delivered)
              .filter(earlier -> !group.progress(earlier).processed && !before.contains(earlier))
              .toList();
      for (Sent earlier : open) {
        if (!group.mayPass(earlier)) {
          return Optional.of(
              "%s gets %s before it has processed %s".formatted(group, message, earlier));
        }
        group.progress(earlier).overtaken = true;
      }
      before.add(message);
    }
    return Optional.empty();
  }
}
