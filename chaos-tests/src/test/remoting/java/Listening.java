import java.nio.charset.StandardCharsets;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;

/**
 * The push consumers of the groups "push" and "pop", which run until they are killed. Arguments:
 * NAME_SERVERS TOPIC. It prints the group and the body of each message. Needs client 5.5.
 */
final class Listening {
  private static final int SOON_MILLIS = 1_000;

  private Listening() {}

  public static void main(String[] args) throws Exception {
    var scenario = new Scenario(args[0], "listening", args[1]);
    Popping.switchToPop(scenario, "pop");
    start(scenario, "push");
    start(scenario, "pop");
  }

  private static void start(Scenario scenario, String group) throws Exception {
    var consumer = new DefaultMQPushConsumer(group);
    consumer.setNamesrvAddr(scenario.nameServers());
    consumer.setInstanceName(group);
    consumer.setClientRebalance(!group.equals("pop"));
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.setPersistConsumerOffsetInterval(SOON_MILLIS);
    consumer.setPollNameServerInterval(SOON_MILLIS);
    consumer.subscribe(scenario.name(), "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, context) -> {
              messages.forEach(message ->
                  System.out.println(
                      group + " " + new String(message.getBody(), StandardCharsets.UTF_8)));
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
  }
}
