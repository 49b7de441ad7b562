package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.simulation.oracle.Model;
import io.keelmq.broker.simulation.oracle.Sent;
import io.keelmq.broker.simulation.oracle.Subscription;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;

/** The application behind a consumer: it processes the messages of a delivery in their order. */
final class Work {

  private Work() {}

  /**
   * Processes what it can. A held message stays open. In a FIFO group, so do the later messages of
   * its message group, or those without one if it has none.
   *
   * @return the messages to acknowledge
   */
  static List<Sent> process(Model model, Subscription group, Collection<Sent> messages) {
    var blocked = new HashSet<String>();
    var done = new ArrayList<Sent>();
    for (Sent message : messages) {
      if (!group.isHeld(message) && !blocked.contains(message.messageGroup())) {
        model.processed(group, message);
        done.add(message);
      } else if (group.settings().fifo()) {
        blocked.add(message.messageGroup());
      }
    }
    return done;
  }
}
