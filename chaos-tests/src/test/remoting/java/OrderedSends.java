import java.nio.charset.StandardCharsets;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.selector.SelectMessageQueueByHash;
import org.apache.rocketmq.common.message.Message;

/**
 * Sends the events of some orders as Spring's {@code syncSendOrderly} does: a queue selector keeps
 * their order, and they have no message group. Takes {@code NAME_SERVERS TOPIC}.
 */
final class OrderedSends {

  private static final int SEND_MILLIS = 30_000;
  private static final int ORDERS = 20;
  private static final int EVENTS = 10;

  private OrderedSends() {}

  public static void main(String[] args) throws Exception {
    var producer = new DefaultMQProducer("shop");
    producer.setNamesrvAddr(args[0]);
    producer.setSendMsgTimeout(SEND_MILLIS);
    producer.start();
    try {
      for (int order = 0; order < ORDERS; order++) {
        for (int event = 0; event < EVENTS; event++) {
          byte[] body = (order + " " + event).getBytes(StandardCharsets.UTF_8);
          producer.send(new Message(args[1], body), new SelectMessageQueueByHash(), order);
        }
      }
    } finally {
      producer.shutdown();
    }
  }
}
