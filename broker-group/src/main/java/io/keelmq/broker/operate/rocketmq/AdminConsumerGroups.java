package io.keelmq.broker.operate.rocketmq;

import io.keelmq.broker.serve.rocketmq.wire.Times;
import io.keelmq.client.StartAt;
import io.keelmq.common.Activities;
import io.keelmq.rocketmq.v2.ClientInfo;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.ConsumerRunningInfo;
import io.keelmq.rocketmq.v2.DeleteSubscriptionRequest;
import io.keelmq.rocketmq.v2.DeleteSubscriptionResponse;
import io.keelmq.rocketmq.v2.DescribeGroupAccumulationRequest;
import io.keelmq.rocketmq.v2.DescribeGroupAccumulationResponse;
import io.keelmq.rocketmq.v2.DescribeGroupAccumulationResponse.GroupAccumulation;
import io.keelmq.rocketmq.v2.DescribeSubscriptionRequest;
import io.keelmq.rocketmq.v2.DescribeSubscriptionResponse;
import io.keelmq.rocketmq.v2.FilterExpression;
import io.keelmq.rocketmq.v2.FilterType;
import io.keelmq.rocketmq.v2.GetConsumerRunningInfoRequest;
import io.keelmq.rocketmq.v2.GetConsumerRunningInfoResponse;
import io.keelmq.rocketmq.v2.ListConsumerConnectionRequest;
import io.keelmq.rocketmq.v2.ListConsumerConnectionResponse;
import io.keelmq.rocketmq.v2.ListSubscriptionRequest;
import io.keelmq.rocketmq.v2.ListSubscriptionResponse;
import io.keelmq.rocketmq.v2.MessageModel;
import io.keelmq.rocketmq.v2.MessageQueue;
import io.keelmq.rocketmq.v2.ProcessQueueInfo;
import io.keelmq.rocketmq.v2.ResetGroupOffsetRequest;
import io.keelmq.rocketmq.v2.ResetGroupOffsetResponse;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.rocketmq.v2.SubscriptionInfo;
import io.keelmq.v1.Activity;
import io.keelmq.v1.Backlog;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.GroupMember;
import io.keelmq.v1.QueueProgress;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The calls of RocketMQ's admin service about consumer groups. */
record AdminConsumerGroups(AdminCluster cluster) {

  /** A consumer group at one topic. */
  private record Use(ConsumerGroupDescription group, String topic) {
    List<GroupMember> members() {
      return group.getMembersList().stream()
          .filter(member -> member.getTopic().equals(topic))
          .toList();
    }

    List<FilterExpression> filters() {
      List<FilterExpression> filters =
          group.getFiltersList().stream()
              .filter(filter -> filter.getTopic().equals(topic))
              .map(filter -> expression(filter.getExpression(), filter.getSql()))
              .toList();
      return filters.isEmpty() ? List.of(expression("", false)) : filters;
    }

    SubscriptionInfo info(FilterExpression filter) {
      Set<FilterExpression> online =
          members().stream().map(AdminConsumerGroups::expression).collect(Collectors.toSet());
      return SubscriptionInfo.newBuilder()
          .setGroup(AdminCluster.resource(group.getConsumerGroup().getConsumerGroup()))
          .setTopic(AdminCluster.resource(topic))
          .setExpression(filter)
          .setOnline(online.contains(filter))
          .setMessageModel(MessageModel.CLUSTERING)
          .setSubscriptionConsistency(online.size() < 2)
          .build();
    }
  }

  ListSubscriptionResponse subscriptions(ListSubscriptionRequest request) {
    var response = ListSubscriptionResponse.newBuilder();
    for (Use use : uses(request.getGroup(), request.getTopic())) {
      use.filters().forEach(filter -> response.addSubscriptionInfo(use.info(filter)));
    }
    return response.build();
  }

