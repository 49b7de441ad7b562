package io.keelmq.broker.state.model;

/**
 * Why a message became a dead letter. The codes are stored and never change. Each constant has a
 * namesake in {@code streams.proto}, whose number is its code.
 */
public enum DeadLetterReason {
  /** The letter is from below the level of {@link Feature#FAILED_ATTEMPTS}. */
  UNKNOWN(0),

  /** The application failed the last attempt. */
  FAILED(1),

  /** The application asked for a dead letter, whatever attempts were left. */
  REJECTED(2),

  /** The application had the message, and the lease of its last attempt expired. */
  NOT_ACKNOWLEDGED(3),

  /** The consumer of the last attempt died while it held only this message. */
  CONSUMER_DIED(4),

  /** A Remoting consumer sent the message back, and wanted no further retry. */
  RETRIES_USED_UP(5),

  /** A new filter of a FIFO group wanted the message too late to deliver it in order. */
  OVERTAKEN(6),

  /**
   * Another member of a Remoting group wanted the message, and could not get it. A retry has this
   * reason while it waits for that member.
   */
  NOT_HANDED_OVER(7),
  /** An operator has parked the message. */
  PARKED(8);

  private final int code;

  DeadLetterReason(int code) {
    this.code = code;
  }

  public int code() {
    return code;
  }

  public static DeadLetterReason ofCode(int code) {
    for (DeadLetterReason reason : values()) {
      if (reason.code == code) {
        return reason;
      }
    }
    throw new IllegalStateException("a stored dead letter has the unknown reason " + code);
  }
}
