package io.keelmq.broker.serve.remoting.send;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.protobuf.ByteString;
import io.keelmq.broker.Leadership;
import io.keelmq.broker.serve.publish.OwnerSend;
import io.keelmq.broker.serve.publish.SendRun;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.RemotingErrors;
import io.keelmq.broker.serve.remoting.members.ClientDirectory;
import io.keelmq.broker.serve.remoting.message.MessageAddress;
import io.keelmq.broker.serve.remoting.message.StoreHost;
import io.keelmq.broker.serve.rpc.HeldName;
import io.keelmq.broker.serve.rpc.ServerContext;
import io.keelmq.common.HostPort;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.Connection;
import io.keelmq.remoting.Handler;
import io.keelmq.remoting.RemotingException;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.ResponseCode;
import io.keelmq.route.QueueChains;
import io.keelmq.route.TopicLayout;
import io.keelmq.v1.SendResponse;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.OptionalInt;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Sends and batches: each becomes one call of {@link OwnerSend}. Thread-safe. */
final class SendFrameHandler implements Handler {

  /** HTTP/2 interleaves larger requests with later ones on the way to the leader. */
  private static final int MAX_UNSPLIT_BYTES = 16 << 10;

  /** The first broker of a client changes with the routes. */
  private static final long STORE_HOST_NANOS = TimeUnit.SECONDS.toNanos(1);

  private static final CompletableFuture<?> PASSED = completedFuture(null);

  private final RemotingContext context;
  private final ClientDirectory members;
  private final SendTopics topics;
  private final Inflation inflation;
  private final Repeats repeats;
  private final ProducerGroupChecks checks;

  SendFrameHandler(
      RemotingContext context,
      ClientDirectory members,
      SendTopics topics,
      Inflation inflation,
      Repeats repeats,
      ProducerGroupChecks checks) {
    this.context = context;
    this.members = members;
    this.topics = topics;
    this.inflation = inflation;
    this.repeats = repeats;
    this.checks = checks;
  }

  @Override
  public CompletionStage<Answer> handle(Request request) {
    Connection connection = request.connection();
    Producer producer = connection.attachment(Producer.class, () -> newProducer(connection));
    Send send =
        Send.of(
            request,
            producer.host,
            context.wall().millis(),
            context.rocketmq().maxDelay(),
            topics.origins()::nextText);
    if (send.first().getHalf()) {
      checks.register(request, send.message().getProducerGroup());
    }
    var call = new Call(request, producer.sender, storeHost(producer, connection));
    producer.order.startInOrder(
        new SendOrder.Lane(send.topic(), send.position()), () -> call.start(send));
    return call.answer;
  }

  private Producer newProducer(Connection connection) {
    var producer = new Producer(connection);
    var unused =
        connection
            .closed()
            .thenRun(
                () -> {
                  if (!members.hasUnregistered(connection)) {
                    repeats.broke(producer.sender);
                  }
                });
    return producer;
  }

  private StoreHost storeHost(Producer producer, Connection connection) {
    long now = context.port().now();
    if (producer.storeHost == null || now - producer.storeHostNanos > STORE_HOST_NANOS) {
      producer.storeHost = storeHost(context, connection);
      producer.storeHostNanos = now;
    }
    return producer.storeHost;
  }

  static StoreHost storeHost(RemotingContext context, Connection connection) {
    HostPort broker = context.firstBrokerOf(connection);
    return context
        .port()
        .hostNames()
        .address(broker.host())
        .map(ip -> StoreHost.of(new InetSocketAddress(ip, broker.port())))
        .orElseGet(() -> StoreHost.of(broker.toString()));
  }

  /** What the sends of one connection share. Owned by its loop. */
  private static final class Producer {
    private final String host;
    private final SendOrder order;
    private final RecentSends.Sender sender = new RecentSends.Sender();
    private StoreHost storeHost;
    private long storeHostNanos;

    Producer(Connection connection) {
      this.host = connection.remote().getAddress().getHostAddress();
      this.order = new SendOrder(connection.loop());
    }
  }

  /** One request. Its steps run one after the other. */
  private final class Call {
    private final Request request;
    private final RecentSends.Sender sender;
    private final StoreHost storeHost;
    private final long arrivedNanos = context.port().now();
    private final CompletableFuture<Answer> answer = new CompletableFuture<>();

