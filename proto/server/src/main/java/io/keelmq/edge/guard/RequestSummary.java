package io.keelmq.edge.guard;

import io.keelmq.common.ResourceNames;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.Frame;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.RequestCode;
import io.keelmq.rocketmq.NameScope;

/**
 * What the guard needs of a Remoting request at its answer, so that a waiting request does not keep
 * its frame in memory. Immutable.
 *
 * @param topic the cluster's name, or empty; likewise the consumer group
 * @param isProbe whether healthy clients and tools ask for this route to learn whether it exists
 */
record RequestSummary(
    String topic,
    String group,
    String language,
    boolean isOneway,
    boolean isProbe,
    boolean isOfOldCpp,
    boolean takesOffsetErrors) {

  /**
   * @param frame with the long names of its fields
   */
  static RequestSummary of(RequestCode code, Frame frame, NameScope scope) {
    return new RequestSummary(
        Request.topicOf(frame, scope),
        Request.groupOf(frame, scope),
        frame.language(),
        frame.kind() == Frame.Kind.ONEWAY,
        code == RequestCode.GET_ROUTE && isProbed(frame.fields().getOrDefault("topic", "")),
        frame.isOfOldCpp(),
        frame.takesOffsetErrors());
  }

  private static boolean isProbed(String topic) {
    return topic.equals(BrokerNames.DEFAULT_TOPIC) || topic.startsWith(ResourceNames.DEAD_LETTERS);
  }
}
