import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

/** A push consumer that outlives its cluster. See README.md. */
final class SdkOutliving {

  private SdkOutliving() {}

  public static void main(String[] args) throws Exception {
    ClientServiceProvider.loadService()
        .newPushConsumerBuilder()
        .setClientConfiguration(
            ClientConfiguration.newBuilder()
                .setEndpoints(args[0])
                .setRequestTimeout(Duration.ofSeconds(15))
                .build())
        .setConsumerGroup("sdk")
        .setSubscriptionExpressions(Map.of(args[1], FilterExpression.SUB_ALL))
        .setMessageListener(message -> {
          System.out.println("sdk got " + StandardCharsets.UTF_8.decode(message.getBody()));
          return ConsumeResult.SUCCESS;
        })
        .build();
    Thread.currentThread().join();
  }
}