  DescribeSubscriptionResponse subscriptionsByClient(DescribeSubscriptionRequest request) {
    var response = DescribeSubscriptionResponse.newBuilder();
    for (Use use : uses(request.getGroup(), request.getTopic())) {
      var infos = new HashMap<FilterExpression, SubscriptionInfo>();
      use.members()
          .forEach(member ->
              response
                  .addClientSubscriptionInfoBuilder()
                  .setClientInfo(client(member))
                  .setSubscriptionInfo(infos.computeIfAbsent(expression(member), use::info)));
    }
    return response.build();
  }

  DeleteSubscriptionResponse deleteSubscription(DeleteSubscriptionRequest request) {
    var use =
        new Use(
            describe(request.getGroup(), List.of(request.getTopic())),
            cluster.topic(request.getTopic()));
    if (!topics(use.group()).contains(use.topic())
        || (request.hasExpression() && !use.filters().contains(request.getExpression()))) {
      throw new AdminRefusal(Code.NOT_FOUND, "the group has no such subscription");
    }
    if (!use.members().isEmpty()) {
      throw new AdminRefusal(Code.PRECONDITION_FAILED, "the group has consumers: stop them first");
    }
    if (request.hasExpression() && use.filters().size() > 1) {
      throw new AdminRefusal(
          Code.NOT_IMPLEMENTED,
          "the group has other filters at this topic: leave out the expression to delete them all");
    }
    cluster
        .admin()
        .unsubscribe(use.group().getConsumerGroup().getConsumerGroup(), use.topic(), false);
    return DeleteSubscriptionResponse.getDefaultInstance();
  }

  DescribeGroupAccumulationResponse accumulation(DescribeGroupAccumulationRequest request) {
    AdminCluster.refuseLiteTopic(request.getLiteTopic());
    String group =
        describe(request.getGroup(), request.getTopicsList()).getConsumerGroup().getConsumerGroup();
    var asked = new HashMap<String, String>();
    request.getTopicsList().forEach(topic -> asked.put(cluster.topic(topic), topic.getName()));
    List<Backlog> backlogs =
        backlogs()
            .filter(each ->
                each.getConsumerGroup().equals(group)
                    && (asked.isEmpty() || asked.containsKey(each.getTopic())))
            .toList();
    var response =
        DescribeGroupAccumulationResponse.newBuilder()
            .setAccumulation(
                amounts(backlogs.stream().reduce(Backlog.getDefaultInstance(), Activities::plus)));
    backlogs.forEach(each ->
        response.putTopicAccumulation(
            asked.getOrDefault(each.getTopic(), each.getTopic()), amounts(each)));
    return response.build();
  }

  private static GroupAccumulation amounts(Backlog backlog) {
    return GroupAccumulation.newBuilder()
        .setAccumulation(backlog.getLag())
        .setInflightMessages(backlog.getInFlight())
        .setReadyMessages(backlog.getLag() - backlog.getInFlight())
        .setDeliverDelayTime(Times.duration(backlog.getLagMillis()))
        .setLastConsumeTimestamp(backlog.getAcknowledgedMillis())
        .build();
  }

  ListConsumerConnectionResponse connections(ListConsumerConnectionRequest request) {
    AdminCluster.refuseLiteTopic(request.getLiteTopic());
    return ListConsumerConnectionResponse.newBuilder()
        .addAllClientInfo(
            uses(request.getGroup(), request.getTopic()).stream()
                .flatMap(use -> use.members().stream())
                .map(AdminConsumerGroups::client)
                .distinct()
                .toList())
        .build();
  }

  ResetGroupOffsetResponse reset(ResetGroupOffsetRequest request) {
    if (!request.hasResetTimestamp()) {
      throw new AdminRefusal(Code.BAD_REQUEST, "reset_timestamp is missing");
    }
    cluster
        .admin()
        .seek(
            cluster.group(request.getGroup(), List.of(request.getTopic())),
            cluster.topic(request.getTopic()),
            StartAt.time(Instant.ofEpochMilli(Times.millis(request.getResetTimestamp()))));
    return ResetGroupOffsetResponse.getDefaultInstance();
  }

