package io.keelmq.broker.serve.remoting.message;

import io.keelmq.common.ResourceNames;
import io.keelmq.rocketmq.NameScope;
import io.keelmq.v1.Message;
import io.keelmq.v1.MessageSource;
import java.util.Optional;

/**
 * Finds the topics from which retries and dead letters were consumed. Immutable.
 *
 * <p>The state machine knows the source of a message that was sent back. A copy that a client has
 * sent names its own source in a property, and keeps it through later retries.
 *
 * @param scope of the reader
 * @param topic that is being read
 */
public record Sources(NameScope scope, String topic) {

  /**
   * The topic on which the reader's right to a body depends.
   *
   * @param stored empty if the state machine has none
   * @param record its head is enough
   * @return empty in an ordinary topic; the empty text if the source is unknown or deleted
   */
  public Optional<String> of(Optional<MessageSource> stored, Message record) {
    if (!ResourceNames.hasCopies(topic)) {
      return Optional.empty();
    }
    Optional<String> original = original(stored);
    if (original.isPresent()) {
      return original;
    }
    String named = record.getPropertiesOrDefault(MessageProperties.SOURCE_TOPIC, "");
    return Optional.of(named.isEmpty() ? "" : scope.topic(named));
  }

  public Placement placement(
      Optional<MessageSource> stored, int queue, long offset, long storeMillis) {
    if (stored.isEmpty()) {
      return new Placement(queue, offset, storeMillis);
    }
    return new Placement(
        queue,
        offset,
        storeMillis,
        stored.get().getReconsumeTimes(),
        original(stored).map(scope::clientTopic).orElse(""));
  }

  private static Optional<String> original(Optional<MessageSource> stored) {
    return stored
        .map(MessageSource::getTopic)
        .filter(name -> !name.startsWith(ResourceNames.RETRIES));
  }
}
