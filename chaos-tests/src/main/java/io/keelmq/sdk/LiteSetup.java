package io.keelmq.sdk;

import io.keelmq.client.Admin;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.LiteBinding;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicType;

/**
 * A parent of lite topics and its consumer group, which have the same name.
 *
 * @param quota how many lite topics one member may subscribe to
 */
record LiteSetup(String name, boolean exclusive, int attempts, int quota) {

  /** With limits that a scenario can reach. */
  static LiteSetup ofScenario(String name) {
    return new LiteSetup(name, name.endsWith("-takeover"), 2, 3);
  }

  void create(Admin admin) {
    admin.createTopic(Topic.newBuilder().setTopic(name).setType(TopicType.LITE).build());
    admin.createConsumerGroup(
        ConsumerGroup.newBuilder()
            .setConsumerGroup(name)
            .setMaxAttempts(attempts)
            .setLite(
                LiteBinding.newBuilder()
                    .setTopic(name)
                    .setExclusive(exclusive)
                    .setClientQuota(quota))
            .build());
  }
}
