package io.keelmq.client.migrate.source;

/** A queue of RocketMQ. */
public record SourceQueue(String topic, String broker, int number) {
  /** Identifies the queue within its topic. */
  public String name() {
    return broker + "/" + number;
  }

  public String at(long offset) {
    return name() + "@" + offset;
  }

  /** Names a message for the operator. */
  public String describe(long offset) {
    return "topic " + topic + ", " + at(offset);
  }
}
