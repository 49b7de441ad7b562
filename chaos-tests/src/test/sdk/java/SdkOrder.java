import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

/** Prints the order in which a push consumer finishes the events of orders. See README.md. */
final class SdkOrder {

  /** The SDK's default of three seconds is too short for a busy machine. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

  /** What {@code OrderedSends} sends. */
  private static final int MESSAGES = 200;

  private SdkOrder() {}

  public static void main(String[] args) throws Exception {
    long start = System.nanoTime();
    String scenario = args[2];
    String topic = args[1] + "-" + scenario;
    var left = new CountDownLatch(MESSAGES);
    var events = new ConcurrentHashMap<Integer, List<String>>();
    ClientServiceProvider.loadService()
        .newPushConsumerBuilder()
        .setClientConfiguration(
            ClientConfiguration.newBuilder()
                .setEndpoints(args[0])
                .setRequestTimeout(REQUEST_TIMEOUT)
                .enableSsl(false)
                .build())
        .setConsumerGroup(topic)
        .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
        .setEnableFifoConsumeAccelerator(true)
        .setMessageListener(
            message -> {
              String body = StandardCharsets.UTF_8.decode(message.getBody()).toString();
              if (body.equals("0 0") && message.getDeliveryAttempt() == 1) {
                return ConsumeResult.FAILURE;
              }
              String[] words = body.split(" ", 2);
              events
                  .computeIfAbsent(Integer.valueOf(words[0]), order -> new CopyOnWriteArrayList<>())
                  .add(words[1]);
              left.countDown();
              return ConsumeResult.SUCCESS;
            })
        .build();
    boolean complete = left.await(2, TimeUnit.MINUTES);
    new TreeMap<>(events)
        .forEach((order, its) -> System.out.printf("SAW %s order %d: %s%n", scenario, order, its));
    System.out.println(
        complete
            ? "PASS " + scenario + " " + (System.nanoTime() - start) / 1_000_000
            : "FAIL " + scenario + " " + left.getCount() + " messages are missing");
    // Clients leave non-daemon threads behind.
    System.out.flush();
    Runtime.getRuntime().halt(0);
  }
}