    Call(Request request, RecentSends.Sender sender, StoreHost storeHost) {
      this.request = request;
      this.sender = sender;
      this.storeHost = storeHost;
    }

    /** The result of this step and of the next ones completes when a later send may start. */
    CompletableFuture<?> start(Send send) {
      return completedFuture(send.topic())
          .thenCompose(name -> topics.find(request, name))
          .thenCompose(
              layout ->
                  inflate(send).thenCompose(plain -> store(plain, layout).thenApply(done -> true)))
          .exceptionally(this::fail);
    }

    private CompletableFuture<Send> inflate(Send send) {
      if (send.compression().isEmpty()) {
        return completedFuture(send);
      }
      ByteString body = send.message().getBody();
      return inflation
          .inflate(send.compression().get(), body)
          .thenApply(
              plain -> {
                var unused = answer.whenComplete((any, failure) -> inflation.release(plain));
                request.permit().inflated(send.topic(), Math.max(0, plain.size() - body.size()));
                return send.withPlainBody(plain);
              });
    }

    private CompletableFuture<?> store(Send send, TopicLayout layout) {
      int position = topics.position(send, layout);
      SendRun run = SendRun.of(send.first(), send.rest());
      run.checkMessages()
          .ifPresent(
              why -> {
                throw new RemotingException(ResponseCode.ILLEGAL_MESSAGE, why.message());
              });
      OptionalInt queue = layout.head(Math.max(0, position));
      ServerContext owner =
          queue.isEmpty()
              ? context.first()
              : context.groupOf(layout, queue.getAsInt()).orElseGet(context::first);
      Leadership before = owner.replica().leadership();
      boolean mustWait =
          queue.isEmpty() || (!before.isLeader() && before.leaderAddress().isEmpty());
      if (mustWait && context.port().now() - arrivedNanos >= ServerContext.HOLD.toNanos()) {
        throw new RemotingException(
            ResponseCode.NOT_AVAILABLE, "no leader took the earlier sends in time: send it again");
      }
      var unused =
          repeats
              .store(
                  send,
                  sender,
                  () -> !owner.replica().leadership().hasSameLeaderAs(before),
                  clientId ->
                      RemotingErrors.future(
                          stored ->
                              OwnerSend.startAt(
                                  owner, run.from(clientId), layout, position, stored)))
              .thenApply(stored -> answer.complete(answer(send, stored)))
              .exceptionally(this::fail);
      boolean mayBeOvertaken = mustWait || (!before.isLeader() && run.bytes() > MAX_UNSPLIT_BYTES);
      return mayBeOvertaken ? answer : PASSED;
    }

    private Answer answer(Send send, SendResponse stored) {
      var fields = new HashMap<String, String>();
      QueueChains chains = context.chains(send.topic());
      fields.put("queueId", Integer.toString(chains.idOf(stored.getQueue())));
      fields.put(
          "queueOffset",
          Long.toString(Math.max(0, chains.offsetOf(stored.getQueue(), stored.getOffset()))));
      fields.put("msgId", offsetIds(send, stored));
      // Clients before 5.0 write traces only for sends whose answer has a region.
      fields.put("MSG_REGION", "DefaultRegion");
      fields.put("TRACE_ON", "true");
      if (!stored.getHeldId().isEmpty()) {
        var handle =
            new PendingHandle(
                send.topic(),
                HeldName.parse(stored.getHeldId()).orElseThrow(),
                send.message().getMessageId());
        if (send.first().getHalf()) {
          fields.put("transactionId", handle.transactionId());
        } else {
          fields.put("recallHandle", handle.recallHandle());
        }
      }
      return Answer.OK.withFields(fields);
    }

    private String offsetIds(Send send, SendResponse stored) {
      if (stored.getOffset() < 0) {
        return storeHost.messageId(MessageAddress.PENDING);
      }
      var ids = new StringJoiner(",");
      for (int i = 0; i <= send.rest().size(); i++) {
        var address = MessageAddress.of(send.topic(), stored.getQueue(), stored.getOffset() + i);
        ids.add(storeHost.messageId(address.commitLogOffset()));
      }
      return ids.toString();
    }

    private boolean fail(Throwable failure) {
      return answer.completeExceptionally(RemotingErrors.of(failure));
    }
  }
}
