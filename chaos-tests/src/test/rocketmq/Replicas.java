import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import org.apache.rocketmq.broker.BrokerController;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * The replicas of the broker "a" of RocketMQ 4.9 or 5.x, for the programs of RocketmqImportTest.
 */
final class Replicas {
  static final String BROKER = "a";

  private static final int MESSAGES = 50;
  private static final int CONSUMED = 30;
  private static final int TWO_HOURS = 18;
  private static final int TIMEOUT_MILLIS = 60_000;

  private final String nameServer;
  private final List<BrokerController> running;
  private int sent;

  /** Starts the servers of a program. */
  interface Setup {
    List<BrokerController> start(String nameServer) throws Exception;
  }

  private Replicas(String nameServer, List<BrokerController> replicas) {
    this.nameServer = nameServer;
    this.running = new ArrayList<>(replicas);
  }

  /**
   * Fills the topic "orders", and prints "= NAME_SERVER". For each line of the input, it stops the
   * master, sends as much again to the next one, and prints the same. It ends with its input.
   */
  static void run(Setup setup) {
    try {
      String nameServer = Servers.startNameServer();
      var replicas = new Replicas(nameServer, setup.start(nameServer));
      replicas.define();
      var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      while (true) {
        replicas.fill();
        System.out.println("= " + nameServer);
        if (input.readLine() == null) {
          break;
        }
        replicas.stopMaster();
      }
    } catch (Throwable e) {
      e.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }

  /** At each replica, because slaves fetch these tables only every few seconds. */
  private void define() throws Exception {
    for (BrokerController replica : masterFirst()) {
      replica.getTopicConfigManager().updateTopicConfig(new TopicConfig("orders", 1, 1, 6));
      replica.getSubscriptionGroupManager().findSubscriptionGroupConfig("billing");
      replica.getConsumerOffsetManager().commitOffset("test", "billing", "orders", 0, CONSUMED);
    }
  }

  /** Sends numbered messages and one with a delay, and waits until all replicas have them. */
  private void fill() throws Exception {
    BrokerController master = masterFirst().get(0);
    master.registerBrokerAll(true, false, true);
    var producer = new DefaultMQProducer("source");
    producer.setNamesrvAddr(nameServer);
    producer.setSendMsgTimeout(TIMEOUT_MILLIS);
    producer.setMqClientApiTimeout(TIMEOUT_MILLIS);
    producer.setInstanceName("after-" + sent);
    producer.start();
    var queue = new MessageQueue("orders", BROKER, 0);
    var delayed = new Message("orders", ("after " + sent).getBytes(UTF_8));
    delayed.setDelayTimeLevel(TWO_HOURS);
    Servers.check(producer.send(delayed, queue).getSendStatus() == SendStatus.SEND_OK);
    for (int end = sent + MESSAGES; sent < end; sent++) {
      var message = new Message("orders", Integer.toString(sent).getBytes(UTF_8));
      Servers.check(producer.send(message, queue).getSendStatus() == SendStatus.SEND_OK);
    }
    for (BrokerController replica : running) {
      Servers.until(() -> replica.getMessageStore().getMaxOffsetInQueue("orders", 0) == sent);
    }
  }

  private void stopMaster() throws Exception {
    BrokerController master = masterFirst().get(0);
    running.remove(master);
    master.shutdown();
  }

  /** Waits for a master. */
  private List<BrokerController> masterFirst() throws Exception {
    Servers.until(() -> running.stream().anyMatch(Replicas::isMaster));
    var sorted = new ArrayList<>(running);
    sorted.sort((one, other) -> Boolean.compare(isMaster(other), isMaster(one)));
    return sorted;
  }

  static boolean isMaster(BrokerController replica) {
    return replica.getBrokerConfig().getBrokerId() == 0
        && replica.getMessageStoreConfig().getBrokerRole().name().endsWith("MASTER");
  }
}
