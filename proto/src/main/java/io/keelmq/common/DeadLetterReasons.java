package io.keelmq.common;

import io.keelmq.v1.DeadLetterReason;
import java.util.Locale;

/** The reasons of dead letters as text. Stateless. */
public final class DeadLetterReasons {
  private static final String PREFIX = "DEAD_LETTER_REASON_";

  private DeadLetterReasons() {}

  /** For tables and JSON, such as "consumer_died". */
  public static String word(DeadLetterReason reason) {
    return reason == DeadLetterReason.UNRECOGNIZED
        ? "unknown"
        : reason.name().substring(PREFIX.length()).toLowerCase(Locale.ROOT);
  }

  /** Continues "It became a dead letter because". */
  public static String cause(DeadLetterReason reason) {
    return switch (reason) {
      case DEAD_LETTER_REASON_FAILED -> "the application failed its last attempt";
      case DEAD_LETTER_REASON_REJECTED -> "the application rejected it";
      case DEAD_LETTER_REASON_NOT_ACKNOWLEDGED -> "its last attempt was not acknowledged in time";
      case DEAD_LETTER_REASON_CONSUMER_DIED -> "its consumer died while it held only this message";
      case DEAD_LETTER_REASON_RETRIES_USED_UP -> "its Remoting consumer wanted no further retry";
      case DEAD_LETTER_REASON_OVERTAKEN ->
          "a new filter wanted it when the order did not allow its delivery any more";
      case DEAD_LETTER_REASON_NOT_HANDED_OVER ->
          "the member whose filter wanted it could not get it";
      case DEAD_LETTER_REASON_PARKED -> "an operator has parked it";
      case DEAD_LETTER_REASON_UNKNOWN, UNRECOGNIZED -> "of a cause that was not recorded";
    };
  }

  /** What an operator should do before the letters are delivered again. */
  public static String remedy(DeadLetterReason reason) {
    return switch (reason) {
      case DEAD_LETTER_REASON_FAILED, DEAD_LETTER_REASON_RETRIES_USED_UP ->
          "find out why the consumer fails them";
      case DEAD_LETTER_REASON_REJECTED -> "find out why the consumer rejects them";
      case DEAD_LETTER_REASON_NOT_ACKNOWLEDGED ->
          "give the consumer a longer invisible time, or find out why it hangs or dies with them";
      case DEAD_LETTER_REASON_CONSUMER_DIED -> "find out why they end the consumer's process";
      case DEAD_LETTER_REASON_OVERTAKEN -> "check that the consumer can take them out of order";
      case DEAD_LETTER_REASON_NOT_HANDED_OVER -> "start a consumer whose filter wants them";
      case DEAD_LETTER_REASON_PARKED -> "remove the cause that the operator has noted";
      case DEAD_LETTER_REASON_UNKNOWN, UNRECOGNIZED -> "look for the cause in the consumer's log";
    };
  }
}
