import io.keelmq.bench.compare.Adapter;
import io.keelmq.bench.compare.Workload;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** RocketMQ's Remoting client, with the same settings for RocketMQ and KeelMQ. */
public final class RemotingAdapter implements Adapter {
  /** Commits each transaction at once. */
  private static final class Committing implements TransactionListener {

    @Override
    public LocalTransactionState executeLocalTransaction(Message message, Object argument) {
      return LocalTransactionState.COMMIT_MESSAGE;
    }

    @Override
    public LocalTransactionState checkLocalTransaction(MessageExt message) {
      return LocalTransactionState.COMMIT_MESSAGE;
    }
  }

  private final Setup setup;
  private final Workload load;
  private final TransactionMQProducer producer;
  private final AtomicLong tagged = new AtomicLong();

  public RemotingAdapter(Setup setup) throws Exception {
    this.setup = setup;
    this.load = setup.load();
    producer = configured(new TransactionMQProducer("bench", RocketmqAdmin.signer(setup)));
    producer.setTransactionListener(new Committing());
    if (load.goal() != Workload.Goal.KILL) {
      // A slow answer must count as latency, and not cause a duplicate.
      producer.setSendMsgTimeout(15_000);
    }
    // Otherwise a load with large bodies would measure how the client compresses random bytes.
    producer.setCompressMsgBodyOverHowmuch(Integer.MAX_VALUE);
    producer.start();
  }

  @Override
  public void createTopics() throws Exception {
    try (var admin = new RocketmqAdmin(setup)) {
      admin.createTopics();
    }
  }

  @Override
  public CompletableFuture<?> send(String topic, byte[] body) throws Exception {
    var answer = new CompletableFuture<SendResult>();
    producer.send(
        message(topic, body),
        new SendCallback() {
          @Override
          public void onSuccess(SendResult result) {
            answer.complete(result);
          }

          @Override
          public void onException(Throwable failure) {
            answer.completeExceptionally(failure);
          }
        });
    return answer.thenAccept(RemotingAdapter::requireReplicated);
  }

  @Override
  public void sendAndWait(String topic, byte[] body) throws Exception {
    if (load.batch() > 1) {
      requireReplicated(
          producer.send(Stream.generate(() -> message(topic, body)).limit(load.batch()).toList()));
      return;
    }
    Message message = message(topic, body);
    requireReplicated(
        switch (load.type()) {
          case NORMAL, DELAY -> producer.send(message);
          case FIFO ->
              producer.send(
                  message,
                  (queues, sent, key) -> queues.get((int) key % queues.size()),
                  Adapter.orderKey());
          case TRANSACTION -> producer.sendMessageInTransaction(message, null);
        });
  }

  @Override
  public AutoCloseable consume(String group, Consumer<ByteBuffer> listener) throws Exception {
    return load.consumer() == Workload.Receiver.QUICKEST
        ? pull(group, listener)
        : push(group, listener);
  }

  @Override
  public void close() {
    producer.shutdown();
  }

  private AutoCloseable push(String group, Consumer<ByteBuffer> listener) throws Exception {
    var consumer = configured(new DefaultMQPushConsumer(group, RocketmqAdmin.signer(setup)));
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe(setup.topics().get(0), load.filter());
    Consumer<List<MessageExt>> take =
        messages -> messages.forEach(each -> listener.accept(ByteBuffer.wrap(each.getBody())));
    if (load.consumer() == Workload.Receiver.ORDERLY) {
      consumer.registerMessageListener(
          (MessageListenerOrderly)
              (messages, context) -> {
                take.accept(messages);
                return ConsumeOrderlyStatus.SUCCESS;
              });
    } else {
      consumer.registerMessageListener(
          (MessageListenerConcurrently)
              (messages, context) -> {
                take.accept(messages);
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
              });
    }
    if (load.consumer() == Workload.Receiver.POP) {
      try (var admin = new RocketmqAdmin(setup)) {
        admin.createGroup(group);
      }
      consumer.setClientRebalance(false);
    }
    consumer.start();
    return consumer::shutdown;
  }

  private AutoCloseable pull(String group, Consumer<ByteBuffer> listener) throws Exception {
    var consumer = configured(new DefaultLitePullConsumer(group, RocketmqAdmin.signer(setup)));
    consumer.setAutoCommit(false);
    consumer.setPullBatchSize(32);
    // A seek would interrupt the pulls, which can close the connection.
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.start();
    consumer.assign(consumer.fetchMessageQueues(setup.topics().get(0)));
    return Adapter.polling(
        () -> consumer.poll(100).forEach(each -> listener.accept(ByteBuffer.wrap(each.getBody()))),
        consumer::shutdown);
  }

  private Message message(String topic, byte[] body) {
    var message = new Message(topic, body);
    if (load.tags() > 1) {
      message.setTags(load.tag(tagged.getAndIncrement()));
    }
    if (load.type() == Workload.Type.DELAY) {
      message.setDelayTimeMs(Workload.DELAY.toMillis());
    }
    return message;
  }

  private <C extends ClientConfig> C configured(C client) {
    client.setNamesrvAddr(setup.endpoints().replace(',', ';'));
    client.setUseTLS(setup.isSecure());
    return client;
  }

  private static void requireReplicated(SendResult result) {
    if (result.getSendStatus() != SendStatus.SEND_OK) {
      throw new IllegalStateException(result.getSendStatus().name());
    }
  }
}
