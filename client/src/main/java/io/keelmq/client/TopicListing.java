package io.keelmq.client;

import io.keelmq.v1.Topic;
import java.util.List;

/**
 * The topics of a cluster, as far as its broker groups can list them. Immutable.
 *
 * @param topics sorted by name
 * @param unreachableGroups broker groups without a leader. Topics of dead letters and retries that
 *     only they have are missing
 */
public record TopicListing(List<Topic> topics, List<String> unreachableGroups) {
  public TopicListing {
    topics = List.copyOf(topics);
    unreachableGroups = List.copyOf(unreachableGroups);
  }
}
