package io.keelmq.nameserver;

import io.keelmq.route.TopicList;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.TopicChanges;

/**
 * The route of a group, as clients that watch get it. Immutable.
 *
 * @param replicas the route without topics
 * @param topicsVersion of the group's topics
 * @param topics the same object until they change
 */
record PublishedRoute(BrokerGroupRoute replicas, long topicsVersion, TopicList topics) {

  /** What a client knows before it gets the first route. */
  static final PublishedRoute NONE =
      new PublishedRoute(BrokerGroupRoute.getDefaultInstance(), 0, TopicList.EMPTY);

  String name() {
    return replicas.getBrokerGroup();
  }

  /** These topics with newer replicas. */
  PublishedRoute with(BrokerGroupRoute newReplicas) {
    return new PublishedRoute(newReplicas, topicsVersion, topics);
  }

  /** The complete route. */
  BrokerGroupRoute whole() {
    return replicas.toBuilder()
        .setTopicsVersion(topicsVersion)
        .addAllTopics(topics.sorted())
        .build();
  }

  /**
   * The route for a client that has an earlier one: its changes, unless the whole list is as short.
   */
  BrokerGroupRoute since(PublishedRoute known) {
    if (known.topics.size() == 0) {
      return whole();
    }
    TopicChanges changes = topics.changesSince(known.topics);
    return changes.getChangedCount() + changes.getDeletedCount() >= topics.size()
        ? whole()
        : replicas.toBuilder().setTopicsVersion(topicsVersion).setTopicChanges(changes).build();
  }
}
