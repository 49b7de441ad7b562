package io.keelmq.client.migrate;

import io.keelmq.client.OutgoingMessage;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/** A broker to copy from. Nothing changes it. Several threads may {@link #read} at once. */
public interface ImportSource extends AutoCloseable {
  /**
   * @param endOffset one after its last message
   */
  record Queue(String topic, String broker, int number, long firstOffset, long endOffset) {
    public String name() {
      return name(broker, number);
    }

    public static String name(String broker, int number) {
      return broker + "/" + number;
    }
  }

  /** A page keeps its messages packed, because they can be a thousand times larger unpacked. */
  @FunctionalInterface
  interface Packed {
    /**
     * @throws IOException if the message is damaged
     */
    OutgoingMessage.Builder unpack() throws IOException;
  }

  record Stored(long offset, Packed message) {}

  /** The source has no message at the other offsets before {@code nextOffset}. */
  record Page(List<Stored> messages, long nextOffset) {}

  /** Without the broker's own topics. */
  Map<String, TopicType> topics() throws IOException;

  /** The queues that can be read, always in the same order. */
  List<Queue> queues(String topic) throws IOException;

  Page read(Queue queue, long offset) throws IOException;

  List<ConsumerGroup> groups() throws IOException;

  /** The offset of the next message that a group would get, by group and {@link Queue#name}. */
  Map<String, Map<String, Long>> offsets(String topic) throws IOException;

  /**
   * Counts the messages of a kind that may belong to the topics, but are not in {@link #queues}.
   */
  List<Omission> outsideQueues(Omission.Kind kind, Collection<String> topics) throws IOException;

  @Override
  void close();
}
