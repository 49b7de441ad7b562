package io.keelmq.client.migrate;

/** A queue of RocketMQ. */
record SourceQueue(String topic, String broker, int number) {
  /** Identifies the queue within its topic. */
  String name() {
    return broker + "/" + number;
  }

  String at(long offset) {
    return name() + "@" + offset;
  }

  /** Names a message for the operator. */
  String describe(long offset) {
    return "topic " + topic + ", " + at(offset);
  }
}
