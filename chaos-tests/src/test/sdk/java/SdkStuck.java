import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientException;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

/**
 * A push consumer that fails the message "poison". Arguments: ENDPOINTS TOPIC GROUP. It prints the
 * group and the body of each message.
 */
final class SdkStuck {
  private SdkStuck() {}

  public static void main(String[] args) throws ClientException, InterruptedException {
    ClientServiceProvider.loadService()
        .newPushConsumerBuilder()
        .setClientConfiguration(ClientConfiguration.newBuilder().setEndpoints(args[0]).build())
        .setConsumerGroup(args[2])
        .setSubscriptionExpressions(Map.of(args[1], FilterExpression.SUB_ALL))
        .setMessageListener(
            message -> {
              String body = StandardCharsets.UTF_8.decode(message.getBody()).toString();
              System.out.println(args[2] + " " + body);
              return body.equals("poison") ? ConsumeResult.FAILURE : ConsumeResult.SUCCESS;
            })
        .build();
    Thread.currentThread().join();
  }
}
