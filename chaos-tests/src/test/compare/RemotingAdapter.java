import io.keelmq.bench.compare.Adapter;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** RocketMQ's Remoting client, with the same settings for RocketMQ and KeelMQ. */
public final class RemotingAdapter implements Adapter {
  private static final int SLAVES = 2;

  private final Setup setup;
  private final DefaultMQProducer producer = new DefaultMQProducer("bench");

  public RemotingAdapter(Setup setup) throws Exception {
    this.setup = setup;
    producer.setNamesrvAddr(setup.endpoints().replace(',', ';'));
    // A slow answer must count as latency, and not cause a duplicate.
    producer.setSendMsgTimeout(15_000);
    producer.start();
  }

  @Override
  public void createTopic() throws Exception {
    var admin = new DefaultMQAdminExt();
    admin.setNamesrvAddr(producer.getNamesrvAddr());
    admin.start();
    try {
      String master =
          admin
              .examineBrokerClusterInfo()
              .getBrokerAddrTable()
              .get("bench")
              .getBrokerAddrs()
              .get(0L);
      if (admin.getBrokerHAStatus(master).getHaConnectionInfo().size() < SLAVES) {
        throw new IllegalStateException("a slave is not connected");
      }
      admin.createAndUpdateTopicConfig(
          master, new TopicConfig(setup.topic(), setup.queues(), setup.queues()));
    } finally {
      admin.shutdown();
    }
  }

  @Override
  public CompletableFuture<?> send(byte[] body) throws Exception {
    var answer = new CompletableFuture<SendResult>();
    producer.send(
        new Message(setup.topic(), body),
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
  public void sendAndWait(byte[] body) throws Exception {
    requireReplicated(producer.send(new Message(setup.topic(), body)));
  }

  @Override
  public AutoCloseable consume(String group, Consumer<ByteBuffer> listener) throws Exception {
    var consumer = new DefaultLitePullConsumer(group);
    consumer.setNamesrvAddr(producer.getNamesrvAddr());
    consumer.setAutoCommit(false);
    consumer.setPullBatchSize(32);
    // A seek would interrupt the pulls, which can close the connection.
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.start();
    consumer.assign(consumer.fetchMessageQueues(setup.topic()));
    return Adapter.polling(
        () -> consumer.poll(100).forEach(each -> listener.accept(ByteBuffer.wrap(each.getBody()))),
        consumer::shutdown);
  }

  @Override
  public void close() {
    producer.shutdown();
  }

  private static void requireReplicated(SendResult result) {
    if (result.getSendStatus() != SendStatus.SEND_OK) {
      throw new IllegalStateException(result.getSendStatus().name());
    }
  }
}
