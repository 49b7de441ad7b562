package io.keelmq.broker.state.model;

/**
 * A spread topic got more heads, so the repeat of an earlier send may select another broker group.
 *
 * @param timeMillis the time of day in the first broker group
 */
public record Growth(int headsBefore, long timeMillis) {

  /** Whether the ids of sends from before the growth may still be known. */
  public boolean isRecent(long nowMillis) {
    return nowMillis - timeMillis < Limits.MESSAGE_ID_MILLIS;
  }
}
