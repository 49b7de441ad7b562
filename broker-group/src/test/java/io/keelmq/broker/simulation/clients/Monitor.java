package io.keelmq.broker.simulation.clients;

import io.keelmq.broker.simulation.oracle.Subscription;
import io.keelmq.common.Misses;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.AdminGrpc;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.Code;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.DescribeConsumerGroupRequest;
import io.keelmq.v1.DescribeTopicRequest;
import io.keelmq.v1.ListBrokerGroupsRequest;
import io.keelmq.v1.ListBrokerGroupsResponse;
import io.keelmq.v1.ListTopicsRequest;
import io.keelmq.v1.ListTopicsResponse;
import io.keelmq.v1.MissedMessages;
import io.keelmq.v1.QueueProgress;
import io.keelmq.v1.Spread;
import io.keelmq.v1.Topic;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Queries what operators watch, and reports it to the model. A query that fails reports nothing.
 */
public record Monitor(Client client) {

  private static final String NAME = "monitor";

  /**
   * Adds up the lag and the missed messages in all broker groups, as {@code keelmq group lag} does.
   */
  public void queryLag(Subscription group) {
    long askedAt = client.model().now();
    var parts = new ArrayList<ConsumerGroupDescription>();
    Consumer<ConsumerGroupDescription> answered =
        part -> {
          parts.add(part);
          if (parts.size() == client.allGroups().size()) {
            client
                .model()
                .lagReported(group, askedAt, parts.stream().mapToLong(Monitor::lag).sum());
            client.model().missedReported(group, askedAt, missed(parts), queues(parts));
          }
        };
    for (String brokerGroup : client.allGroups()) {
      client.call(
          client.anyBroker(brokerGroup),
          AdminGrpc.getDescribeConsumerGroupMethod(),
          DescribeConsumerGroupRequest.newBuilder().setConsumerGroup(group.consumerGroup()).build(),
          responses -> answered.accept(responses.get(0)),
          error -> {
            if (error.getCode() == Code.CONSUMER_GROUP_NOT_FOUND) {
              answered.accept(ConsumerGroupDescription.getDefaultInstance());
            } else {
              client.check(NAME, error);
            }
          });
    }
  }

  private static MissedMessages missed(List<ConsumerGroupDescription> parts) {
    return parts.stream()
        .flatMap(part -> part.getMissedMap().values().stream())
        .reduce(MissedMessages.getDefaultInstance(), Misses::plus);
  }

  private static List<Integer> queues(List<ConsumerGroupDescription> parts) {
    return parts.stream()
        .flatMap(part -> part.getQueuesList().stream())
        .map(QueueProgress::getQueue)
        .toList();
  }

  private static long lag(ConsumerGroupDescription group) {
    long lag = 0;
    for (QueueProgress queue : group.getQueuesList()) {
      boolean leases = group.getConsumerGroup().getKind() == ConsumerGroupKind.LEASE;
      lag += queue.getEndOffset() - (leases ? queue.getCursorOffset() : queue.getCommittedOffset());
      lag += queue.getLeased() + queue.getReady() + queue.getBlocked() + queue.getWaiting();
    }
    return lag;
  }

  /** Queries the moves and the settings of all topics. */
  public void queryTopics() {
    client.groupsOf(Rejecter.DEAD_LETTERS).forEach(this::queryRetention);
    client.call(
        client.anyBroker(),
        AdminGrpc.getListBrokerGroupsMethod(),
        ListBrokerGroupsRequest.getDefaultInstance(),
        groups ->
            client.call(
                client.anyBroker(),
                AdminGrpc.getListTopicsMethod(),
                ListTopicsRequest.getDefaultInstance(),
                topics -> report(groups.get(0), topics.get(0)),
                error -> client.check(NAME, error)),
        error -> client.check(NAME, error));
  }

  private void report(ListBrokerGroupsResponse groups, ListTopicsResponse topics) {
    client.model().movesReported(unfinished(groups, topics));
    for (Topic topic : topics.getTopicsList()) {
      client.model().queuesReported(topic.getTopic(), TopicLayout.openQueues(topic));
    }
  }

  private void queryRetention(String brokerGroup) {
    client.call(
        client.anyBroker(brokerGroup),
        AdminGrpc.getDescribeTopicMethod(),
        DescribeTopicRequest.newBuilder().setTopic(Rejecter.DEAD_LETTERS).build(),
        parts ->
            client
                .model()
                .retentionReported(
                    parts.get(0).getQueues(0).getQueue(),
                    parts.get(0).getTopic().getRetentionMillis()),
        error -> client.check(NAME, error));
  }

  private static List<String> unfinished(
      ListBrokerGroupsResponse groups, ListTopicsResponse topics) {
    List<String> drained =
        groups.getGroupsList().stream()
            .filter(BrokerGroup::getDrained)
            .map(BrokerGroup::getBrokerGroup)
            .toList();
    var unfinished = new ArrayList<String>();
    for (Topic topic : topics.getTopicsList()) {
      Spread spread = topic.getSpread();
      for (int head : spread.getHeadsList()) {
        if (head < 0) {
          unfinished.add("topic %s has a closed head".formatted(topic.getTopic()));
        } else if (drained.contains(spread.getGroups(spread.getHomes(head)))) {
          unfinished.add(
              "queue %d of topic %s is open in a drained group".formatted(head, topic.getTopic()));
        }
      }
    }
    return unfinished;
  }
}
