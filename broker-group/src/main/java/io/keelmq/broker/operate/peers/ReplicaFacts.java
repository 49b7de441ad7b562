package io.keelmq.broker.operate.peers;

import io.keelmq.v1.ReplicaReport;
import io.keelmq.v1.TopicChanges;
import java.util.Optional;

/** What a replica reports about itself. Called by the registry thread only. */
@FunctionalInterface
public interface ReplicaFacts {

  /**
   * Whether there is a replica to report. While there is none, the name servers do not list this
   * node in the group.
   */
  default boolean isPresent() {
    return true;
  }

  /**
   * The current state of the replica. Must not block, because that would delay the reports to all
   * name servers.
   *
   * @param withTopics whether to set {@code has_topics} and {@code topics}; the topics must be
   *     those of the {@code topics_version} in the same report
   */
  ReplicaReport report(boolean withTopics);

  /**
   * A position in the changes of topics. A report that is read afterwards has all changes up to it.
   */
  default long topicsPosition() {
    return 0;
  }

  /**
   * The topics that have changed after a position, as they are at present; empty if they are not
   * known.
   */
  default Optional<TopicChanges> topicChangesAfter(long position) {
    return Optional.empty();
  }
}
