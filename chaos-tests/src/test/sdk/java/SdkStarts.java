import java.time.Duration;
import java.util.Map;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.consumer.ConsumeResult;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;
import org.apache.rocketmq.client.apis.consumer.FilterExpressionType;
import org.apache.rocketmq.client.apis.consumer.SimpleConsumer;

/** Consumers whose start must fail, and clients with a namespace or at a limit. See README.md. */
final class SdkStarts {

  private static final ClientServiceProvider SDK = ClientServiceProvider.loadService();
  private static String endpoints;
  private static String topic;
  private static Duration timeout = Duration.ofSeconds(3);

  private SdkStarts() {}

  public static void main(String[] args) {
    endpoints = args[0];
    topic = args[1] + "-starts";
    if (args[1].equals("limits")) {
      // On a busy machine, the first call of a JVM takes longer than the default allows.
      timeout = Duration.ofSeconds(30);
      run("first-timer", SdkStarts::sendDelayed);
      run("second-timer", SdkStarts::sendDelayed);
      run("new-group", SdkStarts::poll);
    } else {
      run(
          "bad-filter",
          () -> push("g", new FilterExpression("a = = 1", FilterExpressionType.SQL92)));
      run("wrong-group", () -> push(args[1] + "-offsets", FilterExpression.SUB_ALL));
      run("namespace", SdkStarts::namespace);
    }
    // Clients leave non-daemon threads behind.
    System.out.flush();
    Runtime.getRuntime().halt(0);
  }

  private interface Step {
    void run() throws Exception;
  }

  private static void run(String name, Step step) {
    long began = System.nanoTime();
    String outcome = "OK";
    try {
      step.run();
    } catch (Exception e) {
      var text = new StringBuilder("FAILED");
      for (Throwable cause = e; cause != null; cause = cause.getCause()) {
        text.append(' ').append(cause);
      }
      outcome = text.toString().replaceAll("\\s+", " ");
    }
    System.out.println(name + " " + (System.nanoTime() - began) / 1_000_000 + " " + outcome);
  }

  private static ClientConfiguration configuration(String namespace) {
    return ClientConfiguration.newBuilder()
        .setEndpoints(endpoints)
        .setNamespace(namespace)
        .setRequestTimeout(timeout)
        .build();
  }

  private static void push(String group, FilterExpression filter) throws Exception {
    SDK.newPushConsumerBuilder()
        .setClientConfiguration(configuration(""))
        .setConsumerGroup(group)
        .setSubscriptionExpressions(Map.of(topic, filter))
        .setMessageListener(message -> ConsumeResult.SUCCESS)
        .build()
        .close();
  }

  private static void sendDelayed() throws Exception {
    try (var producer =
        SDK.newProducerBuilder().setClientConfiguration(configuration("")).build()) {
      long due = System.currentTimeMillis() + Duration.ofHours(1).toMillis();
      producer.send(
          SDK.newMessageBuilder()
              .setTopic(topic)
              .setBody(new byte[] {1})
              .setDeliveryTimestamp(due)
              .build());
    }
  }

  private static void poll() throws Exception {
    try (var consumer = simpleConsumer("", "beyond-the-limit")) {
      consumer.receive(1, Duration.ofSeconds(30));
    }
  }

  private static SimpleConsumer simpleConsumer(String namespace, String group) throws Exception {
    return SDK.newSimpleConsumerBuilder()
        .setClientConfiguration(configuration(namespace))
        .setConsumerGroup(group)
        .setAwaitDuration(Duration.ofSeconds(10))
        .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
        .build();
  }

  private static void namespace() throws Exception {
    try (var producer =
            SDK.newProducerBuilder()
                .setClientConfiguration(configuration("ns"))
                .setTopics(topic)
                .build();
        var consumer = simpleConsumer("ns", "java-in-a-namespace")) {
      producer.send(SDK.newMessageBuilder().setTopic(topic).setBody(new byte[] {1}).build());
      for (int polls = 0; polls < 3; polls++) {
        for (var message : consumer.receive(1, Duration.ofSeconds(30))) {
          consumer.ack(message);
          return;
        }
      }
      throw new IllegalStateException("nothing came");
    }
  }
}
