import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.consumer.store.ReadOffsetType;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/** The scenario "limits" of README.md. As a hook, it notes refusals that a consumer only logs. */
final class AtLimits implements RPCHook {

  /** The client's result for a failed read. After -1, "no offset", it could skip the backlog. */
  private static final long OFFSET_UNKNOWN = -2;

  private final Set<String> answers = ConcurrentHashMap.newKeySet();

  static void run(Scenario scenario) throws Exception {
    sendDelayed(scenario);
    new AtLimits().consume(scenario);
  }

  private static void sendDelayed(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    try {
      for (String body : List.of("fits", "refused")) {
        Message message = scenario.message(body);
        message.setDelayTimeLevel(18);
        Scenario.sendByKey(producer, message, 0);
      }
      throw new AssertionError("two delayed messages were accepted");
    } catch (MQBrokerException e) {
      Scenario.expect(1, e.getResponseCode());
      Scenario.check(e.getMessage().contains("limit pending-per-topic (1)"), e.getMessage());
    }
  }

  @SuppressWarnings("deprecation") // No other method leads to the store of offsets.
  private void consume(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    int backlog = traffic.round("a").size();
    Set<String> got = ConcurrentHashMap.newKeySet();
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name(), this);
    consumer.subscribe(scenario.name(), "*");
    consumer.registerMessageListener(
        (MessageListenerOrderly)
            (messages, context) -> {
              messages.forEach(message -> got.add(Scenario.body(message)));
              return ConsumeOrderlyStatus.SUCCESS;
            });
    consumer.start();

    awaitAnswer(consumer, "26 limit consumer-groups (1)");
    Scenario.expect(
        OFFSET_UNKNOWN,
        consumer
            .getDefaultMQPushConsumerImpl()
            .getOffsetStore()
            .readOffset(traffic.queue(0), ReadOffsetType.READ_FROM_STORE));
    Scenario.expect(Set.of(), got);
    scenario.ask("more-groups");
    awaitAnswer(consumer, "1 limit queue-locks (1)");
    scenario.ask("more-locks");
    awaitRebalancing(consumer, "the backlog", () -> got.size() == backlog);
  }

  private void awaitAnswer(DefaultMQPushConsumer consumer, String start) throws Exception {
    awaitRebalancing(
        consumer,
        List.of(start, answers),
        () -> answers.stream().anyMatch(each -> each.startsWith(start)));
  }

  /** By itself, a consumer rebalances only every 20 s. */
  private static void awaitRebalancing(
      DefaultMQPushConsumer consumer, Object what, BooleanSupplier condition) throws Exception {
    Scenario.await(
        what,
        () -> {
          consumer.resume();
          return condition.getAsBoolean();
        });
  }

  @Override
  public void doBeforeRequest(String address, RemotingCommand request) {}

  @Override
  public void doAfterResponse(String address, RemotingCommand request, RemotingCommand response) {
    if (response != null) {
      answers.add(response.getCode() + " " + response.getRemark());
    }
  }
}
