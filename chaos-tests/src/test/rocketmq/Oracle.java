import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import org.apache.rocketmq.broker.BrokerController;
import org.apache.rocketmq.common.BrokerConfig;
import org.apache.rocketmq.common.TopicConfig;

/**
 * A server of RocketMQ against which the scenarios are recorded: a name server, or a broker if it
 * has the arguments NAME_SERVER PORT FOLDER. It prints "= ADDRESS" when it is ready, and ends with
 * its input. A broker answers "create TOPIC", "end TOPIC" and "lag TOPIC" with "= RESULT".
 */
public class Oracle {
  private static final int QUEUES = 4;

  public static void main(String[] args) {
    try {
      var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      if (args.length == 0) {
        System.out.println("= " + Servers.startNameServer());
        input.readLine();
      } else {
        var config = new BrokerConfig();
        config.setBrokerName("broker-a");
        config.setNamesrvAddr(args[0]);
        config.setEnablePropertyFilter(true);
        config.setRecallMessageEnable(true);
        BrokerController broker =
            Servers.startBroker(config, Integer.parseInt(args[1]), Path.of(args[2]), Map.of());
        System.out.println("= " + broker.getBrokerAddr());
        for (String line = input.readLine(); line != null; line = input.readLine()) {
          System.out.println("= " + answer(broker, line.split(" ")));
        }
        broker.shutdown();
      }
    } catch (Throwable e) {
      e.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }

  private static long answer(BrokerController broker, String[] words) throws Exception {
    String topic = words[1];
    if (words[0].equals("create")) {
      broker.getTopicConfigManager().updateTopicConfig(new TopicConfig(topic, QUEUES, QUEUES, 6));
      broker.registerBrokerAll(true, false, true);
      return QUEUES;
    }
    if (words[0].equals("end")) {
      return broker.getMessageStore().getMaxOffsetInQueue(topic, 0);
    }
    // A scenario's group has the name of its topic.
    long lag = 0;
    for (int queue = 0; queue < QUEUES; queue++) {
      lag += broker.getMessageStore().getMaxOffsetInQueue(topic, queue);
      lag -= Math.max(0, broker.getConsumerOffsetManager().queryOffset(topic, topic, queue));
    }
    return lag;
  }
}
