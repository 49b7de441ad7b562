package io.keelmq.broker.state.model;

/**
 * A queue that a consumer group of kind lease consumes. Part of the key of its lease rows.
 * Immutable.
 */
public record Subscription(long topicId, long groupId, int queue) {

  /** A consumer group in a lite topic. */
  public static Subscription ofLite(long topicId, long groupId) {
    return new Subscription(topicId, groupId, Topic.LITE_QUEUE);
  }
}
