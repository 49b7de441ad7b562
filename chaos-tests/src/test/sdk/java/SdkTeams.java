import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.rocketmq.client.apis.ClientConfiguration;
import org.apache.rocketmq.client.apis.ClientServiceProvider;
import org.apache.rocketmq.client.apis.StaticSessionCredentialsProvider;
import org.apache.rocketmq.client.apis.consumer.FilterExpression;

/** Uses a team's own topic, and tries that of another team. See README.md. */
final class SdkTeams {

  private static final ClientServiceProvider SDK = ClientServiceProvider.loadService();

  /** The SDK's default of three seconds is too short for a busy machine. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(15);

  private static ClientConfiguration configuration;
  private static String team;

  private SdkTeams() {}

  public static void main(String[] args) {
    team = args[1];
    String other = args[3];
    configuration =
        ClientConfiguration.newBuilder()
            .setEndpoints(args[0])
            .setRequestTimeout(REQUEST_TIMEOUT)
            .setCredentialProvider(new StaticSessionCredentialsProvider(team, args[2]))
            .build();
    run("send-own", () -> send(team + "-t"));
    run("receive-own", () -> receive(team + "-g", team + "-t"));
    run("send-other", () -> send(other + "-t"));
    run("receive-other", () -> receive(team + "-g", other + "-t"));
    run("other-group", () -> receive(other + "-g", team + "-t"));
    // Clients leave non-daemon threads behind.
    System.out.flush();
    Runtime.getRuntime().halt(0);
  }

  private static void run(String name, Callable<?> step) {
    var outcome = new StringBuilder();
    try {
      step.call();
      outcome.append("OK");
    } catch (Exception e) {
      outcome.append("FAILED");
      for (Throwable cause = e; cause != null; cause = cause.getCause()) {
        outcome.append(' ').append(cause);
      }
    }
    System.out.println(name + " " + outcome.toString().replaceAll("\\s+", " "));
  }

  private static Object send(String topic) throws Exception {
    return SDK.newProducerBuilder()
        .setClientConfiguration(configuration)
        .setTopics(team + "-t")
        .build()
        .send(SDK.newMessageBuilder().setTopic(topic).setBody(new byte[] {1}).build());
  }

  private static Object receive(String group, String topic) throws Exception {
    var consumer =
        SDK.newSimpleConsumerBuilder()
            .setClientConfiguration(configuration)
            .setConsumerGroup(group)
            .setAwaitDuration(Duration.ofSeconds(10))
            .setSubscriptionExpressions(Map.of(topic, FilterExpression.SUB_ALL))
            .build();
    for (int polls = 0; polls < 3; polls++) {
      for (var message : consumer.receive(1, Duration.ofSeconds(30))) {
        consumer.ack(message);
        return message;
      }
    }
    throw new IllegalStateException("nothing came");
  }
}
