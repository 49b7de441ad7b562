package io.keelmq.broker.operate.rocketmq;

import io.keelmq.broker.serve.rocketmq.wire.MessageChecks;
import io.keelmq.broker.serve.rpc.ReplyMapper;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.client.Admin;
import io.keelmq.client.ClusterStatus;
import io.keelmq.client.Inspector;
import io.keelmq.client.KeelClient;
import io.keelmq.common.Json;
import io.keelmq.rocketmq.Caller;
import io.keelmq.rocketmq.NameScope;
import io.keelmq.rocketmq.Namespaces;
import io.keelmq.rocketmq.v2.Code;
import io.keelmq.rocketmq.v2.DescribeTopicStatusRequest;
import io.keelmq.rocketmq.v2.DescribeTopicStatusResponse;
import io.keelmq.rocketmq.v2.GetTopicRouteRequest;
import io.keelmq.rocketmq.v2.GetTopicRouteResponse;
import io.keelmq.rocketmq.v2.MessageType;
import io.keelmq.rocketmq.v2.Resource;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.BrokerGroupRoute;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.ReplicaRoute;
import io.keelmq.v1.Topic;
import io.keelmq.v1.TopicDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The cluster as RocketMQ's admin service sees it: names, topics and routes. */
record AdminCluster(Supplier<KeelClient> client, ServerContext context, Namespaces namespaces) {
  private static final int READ = 4;
  private static final int READ_AND_WRITE = 6;

  Admin admin() {
    return client.get().admin();
  }

  Inspector inspector() {
    return client.get().inspector();
  }

  String topic(Resource topic) {
    return name(topic, NameScope::topic, name -> context.groups().topic(name).isPresent());
  }

  String group(Resource group) {
    return name(
        group,
        NameScope::group,
        name ->
            admin().consumerGroups().stream()
                .anyMatch(each -> each.getConsumerGroup().equals(name)));
  }

  private String name(
      Resource resource, BiFunction<NameScope, String, String> inScope, Predicate<String> exists) {
    List<String> names =
        namespaces.scopes(resource, Caller.UNKNOWN).stream()
            .map(scope -> inScope.apply(scope, resource.getName()))
            .toList();
    return names.size() == 1 || exists.test(names.get(0)) ? names.get(0) : names.get(1);
  }

  static Resource resource(String name) {
    return Resource.newBuilder().setName(name).build();
  }

  static void refuseLiteTopic(String name) {
    if (!name.isEmpty()) {
      throw new AdminRefusal(
          Code.NOT_IMPLEMENTED, "this call does not select a lite topic: use keelmq topic names");
    }
  }

  DescribeTopicStatusResponse describeTopic(DescribeTopicStatusRequest request) {
    Topic topic = admin().describeTopic(topic(request.getTopic())).getTopic();
    List<MessageType> types = MessageChecks.types(ReplyMapper.type(topic.getType()));
    return DescribeTopicStatusResponse.newBuilder()
        .setTopicMessageType(
            types.size() == 1 ? types.get(0) : MessageType.MESSAGE_TYPE_UNSPECIFIED)
        .putTags("message.type", topic.getType().name())
        .putTags("queues", Integer.toString(TopicLayout.openQueues(topic)))
        .putTags("retention.ms", Long.toString(topic.getRetentionMillis()))
        .putTags("retention.bytes", Long.toString(topic.getRetentionBytes()))
        .build();
  }

  /** In the form of RocketMQ's TopicRouteData: a broker is a group, and its leader has the id 0. */
  GetTopicRouteResponse route(GetTopicRouteRequest request) {
    TopicDescription topic = admin().describeTopic(topic(request.getTopic()));
    var brokers = new ArrayList<Json>();
    var queues = new ArrayList<Json>();
    for (ClusterStatus.GroupState group : admin().clusterStatus().groups()) {
      BrokerGroupRoute route = group.route();
      List<Integer> own =
          topic.getQueuesList().stream()
              .filter(queue -> queue.getBrokerGroup().equals(route.getBrokerGroup()))
              .map(QueueState::getQueue)
              .toList();
      if (own.isEmpty()) {
        continue;
      }
      long open =
          topic.getTopic().hasSpread()
              ? own.stream().filter(topic.getTopic().getSpread().getHeadsList()::contains).count()
              : own.size();
      var addresses = new TreeMap<String, String>();
      int followers = 0;
      for (ReplicaRoute replica : route.getReplicasList()) {
        addresses.put(
            Integer.toString(replica.getNode().equals(route.getLeaderNode()) ? 0 : ++followers),
            replica.getClientAddress());
      }
      brokers.add(
          new Json()
              .put("cluster", route.getClusterId())
              .put("brokerName", route.getBrokerGroup())
              .putTexts("brokerAddrs", addresses));
      queues.add(
          new Json()
              .put("brokerName", route.getBrokerGroup())
              .put("readQueueNums", own.size())
              .put("writeQueueNums", open)
              .put("perm", open > 0 ? READ_AND_WRITE : READ)
              .put("topicSysFlag", 0));
    }
    return GetTopicRouteResponse.newBuilder()
        .setTopicRouteData(
            new Json()
                .putObjects("brokerDatas", brokers)
                .putObjects("queueDatas", queues)
                .toString())
        .build();
  }
}
