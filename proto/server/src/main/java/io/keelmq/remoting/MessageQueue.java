package io.keelmq.remoting;

import java.util.Comparator;

/** A queue as clients name it in the bodies of requests and responses. */
public record MessageQueue(String topic, String brokerName, int queueId)
    implements Comparable<MessageQueue> {

  private static final Comparator<MessageQueue> ORDER =
      Comparator.comparing(MessageQueue::topic)
          .thenComparing(MessageQueue::brokerName)
          .thenComparingInt(MessageQueue::queueId);

  /**
   * @throws RemotingException if a part is missing or malformed
   */
  public static MessageQueue of(RemotingJson json) {
    return new MessageQueue(
        json.text("topic"), json.text("brokerName"), json.smallNumber("queueId"));
  }

  /** Go's client relies on this order of the members. */
  public RemotingJson json() {
    return new RemotingJson()
        .put("brokerName", brokerName)
        .put("queueId", queueId)
        .put("topic", topic);
  }

  /** The order in which clients sort queues before they divide them. */
  @Override
  public int compareTo(MessageQueue other) {
    return ORDER.compare(this, other);
  }
}
