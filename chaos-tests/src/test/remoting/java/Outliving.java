import java.time.Duration;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.protocol.heartbeat.MessageModel;

/** One consumer of each kind, which outlive their cluster. See README.md. */
final class Outliving {

  private Outliving() {}

  public static void main(String[] args) throws Exception {
    var scenario = new Scenario(args[0], "outliving", args[1]);
    listen(consumer(scenario, "push"));

    DefaultMQPushConsumer broadcast = consumer(scenario, "broadcast");
    broadcast.setMessageModel(MessageModel.BROADCASTING);
    listen(broadcast);

    Popping.switchToPop(scenario, "pop");
    DefaultMQPushConsumer pop = consumer(scenario, "pop");
    pop.setClientRebalance(false);
    listen(pop);

    DefaultMQPushConsumer orderly = consumer(scenario, "orderly");
    orderly.registerMessageListener(
        (MessageListenerOrderly)
            (messages, context) -> {
              messages.forEach(message -> print("orderly", message));
              return ConsumeOrderlyStatus.SUCCESS;
            });
    orderly.start();

    var pull = scenario.configured(new DefaultLitePullConsumer("pull"));
    pull.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    pull.subscribe(scenario.name(), "*");
    pull.start();
    while (true) {
      pull.poll(Duration.ofSeconds(1).toMillis()).forEach(message -> print("pull", message));
    }
  }

  private static DefaultMQPushConsumer consumer(Scenario scenario, String group) throws Exception {
    DefaultMQPushConsumer consumer = scenario.consumer(group);
    consumer.subscribe(scenario.name(), "*");
    return consumer;
  }

  private static void listen(DefaultMQPushConsumer consumer) throws Exception {
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, context) -> {
              messages.forEach(message -> print(consumer.getConsumerGroup(), message));
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
  }

  private static void print(String group, MessageExt message) {
    System.out.println(group + " got " + Scenario.body(message));
  }
}
