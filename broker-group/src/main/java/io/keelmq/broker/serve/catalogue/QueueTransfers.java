package io.keelmq.broker.serve.catalogue;

import io.keelmq.broker.Proposal;
import io.keelmq.broker.serve.rpc.RpcError;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.codec.CatalogueCodec;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.MessageIdPage;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.v1.DueRun;
import io.keelmq.v1.IsConsumedRequest;
import io.keelmq.v1.IsConsumedResponse;
import io.keelmq.v1.ListMessageIdsRequest;
import io.keelmq.v1.ListMessageIdsResponse;
import io.keelmq.v1.MessageIdPosition;
import io.keelmq.v1.PrepareQueueRequest;
import io.keelmq.v1.StoreDueRequest;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The part of one broker group in moves of queues: it tells what it has stored, and takes over what
 * another group has. Immutable.
 */
record QueueTransfers(ServerContext context) {

  private static final int IDS_PER_PAGE = Limits.MAX_ADOPTED_IDS;

  /** Reads applied state; call it at a read point. */
  ListMessageIdsResponse messageIds(ListMessageIdsRequest request) {
    return messageIds(context.replica().state(), request, IDS_PER_PAGE);
  }

  /**
   * @param limit the number of ids to inspect, including those of other topics
   */
  static ListMessageIdsResponse messageIds(
      StateView state, ListMessageIdsRequest request, int limit) {
    Optional<Topic> topic = state.topic(request.getTopic());
    if (topic.isEmpty()) {
      return ListMessageIdsResponse.newBuilder().setComplete(true).build();
    }
    Optional<StateRecords.MessageIdPosition> after =
        request.hasAfter() ? Optional.of(position(request.getAfter())) : Optional.empty();
    MessageIdPage page = state.messageIds(topic.get().id(), after, limit);
    var response =
        ListMessageIdsResponse.newBuilder()
            .setIds(
                CatalogueCodec.encode(new Command.AdoptMessageIds(request.getTopic(), page.ids())))
            .setComplete(page.complete());
    page.last().map(QueueTransfers::position).ifPresent(response::setNext);
    if (request.hasSealedQueue() && topic.get().isSealed(request.getSealedQueue())) {
      response.setSealedEnd(state.bounds(topic.get().id(), request.getSealedQueue()).endOffset());
    }
    if (page.complete() && request.getCatalogueVersion() > 0) {
      state.consumersOf(topic.get().id()).stream()
          .map(ConsumerGroup::name)
          .forEach(response::addConsumerGroups);
    }
    return response.build();
  }

  private static StateRecords.MessageIdPosition position(MessageIdPosition position) {
    return new StateRecords.MessageIdPosition(
        position.getTimeMillis(), position.getLogIndex(), position.getOrdinal());
  }

  private static MessageIdPosition position(StateRecords.MessageIdPosition position) {
    return MessageIdPosition.newBuilder()
        .setTimeMillis(position.timeMillis())
        .setLogIndex(position.logIndex())
        .setOrdinal(position.ordinal())
        .build();
  }

  /** Reads applied state; call it at a read point. */
  IsConsumedResponse isConsumed(IsConsumedRequest request) {
    StateView state = context.replica().state();
    Optional<Topic> topic = state.topic(request.getTopic());
    Optional<ConsumerGroup> group = state.consumerGroup(request.getConsumerGroup());
    long groupId = group.map(ConsumerGroup::id).orElse(0L);
    var response = IsConsumedResponse.newBuilder();
    // Another broker group may still move the cursor back, so the cursor proves nothing.
    if (topic.isPresent()
        && state.isStartUndecided(
            new Subscription(topic.get().id(), groupId, request.getQueue()))) {
      return response.build();
    }
    if (topic.isEmpty()
        || state.isConsumed(groupId, topic.get().id(), request.getQueue())
        || hasCommittedAll(state, topic.get(), request)) {
      return response.setConsumed(true).build();
    }
    // Only a FIFO group locks the message groups of its unsettled messages.
    if (request.getListOpen() && group.filter(found -> found.settings().fifo()).isPresent()) {
      OpenMessageGroups.of(
              context.replica(), new Subscription(topic.get().id(), groupId, request.getQueue()))
          .ifPresent(open -> response.setListed(true).addAllOpenMessageGroups(open));
    }
    return response.build();
  }

  private static boolean hasCommittedAll(StateView state, Topic topic, IsConsumedRequest request) {
    return state
            .consumerGroup(request.getConsumerGroup())
            .filter(group -> group.kind() == ConsumptionKind.OFFSET)
            .isPresent()
        && state.committed(request.getConsumerGroup(), topic.id(), request.getQueue()).orElse(0)
            >= state.bounds(topic.id(), request.getQueue()).endOffset();
  }

  /**
   * Stores what an {@link OutboxForwarder} sends. Repeats are recognized like those of clients.
   *
   * @param done called once, on any thread, with the reason if the messages may not be stored
   */
  void store(StoreDueRequest request, Consumer<Optional<RpcError>> done) {
    var runs = new ArrayList<Command.Run>();
    var records = new ArrayList<ByteBuffer>();
    for (DueRun run : request.getRunsList()) {
      runs.add(
          new Command.Run(
              request.getTopic(),
              request.getQueue(),
              run.getCount(),
              0,
              run.getRecords().size(),
              List.of(run.getId())));
      records.add(run.getRecords().asReadOnlyByteBuffer());
    }
    var send =
        new Command.SendMessages(
            new Command.ClientMessageIds("outbox of " + request.getSourceGroup()), runs);
    context
        .replica()
        .propose(
            new Proposal(
                Optional.empty(),
                send,
                records,
                outcome -> done.accept(Proposals.unlessAccepted(outcome))));
  }

  /**
   * Makes this group ready for a queue.
   *
   * @param done called once, on any thread, with the reason if not everything is applied
   */
  void prepare(PrepareQueueRequest request, Consumer<Optional<RpcError>> done) {
    Proposals.propose(context.replica(), commands(context.replica().state(), request), done);
  }

  static List<Command> commands(StateView state, PrepareQueueRequest request) {
    var commands = new ArrayList<Command>();
    if (request.getIds().getIdsCount() > 0) {
      commands.add(CatalogueCodec.decode(request.getIds()));
    }
    String topicName = request.getIds().getTopic();
    Optional<Topic> topic = state.topic(topicName);
    for (String name : request.getConsumerGroupsList()) {
      Optional<ConsumerGroup> group = state.consumerGroup(name);
      // The queue is empty, so a group that begins here at the end gets all its messages.
      if (topic.isPresent() && group.isPresent()) {
        commands.add(
            group.get().kind() == ConsumptionKind.LEASE
                ? subscription(topic.get(), group.get(), request.getQueue())
                : new Command.CommitOffsets(
                    name,
                    topicName,
                    state.epoch(name, topic.get().id()),
                    List.of(new Command.QueueOffset(request.getQueue(), 0))));
      }
    }
    return commands;
  }

  /** In the queues that this group has already, "latest" means the start in the other groups. */
  private static Command subscription(Topic topic, ConsumerGroup group, int newQueue) {
    // Such a queue may get its first message before the command is applied.
    boolean hasOlderQueue = topic.ownQueues().stream().anyMatch(queue -> queue != newQueue);
    return hasOlderQueue && group.settings().fromLatest()
        ? new Command.StartSubscription(group.name(), topic.name(), 0)
        : new Command.SubscribeGroup(group.name(), topic.name());
  }
}
