package io.keelmq.broker.serve.rocketmq.wire;

import io.keelmq.broker.serve.rpc.RequestChecks;
import io.keelmq.broker.state.model.Names;
import io.keelmq.common.ResourceNames;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.Status;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Checks the names of topics and consumer groups in SDK calls. Stateless. */
public final class ResourceChecks {

  /** Topic names that RocketMQ reserves. */
  private static final Set<String> SYSTEM_TOPICS =
      Set.of(
          "TBW102",
          "SCHEDULE_TOPIC_XXXX",
          "BenchmarkTest",
          "RMQ_SYS_TRANS_HALF_TOPIC",
          "RMQ_SYS_TRANS_OP_HALF_TOPIC",
          "RMQ_SYS_TRACE_TOPIC",
          "TRANS_CHECK_MAX_TIME_TOPIC",
          "SELF_TEST_TOPIC",
          "OFFSET_MOVED_EVENT");

  private ResourceChecks() {}

  public static Optional<Status> topic(Resource resource) {
    String name = resource.getName();
    if (!ResourceNames.isTopic(name)) {
      return Statuses.failedCheck(
          Code.ILLEGAL_TOPIC,
          "\"%s\" is not a topic name: expected %s"
              .formatted(RequestChecks.shown(name), ResourceNames.TOPIC_RULE));
    }
    // In a namespace, the name means another topic.
    return resource.getResourceNamespace().isEmpty()
            && (SYSTEM_TOPICS.contains(name)
                || name.toLowerCase(Locale.ROOT).startsWith("rmq_sys_"))
        ? Statuses.failedCheck(Code.ILLEGAL_TOPIC, name + " is a topic name that RocketMQ reserves")
        : Optional.empty();
  }

  public static Optional<Status> group(Resource resource) {
    String name = resource.getName();
    return ResourceNames.isConsumerGroup(name)
        ? Optional.empty()
        : Statuses.failedCheck(
            Code.ILLEGAL_CONSUMER_GROUP,
            "\"%s\" is not a consumer group name: expected %s"
                .formatted(RequestChecks.shown(name), ResourceNames.CONSUMER_GROUP_RULE));
  }

  /** Whether the name is invalid for a consumer group. */
  public static boolean isUnknowable(String group) {
    return !Names.isConsumerGroup(group);
  }
}
