package io.keelmq.client.migrate.copy;

import io.keelmq.client.Inspector;
import io.keelmq.v1.FindMessagesRequest;
import io.keelmq.v1.FoundMessage;
import io.keelmq.v1.SearchPosition;
import java.util.List;
import java.util.Optional;

/** Looks at the messages in a queue of KeelMQ, without their bodies. */
public record TargetQueue(Inspector inspector, String topic, int number) {
  public static FindMessagesRequest.Builder from(String topic, int queue, long offset) {
    return FindMessagesRequest.newBuilder()
        .setTopic(topic)
        .setQueue(queue)
        .setPosition(SearchPosition.newBuilder().putOffsets(queue, offset));
  }

  /** Empty if the message is not retained. */
  Optional<FoundMessage> get(long offset) {
    return read(offset, 1).stream().filter(found -> found.getOffset() == offset).findFirst();
  }

  List<FoundMessage> read(long fromOffset, int max) {
    return search(from(topic, number, fromOffset).setMax(max));
  }

  /** The broker's index of ids spares it the reading of the other messages. */
  Optional<FoundMessage> next(long fromOffset, String messageId) {
    return search(from(topic, number, fromOffset).setMessageId(messageId).setMax(1)).stream()
        .findFirst();
  }

  private List<FoundMessage> search(FindMessagesRequest.Builder request) {
    return inspector
        .findAll(request.setMaxBodyBytes(0).build(), soFar -> soFar.getMessagesCount() == 0)
        .getMessagesList();
  }
}
