package io.keelmq.broker.serve.catalogue;

import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.GetChangesResponse;
import io.keelmq.v1.log.DeleteConsumerGroup;
import io.keelmq.v1.log.DeleteTopic;
import io.keelmq.v1.log.LogCommand;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Reads the whole catalogue again, for a broker group that was away for so long that the first
 * group has forgotten some deletions: what the catalogue does not have is deleted at the end. A
 * consumer group with offsets stays, because it may have begun here in that time. Owned by the
 * round of its follower.
 */
final class FullCopy {

  private boolean running;
  private long next;
  private final Set<String> topics = new HashSet<>();
  private final Set<String> consumerGroups = new HashSet<>();

  void begin() {
    running = true;
    next = 0;
    topics.clear();
    consumerGroups.clear();
  }

  boolean isRunning() {
    return running;
  }

  /**
   * The version after which to ask.
   *
   * @param followed the version that the group has
   */
  long after(long followed) {
    return running ? next : followed;
  }

  void note(GetChangesResponse changes) {
    if (running) {
      next = changes.getVersion();
      changes.getDeletedTopicsList().forEach(topic -> topics.remove(topic.getName()));
      changes
          .getDeletedConsumerGroupsList()
          .forEach(group -> consumerGroups.remove(group.getName()));
      changes.getTopicsList().forEach(topic -> topics.add(topic.getTopic()));
      changes.getConsumerGroupsList().stream()
          .map(ConsumerGroup::getConsumerGroup)
          .forEach(consumerGroups::add);
    }
  }

  /** The deletions that are left to do when there are no further changes. */
  List<LogCommand> end(StateView state, long version) {
    if (!running) {
      return List.of();
    }
    running = false;
    // The state ignores deletions up to the version that it has followed.
    long later = version + 1;
    var deletions = new ArrayList<LogCommand>();
    state.topics().stream()
        .filter(Topic::isInCatalogue)
        .map(Topic::name)
        .filter(name -> !topics.contains(name))
        .forEach(name ->
            deletions.add(
                Commands.of(DeleteTopic.newBuilder().setTopic(name).setCatalogueVersion(later))));
    state.consumerGroups().stream()
        .map(StateRecords.ConsumerGroup::name)
        .filter(name -> !consumerGroups.contains(name) && state.progress(name).isEmpty())
        .forEach(name ->
            deletions.add(
                Commands.of(
                    DeleteConsumerGroup.newBuilder()
                        .setConsumerGroup(name)
                        .setCatalogueVersion(later))));
    return deletions;
  }
}
