import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.rocketmq.broker.BrokerController;
import org.apache.rocketmq.client.consumer.PopCallback;
import org.apache.rocketmq.client.consumer.PopResult;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.common.BrokerConfig;
import org.apache.rocketmq.common.PopAckConstants;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageAccessor;
import org.apache.rocketmq.common.message.MessageConst;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExtBrokerInner;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.sysflag.MessageSysFlag;
import org.apache.rocketmq.remoting.protocol.header.PopMessageRequestHeader;

/**
 * A name server and two brokers of RocketMQ in one process, on free ports of 127.0.0.1, for
 * RocketmqImportTest. It prints "= ADDRESS" after each stage, and then waits for a line. It ends
 * with its input.
 */
public class Source {
  private static final String LOOPBACK = "127.0.0.1";
  private static final long TIMEOUT_MILLIS = 60_000;
  private static final long HOUR_MILLIS = 3_600_000;

  private static String nameServer;
  private static BrokerController a;
  private static BrokerController b;
  private static DefaultMQProducer producer;

  public static void main(String[] args) {
    try {
      var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      start(Path.of(args[0]));
      for (Callable<?> stage :
          List.<Callable<?>>of(
              Source::fill,
              Source::abandonDelivery,
              Source::leaveAllKinds,
              Source::recallTimer,
              Source::releaseDelayed)) {
        stage.call();
        Servers.until(() -> a.getMessageStore().dispatchBehindBytes() == 0);
        Servers.until(() -> b.getMessageStore().dispatchBehindBytes() == 0);
        System.out.println("= " + nameServer);
        if (input.readLine() == null) {
          break;
        }
      }
    } catch (Throwable e) {
      e.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }

  private static void start(Path folder) throws Exception {
    nameServer = Servers.startNameServer();
    a = broker("a", folder);
    b = broker("b", folder);
    producer = new DefaultMQProducer("source");
    producer.setNamesrvAddr(nameServer);
    producer.setSendMsgTimeout((int) TIMEOUT_MILLIS);
    producer.setMqClientApiTimeout((int) TIMEOUT_MILLIS);
    producer.start();
  }

  private static BrokerController broker(String name, Path folder) throws Exception {
    var config = new BrokerConfig();
    config.setBrokerName(name);
    config.setNamesrvAddr(nameServer);
    config.setTransactionCheckInterval(HOUR_MILLIS);
    return Servers.startBroker(config, 0, folder.resolve(name), Map.of());
  }

  /** Three queues with 100 messages each. Each broker knows only one of the groups. */
  private static Void fill() throws Exception {
    topic(a, "orders", 2);
    topic(b, "orders", 1);
    for (MessageQueue queue :
        List.of(
            new MessageQueue("orders", "a", 0),
            new MessageQueue("orders", "a", 1),
            new MessageQueue("orders", "b", 0))) {
      send(unusual(), queue);
      var batch =
          IntStream.range(1, 100).mapToObj(number -> message("orders", "m" + number)).toList();
      check(producer.send(batch, queue, TIMEOUT_MILLIS).getSendStatus() == SendStatus.SEND_OK);
    }
    commit(a, "audit", 30);
    commit(b, "billing", 40);
    return null;
  }

  /** The SDK compresses its body. */
  private static Message unusual() {
    Message message = message("orders", "x".repeat(10_000));
    message.setKeys(IntStream.range(0, 20).mapToObj(key -> "k" + key).toList());
    message.setTags("paid");
    message.putUserProperty("note", "n".repeat(100));
    return message;
  }

  /** A POP consumer gets two messages and stops. Their invisible time ends. */
  private static Void abandonDelivery() throws Exception {
    topic(a, "jobs", 1);
    for (int job = 0; job < 4; job++) {
      send(message("jobs", "job"), new MessageQueue("jobs", "a", 0));
    }
    Servers.until(() -> a.getMessageStore().getMaxOffsetInQueue("jobs", 0) == 4);
    pop("stopped", 2, 1_000);
    String revive = PopAckConstants.buildClusterReviveTopic("DefaultCluster");
    Servers.until(() -> a.getMessageStore().getMaxOffsetInQueue("%RETRY%stopped_jobs", 0) == 2);
    Servers.until(
        () ->
            a.getConsumerOffsetManager().queryOffset(PopAckConstants.REVIVE_GROUP, revive, 0) >= 0);
    return null;
  }

  private static Void leaveAllKinds() throws Exception {
    pop("working", 1, HOUR_MILLIS);
    Servers.until(() -> a.getTimerMessageStore().getAllCongestNum() == 1);

    var queue = new MessageQueue("orders", "b", 0);
    Message delayed = message("orders", "in two hours");
    delayed.setDelayTimeLevel(18);
    send(delayed, queue);
    Servers.until(() -> b.getScheduleMessageService().getOffsetTable().containsKey(18));
    Message half = message("orders", "undecided");
    MessageAccessor.putProperty(half, MessageConst.PROPERTY_TRANSACTION_PREPARED, "true");
    MessageAccessor.putProperty(half, MessageConst.PROPERTY_PRODUCER_GROUP, "source");
    send(half, queue);
    topic(b, "%DLQ%billing", 1);
    store("%DLQ%billing", 0, 0);

    store("orders", 0, MessageSysFlag.COMPRESSED_FLAG);
    send(message("orders", "after the damaged one"), queue);

    topic(b, "shrunk", 2);
    store("shrunk", 1, 0);
    b.getTopicConfigManager().updateTopicConfig(new TopicConfig("shrunk", 1, 2, 6));
    register(b, "shrunk", 1);
    return null;
  }

  /** Two timers, of which one is recalled. */
  private static Void recallTimer() throws Exception {
    b.getBrokerConfig().setRecallMessageEnable(true);
    var queue = new MessageQueue("orders", "b", 0);
    send(timer("in an hour", HOUR_MILLIS), queue);
    producer.recallMessage(
        "orders", producer.send(timer("recalled", HOUR_MILLIS), queue).getRecallHandle());
    return null;
  }

  /** A level and a timer that RocketMQ releases after they were handed over. */
  private static Void releaseDelayed() throws Exception {
    var queue = new MessageQueue("orders", "a", 1);
    Message level = message("orders", "level");
    level.setDelayTimeLevel(1);
    send(level, queue);
    send(timer("timer", 1_500), queue);
    Servers.until(() -> a.getMessageStore().getMaxOffsetInQueue("orders", 1) == 102);
    return null;
  }

  private static Message timer(String body, long delayMillis) {
    Message message = message("orders", body);
    message.setDelayTimeMs(delayMillis);
    return message;
  }

  private static void topic(BrokerController broker, String topic, int queues) throws Exception {
    broker.getTopicConfigManager().updateTopicConfig(new TopicConfig(topic, queues, queues, 6));
    register(broker, topic, queues);
  }

  private static void register(BrokerController broker, String topic, int queues) throws Exception {
    broker.registerBrokerAll(true, false, true);
    String name = broker.getBrokerConfig().getBrokerName();
    check(
        api().getTopicRouteInfoFromNameServer(topic, TIMEOUT_MILLIS).getQueueDatas().stream()
            .anyMatch(
                data -> data.getBrokerName().equals(name) && data.getReadQueueNums() == queues));
  }

  private static void commit(BrokerController broker, String group, long offset) {
    broker.getSubscriptionGroupManager().findSubscriptionGroupConfig(group);
    broker.getConsumerOffsetManager().commitOffset(LOOPBACK, group, "orders", 0, offset);
  }

  private static Message message(String topic, String body) {
    return new Message(topic, body.getBytes(StandardCharsets.UTF_8));
  }

  private static void send(Message message, MessageQueue queue) throws Exception {
    check(producer.send(message, queue).getSendStatus() == SendStatus.SEND_OK);
  }

  /** Stores a message in broker b that no producer would send. */
  private static void store(String topic, int queue, int flags) {
    var message = new MessageExtBrokerInner();
    message.setTopic(topic);
    message.setQueueId(queue);
    message.setSysFlag(flags);
    message.setBody("not compressed".getBytes(StandardCharsets.UTF_8));
    message.setBornHost(b.getStoreHost());
    message.setStoreHost(b.getStoreHost());
    message.setKeys("planted");
    message.setPropertiesString(MessageDecoder.messageProperties2String(message.getProperties()));
    check(b.getMessageStore().putMessage(message).isOk());
  }

  private static void pop(String group, int messages, long invisibleMillis) throws Exception {
    var request = new PopMessageRequestHeader();
    request.setConsumerGroup(group);
    request.setTopic("jobs");
    request.setMaxMsgNums(messages);
    request.setInvisibleTime(invisibleMillis);
    request.setBornTime(System.currentTimeMillis());
    request.setPollTime(TIMEOUT_MILLIS);
    var popped = new CompletableFuture<PopResult>();
    api()
        .popMessageAsync(
            "a",
            a.getBrokerAddr(),
            request,
            TIMEOUT_MILLIS,
            new PopCallback() {
              @Override
              public void onSuccess(PopResult result) {
                popped.complete(result);
              }

              @Override
              public void onException(Throwable e) {
                popped.completeExceptionally(e);
              }
            });
    check(popped.get().getMsgFoundList().size() == messages);
    Servers.until(() -> a.getConsumerOffsetManager().queryOffset(group, "jobs", 0) == messages);
  }

  @SuppressWarnings("deprecation") // No other method leads to these calls.
  private static MQClientAPIImpl api() {
    return producer.getDefaultMQProducerImpl().getMqClientFactory().getMQClientAPIImpl();
  }

  private static void check(boolean expected) {
    Servers.check(expected);
  }
}
