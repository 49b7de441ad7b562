import io.keelmq.bench.compare.Adapter;
import io.keelmq.common.Daemons;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.commons.io.IOUtils;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.PushConsumer;
import org.apache.rocketmq.client.apis.message.Message;
import org.apache.rocketmq.client.apis.producer.Producer;

/** RocketMQ's gRPC SDK, with a push consumer. */
public final class SdkAdapter implements Adapter {
  private final ClientServiceProvider sdk = ClientServiceProvider.loadService();
  private final String topic;
  private final ClientConfiguration configuration;
  private final Producer producer;

  public SdkAdapter(Setup setup) throws Exception {
    topic = setup.topic();
    configuration =
        ClientConfiguration.newBuilder()
            .setEndpoints(setup.endpoints().replace(',', ';'))
            .enableSsl(false)
            .setRequestTimeout(Duration.ofSeconds(15))
            .build();
    producer =
        sdk.newProducerBuilder().setClientConfiguration(configuration).setTopics(topic).build();
  }

  @Override
  public CompletableFuture<?> send(byte[] body) {
    return producer.sendAsync(message(body));
  }

  @Override
  public void sendAndWait(byte[] body) throws Exception {
    producer.send(message(body));
  }

  @Override
  public AutoCloseable consume(String group, Consumer<ByteBuffer> listener) throws Exception {
    PushConsumer consumer =
        sdk.newPushConsumerBuilder()
            .setClientConfiguration(configuration)
            .setConsumerGroup(group)
            .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
            .setConsumptionThreadCount(8)
            .setMaxCacheMessageCount(8_192)
            .setMessageListener(
                message -> {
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

  private Message message(byte[] body) {
    return sdk.newMessageBuilder().setTopic(topic).setBody(body).build();
  }
}
