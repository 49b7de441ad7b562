package io.keelmq.client.publish;

import io.keelmq.route.TopicLayout;
import io.keelmq.v1.TopicType;
import java.util.BitSet;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * The queues of a topic into which callers' threads put messages. Immutable, except that the loop
 * replaces it: then it is outdated, and the threads choose again. So no thread adds to a queue that
 * the loop has closed.
 */
final class OpenQueues {

  private final TopicLayout layout;
  private final BitSet waits;
  private final BrokerGroupRotation rotation;
  private volatile boolean outdated;

  /**
   * @param waits the open queues whose messages have to wait; not changed any more
   * @param rotation for messages that any queue can take
   */
  OpenQueues(TopicLayout layout, BitSet waits, BrokerGroupRotation rotation) {
    this.layout = layout;
    this.waits = waits;
    this.rotation = rotation;
  }

  TopicLayout layout() {
    return layout;
  }

  boolean hasAlternativeTo(PublishSession stalled) {
    return rotation.hasAlternativeTo(stalled);
  }

  boolean areOutdated() {
    return outdated;
  }

  /** Called on the loop, after the next ones can be seen. */
  void outdate() {
    outdated = true;
  }

  /** Chooses the queue of a message with a timer key, which does not wait for a move. */
  void chooseForTimer(BufferedMessage message, String key, int priority) {
    if (!message.hasOwnQueue) {
      int position =
          layout.type() == TopicType.PRIORITY
              ? Math.min(priority, layout.heads() - 1)
              : TopicLayout.headFor(
                  key.isEmpty() ? message.placing.timer().key() : key, layout.heads());
      message.aim(layout.queueAt(position), BufferedMessage.NO_CHOICE);
    }
  }

  /**
   * Chooses the queue of a message.
   *
   * @param key the message group, else the first key; empty if there is none
   * @return the broker group of the queue; empty if the message has to wait
   */
  Optional<String> choose(BufferedMessage message, String key, int priority) {
    OptionalInt queue;
    if (message.hasOwnQueue) {
      queue = OptionalInt.of(message.queue);
    } else if (layout.type() == TopicType.PRIORITY) {
      queue = layout.queueForPriority(priority);
    } else if (!key.isEmpty()) {
      queue = layout.queueFor(key);
    } else if (rotation.isEmpty()) {
      return Optional.empty();
    } else {
      BrokerGroupRotation.Target target = rotation.next(message.record.length);
      message.aim(BufferedMessage.NO_QUEUE, target.queues());
      return Optional.of(target.group());
    }
    if (queue.isEmpty() || waits.get(queue.getAsInt()) || !layout.takes(queue.getAsInt())) {
      return Optional.empty();
    }
    message.aim(queue.getAsInt(), BufferedMessage.NO_CHOICE);
    return layout.groupOf(queue.getAsInt());
  }
}
