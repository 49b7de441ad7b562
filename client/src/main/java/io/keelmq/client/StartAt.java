package io.keelmq.client;

import io.keelmq.v1.ReadFrom;
import java.time.Instant;
import java.util.Objects;

/** Where a reader starts in a queue. Immutable. */
public sealed interface StartAt {

  /** The oldest retained message. */
  static StartAt earliest() {
    return new Fixed(ReadFrom.newBuilder().setEarliest(true).build());
  }

  /** After the last message stored before the reader was opened. */
  static StartAt latest() {
    return new Fixed(ReadFrom.newBuilder().setLatest(true).build());
  }

  /** The first message at or after this offset. */
  static StartAt offset(long offset) {
    if (offset < 0) {
      throw new IllegalArgumentException("offset " + offset + ": offsets count from 0");
    }
    return new Fixed(ReadFrom.newBuilder().setOffset(offset).build());
  }

  /** The first message stored at or after this time. */
  static StartAt time(Instant time) {
    return new Fixed(ReadFrom.newBuilder().setTimeMillis(time.toEpochMilli()).build());
  }

  /** The consumer group's committed offset; {@link #earliest} in queues without one. */
  static StartAt committed(String consumerGroup) {
    return committed(consumerGroup, earliest());
  }

  /**
   * The consumer group's committed offset.
   *
   * @param otherwise for queues without a committed offset; must not be {@code committed} itself
   */
  static StartAt committed(String consumerGroup, StartAt otherwise) {
    if (!(otherwise instanceof Fixed fixed)) {
      throw new IllegalArgumentException(
          "committed(.., otherwise): otherwise must not be a committed offset");
    }
    return new Committed(Objects.requireNonNull(consumerGroup), fixed);
  }

  /** A start that does not depend on a consumer group. */
  record Fixed(ReadFrom from) implements StartAt {}

  /** The committed offset of a consumer group. */
  record Committed(String consumerGroup, Fixed otherwise) implements StartAt {}
}
