import io.keelmq.bench.compare.Adapter;
import io.keelmq.bench.compare.Workload;
import io.keelmq.common.Daemons;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.commons.io.IOUtils;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.producer.Producer;
import org.apache.rocketmq.client.apis.producer.Transaction;
import org.apache.rocketmq.client.apis.producer.TransactionResolution;

/** RocketMQ's gRPC SDK, with a push consumer. */
public final class SdkAdapter implements Adapter {
  private final ClientServiceProvider sdk = ClientServiceProvider.loadService();
  private final Setup setup;
  private final Workload load;
  private final ClientConfiguration configuration;
  private final Producer producer;
  private final AtomicLong tagged = new AtomicLong();

  public SdkAdapter(Setup setup) throws Exception {
    this.setup = setup;
    this.load = setup.load();
    var builder =
        ClientConfiguration.newBuilder()
            .setEndpoints(setup.endpoints().replace(',', ';'))
            .enableSsl(setup.isSecure())
            .setRequestTimeout(Duration.ofSeconds(15));
    if (setup.isSecure()) {
      builder.setCredentialProvider(
          new StaticSessionCredentialsProvider(setup.user(), setup.secret()));
    }
    configuration = builder.build();
    // The producer names no topic, because the topics may not exist yet.
    producer =
        sdk.newProducerBuilder()
            .setClientConfiguration(configuration)
            .setTransactionChecker(message -> TransactionResolution.COMMIT)
            .build();
  }

  @Override
  public void createTopics() throws Exception {
    try (var admin = new RocketmqAdmin(setup)) {
      admin.createTopics();
    }
  }

  @Override
  public CompletableFuture<?> send(String topic, byte[] body) {
    return producer.sendAsync(message(topic, body));
  }

  @Override
  public void sendAndWait(String topic, byte[] body) throws Exception {
    if (load.type() == Workload.Type.TRANSACTION) {
      Transaction transaction = producer.beginTransaction();
      producer.send(message(topic, body), transaction);
      transaction.commit();
    } else {
      producer.send(message(topic, body));
    }
  }

  @Override
  public AutoCloseable consume(String group, Consumer<ByteBuffer> listener) throws Exception {
    // RocketMQ's proxy knows only the groups that an operator has created.
    if (!setup.nameServers().equals(setup.endpoints())) {
      try (var admin = new RocketmqAdmin(setup)) {
        admin.createGroup(group);
      }
    }
    PushConsumer consumer =
        sdk.newPushConsumerBuilder()
            .setClientConfiguration(configuration)
            .setConsumerGroup(group)
            .setSubscriptionExpressions(
                Map.of(setup.topics().get(0), new FilterExpression(load.filter())))
            .setConsumptionThreadCount(8)
            .setMaxCacheMessageCount(8_192)
            .setMessageListener(message -> {
              listener.accept(message.getBody());
              return ConsumeResult.SUCCESS;
            })
            .build();
    // Closing waits idly for the end of the long polls, so the next load does not wait for it.
    return () -> Daemons.thread(() -> IOUtils.closeQuietly(consumer), "close").start();
  }

  @Override
  public void close() throws IOException {
    producer.close();
  }

  private Message message(String topic, byte[] body) {
    var message = sdk.newMessageBuilder().setTopic(topic).setBody(body);
    if (load.tags() > 1) {
      message.setTag(load.tag(tagged.getAndIncrement()));
    }
    if (load.type() == Workload.Type.FIFO) {
      message.setMessageGroup("key-" + Adapter.orderKey());
    } else if (load.type() == Workload.Type.DELAY) {
      message.setDeliveryTimestamp(System.currentTimeMillis() + Workload.DELAY.toMillis());
    }
    return message.build();
  }
}
