package io.keelmq.broker.state.model;

import io.keelmq.v1.TopicGrowth;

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

  public static Growth of(TopicGrowth growth) {
    return new Growth(growth.getHeadsBefore(), growth.getTimeMillis());
  }

  public TopicGrowth toProto() {
    return TopicGrowth.newBuilder().setHeadsBefore(headsBefore).setTimeMillis(timeMillis).build();
  }
}
