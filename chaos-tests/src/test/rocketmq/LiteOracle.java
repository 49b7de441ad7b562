import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.rocketmq.broker.BrokerController;
import org.apache.rocketmq.common.BrokerConfig;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;

/**
 * RocketMQ as lite topics need it: a name server, a broker with light queues, and a proxy in
 * cluster mode. It takes a FOLDER, prints "= ADDRESS" of the proxy, and ends with its input. For a
 * line "NAME MODEL ATTEMPTS QUOTA" it creates a parent topic and its group, and prints "= 0".
 * For a line "NAME" it creates a FIFO topic and a FIFO group, and prints "= NAME_SERVER".
 */
public class LiteOracle {

  private static final int QUEUES = 4;

  public static void main(String[] args) {
    try {
      Path folder = Files.createDirectories(Path.of(args[0]));
      String nameServer = Servers.startNameServer();
      BrokerController broker = startBroker(nameServer, folder);
      System.out.println("= " + SeparateProxy.start(nameServer, folder));
      var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        String[] words = line.split(" ");
        if (words.length == 1) {
          createFifo(broker, words[0]);
          System.out.println("= " + nameServer);
        } else {
          create(broker, words[0], words[1], Integer.parseInt(words[2]), words[3]);
          System.out.println("= 0");
        }
      }
    } catch (Throwable e) {
      e.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }

  private static BrokerController startBroker(String nameServer, Path folder) throws Exception {
    var config = new BrokerConfig();
    config.setBrokerName("broker-a");
    config.setNamesrvAddr(nameServer);
    return Servers.startBroker(
        config, 0, folder, Map.of("enableLmq", "true", "enableMultiDispatch", "true"));
  }

  private static void create(
      BrokerController broker, String name, String model, int attempts, String quota) {
    var group = new SubscriptionGroupConfig();
    group.setRetryMaxTimes(attempts - 1);
    group.getAttributes().put("+lite.bind.topic", name);
    group.getAttributes().put("+lite.sub.model", model);
    group.getAttributes().put("+lite.sub.client.quota", quota);
    createOrdered(broker, name, "LITE", group);
  }

  private static void createFifo(BrokerController broker, String name) {
    createOrdered(broker, name, "FIFO", new SubscriptionGroupConfig());
  }

  private static void createOrdered(
      BrokerController broker, String name, String type, SubscriptionGroupConfig group) {
    var topic = new TopicConfig(name, QUEUES, QUEUES, 6);
    topic.getAttributes().put("+message.type", type);
    broker.getTopicConfigManager().updateTopicConfig(topic);
    group.setGroupName(name);
    group.setConsumeMessageOrderly(true);
    broker.getSubscriptionGroupManager().updateSubscriptionGroupConfig(group);
    broker.registerBrokerAll(true, false, true);
  }
}
