package io.keelmq.broker.serve.rates;

import io.keelmq.access.Meter;
import io.keelmq.access.Need;
import io.keelmq.access.QuotaKind;
import io.keelmq.access.Quotas;
import java.util.List;

/** The messages and bytes that a consumer group may get in a second. 0 means no limit. */
public record Rate(long messages, long bytes) {
  public static final Rate UNLIMITED = new Rate(0, 0);

  private static final long SECOND_NANOS = 1_000_000_000;
  private static final int TURNS_PER_SECOND = 20;
  static final long TURN_NANOS = SECOND_NANOS / TURNS_PER_SECOND;

  static Rate of(Quotas quotas, String group) {
    if (quotas.isEmpty()) {
      return UNLIMITED;
    }
    List<Meter> meters = quotas.of(Need.GROUP + group);
    return new Rate(
        limit(meters, QuotaKind.RECEIVE_MESSAGES), limit(meters, QuotaKind.RECEIVE_BYTES));
  }

  private static long limit(List<Meter> meters, QuotaKind kind) {
    return meters.stream().filter(meter -> meter.kind() == kind).mapToLong(Meter::limit).sum();
  }

  public boolean isLimited() {
    return messages > 0 || bytes > 0;
  }

  /** The most messages in one delivery. */
  public long messagesInTurn() {
    return inTurn(messages);
  }

  /** The most bytes in one delivery. Its first message may be larger. */
  public long bytesInTurn() {
    return inTurn(bytes);
  }

  private static long inTurn(long limit) {
    return limit == 0 ? Long.MAX_VALUE : Math.max(1, limit / TURNS_PER_SECOND);
  }

  /** The time that a delivery takes at this rate. */
  long nanos(long ofMessages, long ofBytes) {
    return Math.max(nanosAt(messages, ofMessages), nanosAt(bytes, ofBytes));
  }

  private static long nanosAt(long limit, long amount) {
    return limit == 0 ? 0 : amount * SECOND_NANOS / limit;
  }
}
