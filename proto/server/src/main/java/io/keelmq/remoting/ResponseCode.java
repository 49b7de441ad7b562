package io.keelmq.remoting;

/** The codes of our responses. Clients decide by them whether they try again. */
public enum ResponseCode {
  SUCCESS(0),
  SYSTEM_ERROR(1),
  BUSY(2),
  NOT_SUPPORTED(3),
  /** A send that can never succeed. */
  ILLEGAL_MESSAGE(13),
  /** A producer tries again, at another broker name. */
  NOT_AVAILABLE(14),
  NO_PERMISSION(16),
  NO_TOPIC(17),
  NOTHING_NEW(19),
  NOTHING_MATCHED(20),
  OFFSET_OUT_OF_RANGE(21),
  NOT_FOUND(22),
  BAD_FILTER(23),
  NO_SUBSCRIPTION(24),
  NO_GROUP(26),
  CONSUMER_OFFLINE(206),

  /** A popped message has gone to another consumer. */
  NO_MESSAGE(208),
  NOTHING_POPPED(210),
  FLOW_CONTROL(215);

  private final int number;

  ResponseCode(int number) {
    this.number = number;
  }

  public int number() {
    return number;
  }
}
