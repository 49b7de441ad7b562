package io.keelmq.broker.admin;

import io.keelmq.broker.catalogue.BrokerGroupList;
import io.keelmq.broker.catalogue.TopicPlacer;
import io.keelmq.broker.model.Command;
import io.keelmq.broker.model.Names;
import io.keelmq.broker.model.Reply;
import io.keelmq.broker.rpc.LeaderCall;
import io.keelmq.broker.rpc.ReplyMapper;
import io.keelmq.broker.rpc.RpcError;
import io.keelmq.broker.rpc.ServerContext;
import io.keelmq.broker.state.StateView;
import io.keelmq.v1.AddBrokerGroupRequest;
import io.keelmq.v1.AlterConsumerGroupRequest;
import io.keelmq.v1.AlterTopicRequest;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.CreateTopicRequest;
import io.keelmq.v1.DeleteConsumerGroupRequest;
import io.keelmq.v1.DeleteConsumerGroupResponse;
import io.keelmq.v1.DeleteTopicRequest;
import io.keelmq.v1.DeleteTopicResponse;
import io.keelmq.v1.DrainBrokerGroupRequest;
import io.keelmq.v1.ListBrokerGroupsResponse;
import io.keelmq.v1.Origin;
import io.keelmq.v1.RemoveBrokerGroupRequest;
import io.keelmq.v1.Topic;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.function.Function;

/**
 * Changes of topics, consumer groups and the list of broker groups. The first broker group decides
 * them for all groups. Thread-safe.
 */
final class CatalogueChanges {

  static final int DEFAULT_QUEUES = 4;

  private final ServerContext context;
  private final AdminChanges changes;
  private final TopicPlacer placer;
  private final BrokerGroupList brokerGroups;

  CatalogueChanges(ServerContext context, AdminChanges changes) {
    this.context = context;
    this.changes = changes;
    this.placer = new TopicPlacer(context);
    this.brokerGroups = new BrokerGroupList(context);
  }

  /** Refuses calls that name another broker group. */
  Optional<RpcError> checkIsFirst() {
    String first = context.groups().first();
    return context.group().equals(first)
        ? Optional.empty()
        : Optional.of(
            RpcError.invalid(
                "broker group %s does not decide this: call the first group, %s"
                    .formatted(context.group(), first)));
  }

  /** The same for a change of a topic. Each group decides about its own dead letters. */
  Optional<RpcError> checkDecides(String topic) {
    return topic.startsWith(Names.DEAD_LETTERS) ? Optional.empty() : checkIsFirst();
  }

  LeaderCall.AtLeader<Topic> create(Origin origin, CreateTopicRequest request) {
    Topic topic = request.getTopic();
    LeaderCall.AtLeader<Topic> here =
        changes.propose(
            origin,
            new Command.CreateTopic(
                topic.getTopic(),
                ReplyMapper.type(topic.getType()),
                topic.getQueues() == 0 ? DEFAULT_QUEUES : topic.getQueues(),
                topic.getRetentionMillis(),
                topic.getRetentionBytes()),
            CatalogueChanges::topic);
    // The leader decides, because it knows all broker groups.
    return done -> (placer.spreads(request) ? placer.create(request) : here).run(done);
  }

  LeaderCall.AtLeader<Topic> alter(Origin origin, AlterTopicRequest request) {
    LeaderCall.AtLeader<Topic> here =
        changes.propose(
            origin,
            new Command.AlterTopic(
                request.getTopic(),
                request.hasQueues() ? OptionalInt.of(request.getQueues()) : OptionalInt.empty(),
                request.hasRetentionMillis()
                    ? OptionalLong.of(request.getRetentionMillis())
                    : OptionalLong.empty(),
                request.hasRetentionBytes()
                    ? OptionalLong.of(request.getRetentionBytes())
                    : OptionalLong.empty()),
            CatalogueChanges::topic);
    // Naming broker groups spreads a topic that is in one of them.
    return done ->
        (request.getGroupsCount() > 0 || isInCatalogue(request.getTopic())
                ? placer.alter(request)
                : here)
            .run(done);
  }

  private boolean isInCatalogue(String topic) {
    return context
        .replica()
        .state()
        .topic(topic)
        .filter(io.keelmq.broker.model.Topic::isInCatalogue)
        .isPresent();
  }

  private static Optional<Topic> topic(Reply reply) {
    return reply instanceof Reply.TopicSettings settings
        ? Optional.of(ReplyMapper.topic(settings.topic()))
        : Optional.empty();
  }

  LeaderCall.AtLeader<DeleteTopicResponse> delete(Origin origin, DeleteTopicRequest request) {
    return placer.everywhere(
        changes.propose(
            origin,
            new Command.DeleteTopic(request.getTopic()),
            done(DeleteTopicResponse.getDefaultInstance())));
  }

  LeaderCall.AtLeader<ConsumerGroup> create(Origin origin, ConsumerGroup group) {
    return placer.everywhere(changes.createGroup(origin, group));
  }

  LeaderCall.AtLeader<ConsumerGroup> alter(Origin origin, AlterConsumerGroupRequest request) {
    return placer.everywhere(changes.alterGroup(origin, request));
  }

  LeaderCall.AtLeader<DeleteConsumerGroupResponse> delete(
      Origin origin, DeleteConsumerGroupRequest request) {
    return placer.everywhere(
        changes.propose(
            origin,
            new Command.DeleteConsumerGroup(request.getConsumerGroup()),
            done(DeleteConsumerGroupResponse.getDefaultInstance())));
  }

  /** Answers a change that returns nothing. */
  static <R> Function<Reply, Optional<R>> done(R response) {
    return reply -> reply instanceof Reply.Done ? Optional.of(response) : Optional.empty();
  }

  ListBrokerGroupsResponse list(StateView state) {
    return brokerGroups.list(state);
  }

  Optional<RpcError> checkBrokerGroup(String name) {
    return checkIsFirst().or(() -> BrokerGroupList.checkName(name));
  }

  LeaderCall.AtLeader<BrokerGroup> add(AddBrokerGroupRequest request) {
    return brokerGroups.add(request.getBrokerGroup());
  }

  LeaderCall.AtLeader<BrokerGroup> drain(DrainBrokerGroupRequest request) {
    return brokerGroups.drain(request);
  }

  LeaderCall.AtLeader<BrokerGroup> remove(RemoveBrokerGroupRequest request) {
    return brokerGroups.remove(request);
  }
}
