package io.keelmq.broker.publish;

import com.google.protobuf.CodedOutputStream;
import io.keelmq.broker.model.Command;
import io.keelmq.broker.model.Reply;
import io.keelmq.broker.model.Spread;
import io.keelmq.broker.model.Topic;
import io.keelmq.broker.model.TopicType;
import io.keelmq.broker.rpc.HeldName;
import io.keelmq.broker.rpc.LeaderCall;
import io.keelmq.broker.rpc.ReplyMapper;
import io.keelmq.broker.rpc.RpcError;
import io.keelmq.broker.rpc.ServerContext;
import io.keelmq.v1.Code;
import io.keelmq.v1.Message;
import io.keelmq.v1.SendRequest;
import io.keelmq.v1.SendResponse;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Stores one message on the leader. The state machine recognizes repeats by client id, topic and
 * message id, so retries are safe. Immutable.
 */
public final class SendCall implements LeaderCall.AtLeader<SendResponse> {

  private final ServerContext context;
  private final SendRequest request;
  private final byte[] message;

  /**
   * @param message the serialized message of the request
   */
  public SendCall(ServerContext context, SendRequest request, byte[] message) {
    this.context = context;
    this.request = request;
    this.message = message;
  }

  @Override
  public void run(Consumer<LeaderCall.Answer<SendResponse>> done) {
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
    ByteBuffer record = record();
    var run =
        new Command.Run(
            request.getTopic(),
            queue,
            1,
            0,
            record.remaining(),
            List.of(request.getMessage().getMessageId()),
            new Command.Placing(
                request.getDeliverAtMillis(), request.getHalf(), request.getFirstCheckMillis()));
    CountedSend.propose(
        context,
        new Command.SendMessages(new Command.ClientMessageIds(request.getClientId()), List.of(run)),
        List.of(record),
        outcome -> done.accept(LeaderCall.answer(outcome, this::answer)));
  }

  /** Returns the message prefixed with its length, the format of a run's records. */
  private ByteBuffer record() {
    int lengthBytes = CodedOutputStream.computeUInt32SizeNoTag(message.length);
    var record = ByteBuffer.allocate(lengthBytes + message.length);
    for (int rest = message.length; ; rest >>>= 7) {
      if (rest < 0x80) {
        record.put((byte) rest);
        break;
      }
      record.put((byte) (rest | 0x80));
    }
    return record.put(message).flip();
  }

  private LeaderCall.Answer<SendResponse> answer(Reply reply) {
    if (reply instanceof Reply.Stored stored && stored.firstOffsets().size() == 1) {
      if (!stored.duplicate()) {
        context.stats().sends.increment();
      }
      return new LeaderCall.Answer.Final<>(
          SendResponse.newBuilder()
              .setQueue(stored.queues().get(0))
              .setOffset(stored.firstOffsets().get(0))
              .setDuplicate(stored.duplicate())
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
