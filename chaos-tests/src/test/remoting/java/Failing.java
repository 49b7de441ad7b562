import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** The scenarios about listeners that fail, which every version can run. */
final class Failing {

  static final Map<String, Scenario.Steps> ALL =
      Map.of("retry", Failing::retry, "forward", Failing::forward, "suspend", Failing::suspend);

  /** What a listener does with a message before it fails. */
  private interface Work {
    void on(MessageExt message) throws Exception;
  }

  private Failing() {}

  private static void retry(Scenario scenario) throws Exception {
    failUntilDead(scenario, scenario.producer(), message -> {});
  }

  private static void forward(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    failUntilDead(
        scenario,
        producer,
        message -> {
          message.setTopic(scenario.name() + "-out");
          producer.send(message);
        });
  }

  /** The topic moves while the listener has the message for the first time. */
  private static void failUntilDead(Scenario scenario, DefaultMQProducer producer, Work work)
      throws Exception {
    SendResult sent = sendPoison(scenario, producer);
    // The first delivery of each: after a late answer of the broker, the client adds its own copy.
    var attempts = new ConcurrentSkipListMap<Integer, String>();
    var moved = new CountDownLatch(1);
    DefaultMQPushConsumer consumer = withTwoRetries(scenario);
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, context) -> {
              attempts.putIfAbsent(
                  messages.get(0).getReconsumeTimes(), describe(messages.get(0), sent));
              try {
                moved.await();
                work.on(messages.get(0));
              } catch (Exception e) {
                scenario.saw("error", e);
              }
              context.setDelayLevelWhenNextConsume(1);
              return ConsumeConcurrentlyStatus.RECONSUME_LATER;
            });
    consumer.start();
    Scenario.await("the first attempt", () -> !attempts.isEmpty());
    scenario.ask("move");
    moved.countDown();

    MessageExt dead = deadLetter(scenario);
    attempts.values().forEach(attempt -> scenario.saw("attempt", attempt));
    scenario.saw("dead letter", describe(dead, sent));
    scenario.sawProperties(dead);
  }

  /** An orderly consumer repeats a message itself, and then sends a copy of it to the broker. */
  @SuppressWarnings("deprecation") // No other method leads to the producer of that copy.
  private static void suspend(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    SendResult sent = sendPoison(scenario, producer);
    scenario.ask("move");
    Scenario.sendByKey(producer, scenario.message("next"), 0);
    var attempts = new LinkedBlockingQueue<String>();
    DefaultMQPushConsumer consumer = withTwoRetries(scenario);
    consumer.registerMessageListener(
        (MessageListenerOrderly)
            (messages, context) -> {
              String body = Scenario.body(messages.get(0));
              attempts.add(body + " " + messages.get(0).getReconsumeTimes());
              return body.equals("poison")
                  ? ConsumeOrderlyStatus.SUSPEND_CURRENT_QUEUE_A_MOMENT
                  : ConsumeOrderlyStatus.SUCCESS;
            });
    consumer.start();
    Scenario.bePatient(
        consumer.getDefaultMQPushConsumerImpl().getmQClientFactory().getDefaultMQProducer());

    Scenario.await("the next message", () -> attempts.contains("next 0"));
    scenario.saw("dead letter", describe(deadLetter(scenario), sent));
    scenario.saw("attempts", attempts.stream().distinct().toList());
  }

  static SendResult sendPoison(Scenario scenario, DefaultMQProducer producer) throws Exception {
    Message message = scenario.message("poison");
    message.setTags("paid");
    message.setKeys("order-1");
    message.putUserProperty("region", "north");
    return Scenario.sendByKey(producer, message, 0);
  }

  private static DefaultMQPushConsumer withTwoRetries(Scenario scenario) throws Exception {
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name());
    consumer.subscribe(scenario.name(), "*");
    consumer.setMaxReconsumeTimes(2);
    return consumer;
  }

  static MessageExt deadLetter(Scenario scenario) throws Exception {
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name() + "-dead");
    consumer.subscribe("%DLQ%" + scenario.name(), "*");
    return Scenario.take(Scenario.listen(consumer));
  }

  static String describe(MessageExt got, SendResult sent) {
    return "reconsumeTimes %d, topic %s, RETRY_TOPIC %s, same id %s, %s"
        .formatted(
            got.getReconsumeTimes(),
            got.getTopic(),
            got.getProperty("RETRY_TOPIC"),
            got.getMsgId().equals(sent.getMsgId()),
            List.of(Scenario.body(got), got.getTags(), got.getKeys(), got.getProperty("region")));
  }
}
