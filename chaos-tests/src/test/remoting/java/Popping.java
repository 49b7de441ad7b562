import com.google.common.util.concurrent.Uninterruptibles;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageRequestMode;
import org.apache.rocketmq.remoting.protocol.route.BrokerData;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** The scenarios about POP consumers, for client 5.5. */
final class Popping {

  static final Map<String, Scenario.Steps> ALL =
      Map.of(
          "pop",
          Popping::withOneStuck,
          "pop-retry",
          Popping::retry,
          "pop-slow",
          Popping::slow,
          "pop-dead",
          Popping::dead);

  /** What a tool does at each broker of a topic. */
  private interface Change {
    void at(DefaultMQAdminExt admin, String broker) throws Exception;
  }

  private Popping() {}

  private static void withOneStuck(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    switchToPop(scenario, scenario.name());
    traffic.send("held", 0);
    DefaultMQPushConsumer stuck = consumer(scenario, "*");
    stuck.setPopInvisibleTime(5_000);
    // With more open messages than this, it pops no further ones.
    stuck.setPopThresholdForQueue(1);
    BlockingQueue<MessageExt> held =
        start(
            stuck,
            message -> {
              new Semaphore(0).acquireUninterruptibly();
              return false;
            });
    scenario.saw("stuck with", Scenario.body(Scenario.take(held)));

    var got = new LinkedBlockingQueue<MessageExt>();
    var working = new ArrayList<BlockingQueue<MessageExt>>();
    for (int i = 0; i <= Traffic.QUEUES; i++) {
      working.add(start(consumer(scenario, "*"), got::add));
    }
    Scenario.await(
        "a message of queue 0 for each consumer",
        () -> {
          for (int i = 0; i < working.size(); i++) {
            traffic.send("probe", 0);
          }
          return working.stream().noneMatch(BlockingQueue::isEmpty);
        });
    scenario.saw("consumers of one queue", working.size());

    var bodies = new ArrayList<>(List.of("held"));
    traffic.aroundAMove("a", "b", "c").forEach(sent -> bodies.add(sent.body()));
    scenario.saw("the others get", Scenario.bodiesUntil(bodies, got));
  }

  private static void retry(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    switchToPop(scenario, scenario.name());
    Scenario.sendByKey(producer, scenario.message("without a tag"), 0);
    SendResult sent = Failing.sendPoison(scenario, producer);
    var arrivals = new ConcurrentHashMap<Integer, Long>();
    DefaultMQPushConsumer consumer = consumer(scenario, "paid");
    // Longer than the scenario waits, so only the request for a retry brings the message back.
    consumer.setPopInvisibleTime(300_000);
    BlockingQueue<MessageExt> got =
        start(
            consumer,
            message -> {
              arrivals.put(message.getReconsumeTimes(), System.currentTimeMillis());
              return message.getReconsumeTimes() > 0;
            });
    MessageExt first = Scenario.take(got);
    scenario.saw("attempt", Failing.describe(first, sent));
    scenario.saw("queue and offset", List.of(first.getQueueId(), first.getQueueOffset()));
    scenario.ask("move");
    scenario.saw("attempt", Failing.describe(Scenario.take(got), sent));
    Scenario.await("the end of the retry", () -> arrivals.containsKey(1));
    scenario.saw("early", arrivals.get(1) - arrivals.get(0) < 9_000);
  }

  /** The leases expire while one thread works on the first message. The listener never fails. */
  private static void slow(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    allowRetries(scenario, 0);
    switchToPop(scenario, scenario.name());
    List<String> bodies = List.of("a", "b", "c", "d");
    for (String body : bodies) {
      Scenario.sendByKey(producer, scenario.message(body), 0);
    }
    DefaultMQPushConsumer consumer = consumer(scenario, "*");
    consumer.setPopInvisibleTime(5_000);
    consumer.setConsumeThreadMin(1);
    consumer.setConsumeThreadMax(1);
    var isFirst = new AtomicBoolean(true);
    var isCounted = new AtomicBoolean();
    BlockingQueue<MessageExt> got =
        start(
            consumer,
            message -> {
              isCounted.compareAndSet(false, message.getReconsumeTimes() > 0);
              if (isFirst.getAndSet(false)) {
                Uninterruptibles.sleepUninterruptibly(6, TimeUnit.SECONDS);
              }
              return true;
            });
    scenario.saw("messages", Scenario.bodiesUntil(bodies, got));
    scenario.saw("an expired lease counts", isCounted.get());
  }

  /** The group has more attempts than the client allows, which would drop the third one. */
  private static void dead(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    allowRetries(scenario, 2);
    switchToPop(scenario, scenario.name());
    SendResult sent = Failing.sendPoison(scenario, producer);
    DefaultMQPushConsumer consumer = consumer(scenario, "*");
    consumer.setMaxReconsumeTimes(1);
    BlockingQueue<MessageExt> got = start(consumer, message -> false);

    Scenario.expect(sent.getMsgId(), Failing.deadLetter(scenario).getMsgId());
    Scenario.expect(List.of(0, 0, 0), got.stream().map(MessageExt::getReconsumeTimes).toList());
  }

  private static void allowRetries(Scenario scenario, int retries) throws Exception {
    var config = new SubscriptionGroupConfig();
    config.setGroupName(scenario.name());
    config.setRetryMaxTimes(retries);
    change(
        scenario, (admin, broker) -> admin.createAndUpdateSubscriptionGroupConfig(broker, config));
  }

  /** Lets a group pop the scenario's topic, as {@code mqadmin setConsumeMode} does. */
  static void switchToPop(Scenario scenario, String group) throws Exception {
    change(
        scenario,
        (admin, broker) ->
            admin.setMessageRequestMode(
                broker,
                scenario.name(),
                group,
                MessageRequestMode.POP,
                0,
                Scenario.TIMEOUT_MILLIS));
  }

  private static void change(Scenario scenario, Change change) throws Exception {
    var admin =
        scenario.configured(new DefaultMQAdminExt(Scenario.signature(), Scenario.TIMEOUT_MILLIS));
    admin.start();
    try {
      for (BrokerData broker : admin.examineTopicRouteInfo(scenario.name()).getBrokerDatas()) {
        change.at(admin, broker.selectBrokerAddr());
      }
    } finally {
      admin.shutdown();
    }
  }

  private static DefaultMQPushConsumer consumer(Scenario scenario, String tags) throws Exception {
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name());
    consumer.setClientRebalance(false);
    consumer.subscribe(scenario.name(), tags);
    return consumer;
  }

  /** Returns the messages that reach the listener. */
  private static BlockingQueue<MessageExt> start(
      DefaultMQPushConsumer consumer, Predicate<MessageExt> succeeds) throws Exception {
    var got = new LinkedBlockingQueue<MessageExt>();
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, context) -> {
              got.addAll(messages);
              return succeeds.test(messages.get(0))
                  ? ConsumeConcurrentlyStatus.CONSUME_SUCCESS
                  : ConsumeConcurrentlyStatus.RECONSUME_LATER;
            });
    consumer.start();
    return got;
  }
}
