import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

/** Prints the messages of a topic as a push consumer finishes them. See README.md. */
final class SdkOrder {

  /** The SDK's default of three seconds is too short for a busy machine. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

  private SdkOrder() {}

  public static void main(String[] args) throws Exception {
    var left = new CountDownLatch(Integer.parseInt(args[2]));
    ClientServiceProvider.loadService()
        .newPushConsumerBuilder()
        .setClientConfiguration(
            ClientConfiguration.newBuilder()
                .setEndpoints(args[0])
                .setRequestTimeout(REQUEST_TIMEOUT)
                .build())
        .setConsumerGroup(args[1])
        .setSubscriptionExpressions(Map.of(args[1], FilterExpression.SUB_ALL))
        .setEnableFifoConsumeAccelerator(true)
        .setMessageListener(
            message -> {
              String body = StandardCharsets.UTF_8.decode(message.getBody()).toString();
              if (body.equals("0 0") && message.getDeliveryAttempt() == 1) {
                return ConsumeResult.FAILURE;
              }
              System.out.println("done " + body);
              left.countDown();
              return ConsumeResult.SUCCESS;
            })
        .build();
    boolean complete = left.await(2, TimeUnit.MINUTES);
    // Clients leave non-daemon threads behind.
    System.out.flush();
    Runtime.getRuntime().halt(complete ? 0 : 1);
  }
}
