package io.keelmq.broker.serve.publish;

import com.google.protobuf.CodedOutputStream;
import io.keelmq.broker.serve.rpc.HeldName;
import io.keelmq.broker.serve.rpc.LeaderCall;
import io.keelmq.broker.serve.rpc.ReplyMapper;
import io.keelmq.broker.serve.rpc.RpcError;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.HeldId;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.v1.Code;
import io.keelmq.v1.Message;
import io.keelmq.v1.SendRequest;
import io.keelmq.v1.SendResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Stores one message, or one batch, on the leader. The state machine recognizes repeats by client
 * id, topic and message id, so retries are safe. Immutable.
 */
final class SendCall implements LeaderCall.AtLeader<SendResponse> {

  private final ServerContext context;
  private final SendRequest request;
  private final List<byte[]> messages;
  private final boolean namesProducerGroup;

  SendCall(ServerContext context, SendRun run) {
    this.context = context;
    this.request = run.request();
    this.messages = run.serialized();
    this.namesProducerGroup = run.namesProducerGroup();
  }

  @Override
  public void run(Consumer<LeaderCall.Answer<SendResponse>> done) {
    // An earlier version gives the check to any producer of the topic, which may roll it back.
    if (namesProducerGroup
        && !context.replica().state().features().allows(Feature.PRODUCER_GROUPS)) {
      done.accept(
          new LeaderCall.Answer.Refused<>(
              new RpcError(
                  Code.PRECONDITION_FAILED,
                  "half messages of a producer group need feature level "
                      + Feature.PRODUCER_GROUPS.level()
                      + ": upgrade all brokers")));
      return;
    }
    if (request.hasQueue()) {
      propose(request.getQueue(), done);
      return;
    }
    Optional<Topic> topic = context.replica().state().topic(request.getTopic());
    if (topic.isPresent()) {
      propose(queue(topic.get()), done);
    } else {
      // A leader that was just elected may not have applied the topic yet.
      context.atReadPoint(
          () -> proposeIfKnown(done), why -> done.accept(new LeaderCall.Answer.NotDone<>(why)));
    }
  }

  private void proposeIfKnown(Consumer<LeaderCall.Answer<SendResponse>> done) {
    context
        .replica()
        .state()
        .topic(request.getTopic())
        .ifPresentOrElse(
            topic -> propose(queue(topic), done),
            () ->
                done.accept(
                    new LeaderCall.Answer.Refused<>(
                        new RpcError(
                            Code.TOPIC_NOT_FOUND,
                            "topic " + request.getTopic() + " does not exist: create it first"))));
  }

  /**
   * @return {@link Spread#MOVING} while the queue moves to another broker group
   */
  private int queue(Topic topic) {
    boolean byPriority = topic.type() == TopicType.PRIORITY;
    Message message = request.getMessage();
    if (topic.spread().isEmpty()) {
      return HeadChoice.position(message, byPriority, topic.queues(), true);
    }
    Spread spread = topic.spread().get();
    List<Integer> heads = spread.heads();
    return heads.get(
        HeadChoice.position(message, byPriority, heads.size(), spread.moves().wasWhole()));
  }

  private void propose(int queue, Consumer<LeaderCall.Answer<SendResponse>> done) {
    if (queue == Spread.MOVING && !request.hasQueue()) {
      done.accept(
          new LeaderCall.Answer.NotDone<>(
              new RpcError(
                  Code.QUEUE_MOVED,
                  "the queue of the message moves to another broker group: send it again")));
      return;
    }
    var records = new ArrayList<ByteBuffer>(2 * messages.size());
    for (byte[] message : messages) {
      records.add(varint(message.length));
      records.add(ByteBuffer.wrap(message));
    }
    List<Command.Run> runs = runs(queue);
    CountedSend.propose(
        context,
        new Command.SendMessages(new Command.ClientMessageIds(request.getClientId()), runs),
        records,
        outcome -> done.accept(LeaderCall.answer(outcome, reply -> answer(reply, runs.size()))));
  }

  private List<Command.Run> runs(int queue) {
    String id = request.getMessage().getMessageId();
    if (messages.size() == 1 || context.replica().state().features().allows(Feature.BATCH_IDS)) {
      return List.of(commandRun(queue, messages, id));
    }
    // Each message needs a run and an id of its own. Those of the application may be equal.
    String idOfRest = UUID.nameUUIDFromBytes(id.getBytes(StandardCharsets.UTF_8)) + "/";
    return IntStream.range(0, messages.size())
        .mapToObj(i -> commandRun(queue, messages.subList(i, i + 1), i == 0 ? id : idOfRest + i))
        .toList();
  }

  private Command.Run commandRun(int queue, List<byte[]> itsMessages, String id) {
    int bytes = 0;
    for (byte[] message : itsMessages) {
      bytes += CodedOutputStream.computeByteArraySizeNoTag(message);
    }
    return new Command.Run(
        request.getTopic(),
        queue,
        itsMessages.size(),
        0,
        bytes,
        List.of(id),
        new Command.Placing(
            request.getDeliverAtMillis(), request.getHalf(), request.getFirstCheckMillis()));
  }

  /** In a run's records, each message follows its length. */
  private static ByteBuffer varint(int length) {
    var bytes = ByteBuffer.allocate(CodedOutputStream.computeUInt32SizeNoTag(length));
    int rest = length;
    for (; rest >= 0x80; rest >>>= 7) {
      bytes.put((byte) (rest | 0x80));
    }
    return bytes.put((byte) rest).flip();
  }

  private LeaderCall.Answer<SendResponse> answer(Reply reply, int runs) {
    if (reply instanceof Reply.Stored stored && stored.firstOffsets().size() == runs) {
      if (!stored.duplicate()) {
        context.stats().sends.increment();
      }
      return new LeaderCall.Answer.Final<>(
          SendResponse.newBuilder()
              .setQueue(stored.queues().get(0))
              .setOffset(stored.firstOffsets().get(0))
              .setDuplicate(stored.duplicate())
              .setFirstCopyAgeMillis(stored.duplicate() ? ageMillis(stored) : 0)
              .setHeldId(
                  stored.held().stream()
                      .findFirst()
                      .flatMap(id -> id)
                      .map(id -> context.heldName(id, holder(stored)))
                      .orElse(""))
              .build());
    }
    return new LeaderCall.Answer.Refused<>(ReplyMapper.unexpected(reply));
  }

  /** 0 if the first copy is in another broker group, or is not where it was stored any more. */
  private long ageMillis(Reply.Stored stored) {
    StateView state = context.replica().state();
    Optional<HeldId> held = stored.held().stream().findFirst().flatMap(id -> id);
    return state
        .topic(request.getTopic())
        .flatMap(
            topic ->
                held.isPresent()
                    ? state.held(topic.id(), held.get()).map(StateRecords.HeldRun::run)
                    : state
                        .runs(topic.id(), stored.queues().get(0), stored.firstOffsets().get(0), 1)
                        .stream()
                        .filter(run -> run.firstOffset() <= stored.firstOffsets().get(0))
                        .findFirst())
        .map(run -> Math.max(1, state.applied().timeMillis() - run.timeMillis()))
        .orElse(0L);
  }

  /** The broker group that stored the message: for a repeat, it may have had the queue before. */
  private String holder(Reply.Stored stored) {
    return stored.duplicate()
        ? context
            .replica()
            .state()
            .topic(request.getTopic())
            .flatMap(Topic::spread)
            .map(spread -> spread.groupOf(stored.queues().get(0)).orElse(HeldName.REMOVED_GROUP))
            .orElse(context.group())
        : context.group();
  }
}