  /** SDKs do not report their caches, so the answer has what the brokers know. */
  GetConsumerRunningInfoResponse runningInfo(GetConsumerRunningInfoRequest request) {
    ConsumerGroupDescription group = describe(request.getGroup(), List.of());
    var info =
        ConsumerRunningInfo.newBuilder()
            .putProperties("fifo", Boolean.toString(group.getConsumerGroup().getFifo()));
    group.getMembersList().stream()
        .filter(member -> member.getClientId().equals(request.getClientId()))
        .forEach(member ->
            info.putSubscriptions(member.getTopic(), expression(member))
                .putProperties("language", member.getDetails().getLanguage())
                .putProperties("version", member.getDetails().getVersion()));
    if (info.getSubscriptionsCount() == 0) {
      throw new AdminRefusal(Code.NOT_FOUND, "the group has no such client");
    }
    group.getQueuesList().stream()
        .filter(queue -> info.containsSubscriptions(queue.getTopic()))
        .forEach(queue ->
            info.addMessageQueueTableBuilder()
                .setMessageQueue(
                    MessageQueue.newBuilder()
                        .setTopic(AdminCluster.resource(queue.getTopic()))
                        .setId(queue.getQueue()))
                .setProcessQueueInfo(
                    ProcessQueueInfo.newBuilder().setCommitOffset(queue.getCommittedOffset())));
    return GetConsumerRunningInfoResponse.newBuilder().setConsumerRunningInfo(info).build();
  }

  /** A resource without a name means all. */
  private List<Use> uses(Resource group, Resource topic) {
    String name = topic.getName().isEmpty() ? "" : cluster.topic(topic);
    if (!group.getName().isEmpty()) {
      ConsumerGroupDescription described = describe(group, List.of(topic));
      return topics(described).stream()
          .filter(each -> name.isEmpty() || each.equals(name))
          .map(each -> new Use(described, each))
          .toList();
    }
    if (name.isEmpty()) {
      throw new AdminRefusal(Code.BAD_REQUEST, "expected a topic or a group");
    }
    return backlogs()
        .filter(each -> each.getTopic().equals(name))
        .map(each -> new Use(cluster.admin().describeConsumerGroup(each.getConsumerGroup()), name))
        .toList();
  }

  /** The protocol cannot mark an answer as partial. */
  private Stream<Backlog> backlogs() {
    Activity activity = cluster.inspector().activity(false);
    if (activity.getUnreachableGroupsCount() > 0) {
      throw new AdminRefusal(
          Code.HA_NOT_AVAILABLE,
          "broker groups do not answer: " + activity.getUnreachableGroupsList());
    }
    return activity.getBacklogsList().stream();
  }

  private ConsumerGroupDescription describe(Resource group, List<Resource> topics) {
    return cluster.admin().describeConsumerGroup(cluster.group(group, topics));
  }

  private static List<String> topics(ConsumerGroupDescription group) {
    return group.getQueuesList().stream().map(QueueProgress::getTopic).distinct().toList();
  }

  private static FilterExpression expression(GroupMember member) {
    return expression(member.getFilter(), member.getSql());
  }

  private static FilterExpression expression(String text, boolean sql) {
    return FilterExpression.newBuilder()
        .setType(sql ? FilterType.SQL : FilterType.TAG)
        .setExpression(text.isEmpty() ? "*" : text)
        .build();
  }

  /** The ids of SDKs begin with the name of their host and an at sign. */
  private static ClientInfo client(GroupMember member) {
    String id = member.getClientId();
    return ClientInfo.newBuilder()
        .setClientId(id)
        .setHostname(id.substring(0, Math.max(0, id.indexOf('@'))))
        .setLanguage(member.getDetails().getLanguage())
        .setVersion(member.getDetails().getVersion())
        .setEgressIp(member.getDetails().getAddress())
        .setMessageModel(MessageModel.CLUSTERING)
        .build();
  }
}
