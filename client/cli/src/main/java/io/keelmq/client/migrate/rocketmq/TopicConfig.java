package io.keelmq.client.migrate.rocketmq;

import io.keelmq.remoting.RemotingJson;
import io.keelmq.v1.TopicType;
import java.util.Map;
import java.util.Set;

/**
 * A topic on one broker of RocketMQ.
 *
 * @param permission 4 allows reading, and 2 writing
 * @param attributes empty in version 4
 */
public record TopicConfig(
    int readQueues,
    int writeQueues,
    int permission,
    boolean ordered,
    Map<String, String> attributes) {
  private static final int READ = 4;
  private static final int WRITE = 2;

  static TopicConfig of(RemotingJson json) {
    return new TopicConfig(
        json.smallNumber("readQueueNums"),
        json.smallNumber("writeQueueNums"),
        json.smallNumber("perm"),
        json.isTrue("order"),
        Tables.texts(json, "attributes"));
  }

  /** Its type in KeelMQ. Clients of version 4 send all types to a topic without one. */
  public TopicType type() {
    String name = attributes.getOrDefault("message.type", "");
    return Set.of("NORMAL", "FIFO", "DELAY", "TRANSACTION").contains(name)
        ? TopicType.valueOf(name)
        : TopicType.MIXED;
  }

  public boolean isReadable() {
    return (permission & READ) != 0;
  }

  public boolean isWritable() {
    return (permission & WRITE) != 0;
  }
}
