package io.keelmq.client.migrate;

import io.keelmq.client.OutgoingMessage;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** A broker to copy from. Nothing changes it. */
public interface ImportSource extends AutoCloseable {
  /**
   * @param endOffset one after its last message
   */
  record Queue(String topic, String broker, int number, long firstOffset, long endOffset) {
    String name() {
      return broker + "/" + number;
    }
  }

  record Stored(long offset, OutgoingMessage.Builder message) {}

  record Page(List<Stored> messages, long nextOffset) {}

  /** Without the broker's own topics. */
  Map<String, TopicType> topics() throws IOException;

  /** Always in the same order. */
  List<Queue> queues(String topic) throws IOException;

  Page read(Queue queue, long offset) throws IOException;

  List<ConsumerGroup> groups() throws IOException;

  /**
   * The offset of the next message that the group would get; empty if it does not use the queue.
   */
  OptionalLong offset(String group, Queue queue) throws IOException;

  @Override
  void close();
}
