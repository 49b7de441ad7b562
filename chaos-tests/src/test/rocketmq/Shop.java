import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.broker.BrokerController;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyContext;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.impl.MQClientManager;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.selector.SelectMessageQueueByHash;
import org.apache.rocketmq.client.utils.MessageUtil;
import org.apache.rocketmq.common.BrokerConfig;
import org.apache.rocketmq.common.ServiceThread;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.RPCHook;

/**
 * What MigrationTest moves: a name server and two brokers of RocketMQ 4.9 or 5.x with users, and
 * applications with the client of the same version. Arguments: FOLDER PORT PORT.
 *
 * <p>It takes the lines "produce NAME TOPIC ADDRESS", "consume GROUP TOPIC ADDRESS", "answer GROUP
 * TOPIC ADDRESS", "request TOPIC ADDRESS", "send TOPIC ADDRESS" and "stop NAME", and ends with its
 * input. It prints "= NAME_SERVER" at the start and after each line. The applications print the
 * lines that MigrationLedger describes.
 */
public class Shop {
  private static final int TIMEOUT_MILLIS = 60_000;
  private static final long HOUR_MILLIS = 3_600_000;
  private static final long SEND_PAUSE_MILLIS = 25;
  private static final int ORDER_KEYS = 7;

  /** Retries begin at level 3. */
  private static final String LEVELS = "3s 1h 1s";

  /** The first kinds of each 40 events. The others are plain. */
  private static final List<String> KINDS =
      List.of("soon", "flaky", "timed", "large", "poison", "far", "postponed", "fartimed");

  private static final RPCHook USER =
      new AclClientRPCHook(new SessionCredentials("web-shop", "secret-of-web-shop"));
  private static final RPCHook PRICING =
      new AclClientRPCHook(new SessionCredentials("pricing", "secret-of-pricing"));
  private static final Map<String, AutoCloseable> RUNNING = new HashMap<>();
  private static final Map<String, AtomicInteger> SENDS_BY_TOPIC = new HashMap<>();

  private static String nameServer;
  private static int instances;

  public static void main(String[] args) {
    try {
      System.setProperty("rocketmq.home.dir", args[0]);
      System.setProperty("rocketmq.client.rebalance.waitInterval", "1000");
      // Each of the five listeners would generate a certificate.
      System.setProperty("tls.server.mode", "disabled");
      nameServer = Servers.startNameServer();
      startBroker("broker-a", Integer.parseInt(args[1]), Path.of(args[0]), 2);
      startBroker("broker-b", Integer.parseInt(args[2]), Path.of(args[0]), 1);
      var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      System.out.println("= " + nameServer);
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        String[] words = line.split(" ");
        switch (words[0]) {
          case "produce" -> RUNNING.put(words[1], produce(words[2], words[3]));
          case "consume" -> RUNNING.put(words[1], consume(words[1], words[2], words[3]));
          case "answer" -> RUNNING.put(words[1], answer(words[1], words[2], words[3]));
          case "request" -> request(words[1], words[2]);
          case "send" -> sendOne(words[1], words[2]);
          default -> RUNNING.remove(words[1]).close();
        }
        System.out.println("= " + nameServer);
      }
    } catch (Throwable e) {
      e.printStackTrace();
    }
    Runtime.getRuntime().halt(0);
  }

  private static void startBroker(String name, int port, Path home, int queues) throws Exception {
    var settings = new HashMap<>(Map.of("brokerName", name, "namesrvAddr", nameServer));
    settings.putAll(
        Map.of("messageDelayLevel", LEVELS, "fileReservedTime", "48", "transactionCheckMax", "7"));
    settings.put("autoCreateTopicEnable", "true");
    if (Servers.VERSION_4) {
      settings.put("aclEnable", "true");
    } else {
      settings.putAll(
          Map.of(
              "configName",
              name,
              "clusterName",
              "DefaultCluster",
              "migrateAuthFromV1Enabled",
              "true"));
      settings.put("authConfigPath", home.resolve(name + "-users").toString());
      for (String check : List.of("authentication", "authorization")) {
        settings.put(check + "Enabled", "true");
        settings.put(
            check + "MetadataProvider",
            "org.apache.rocketmq.auth.%s.provider.LocalA%sMetadataProvider"
                .formatted(check, check.substring(1)));
      }
    }
    BrokerController broker =
        Servers.startBroker(new BrokerConfig(), port, home.resolve(name), settings);
    for (String topic : List.of("events", "orders", "mails", "payroll", "quotes")) {
      broker.getTopicConfigManager().updateTopicConfig(new TopicConfig(topic, queues, queues, 6));
    }
    broker.getSubscriptionGroupManager().findSubscriptionGroupConfig("archive");
    broker.getSubscriptionGroupManager().disableConsume("archive");
    broker.registerBrokerAll(true, false, true);
  }

  private static DefaultMQProducer producer(RPCHook user, String address) throws Exception {
    var producer = new DefaultMQProducer("shop", user);
    configure(producer, address);
    producer.setSendMsgTimeout(TIMEOUT_MILLIS);
    producer.setRetryTimesWhenSendFailed(0);
    producer.start();
    return producer;
  }

  private static void sendOne(String topic, String address) throws Exception {
    DefaultMQProducer producer = producer(USER, address);
    SendResult sent = producer.send(new Message(topic, topic.getBytes(UTF_8)));
    Servers.check(sent.getSendStatus() == SendStatus.SEND_OK);
    stopEventThread(producer);
    producer.shutdown();
  }

  /** The client compresses the reply to a large request. */
  private static void request(String topic, String address) throws Exception {
    DefaultMQProducer producer = producer(USER, address);
    for (String name : List.of("small", "large")) {
      byte[] body = body(name).getBytes(UTF_8);
      Message reply = producer.request(new Message(topic, body), TIMEOUT_MILLIS);
      Servers.check(
          Arrays.equals(body, reply.getBody()) && "12".equals(reply.getProperty("price")));
    }
    stopEventThread(producer);
    producer.shutdown();
  }

  /** Its user has no rule for replies. */
  private static AutoCloseable answer(String group, String topic, String address) throws Exception {
    DefaultMQProducer replies = producer(PRICING, address);
    DefaultMQPushConsumer consumer = consumer(group, topic, PRICING, address);
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (requests, context) -> {
              try {
                Message request = requests.get(0);
                Message reply = MessageUtil.createReplyMessage(request, request.getBody());
                reply.putUserProperty("price", "12");
                replies.send(reply);
              } catch (Exception e) {
                System.out.println("fault a reply was not sent: " + e);
              }
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
    return () -> {
      stopEventThread(consumer);
      consumer.shutdown();
      stopEventThread(replies);
      replies.shutdown();
    };
  }

  private static AutoCloseable produce(String topic, String address) throws Exception {
    DefaultMQProducer producer = producer(USER, address);
    AtomicInteger sends = SENDS_BY_TOPIC.computeIfAbsent(topic, same -> new AtomicInteger());
    Runnable send = () -> send(producer, topic, sends.getAndIncrement());
    // Each instance sends every kind, however briefly it runs.
    for (int first = 0; first < 40; first++) {
      send.run();
    }
    ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    thread.scheduleWithFixedDelay(send, 0, SEND_PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    return () -> {
      thread.shutdown();
      Servers.check(thread.awaitTermination(TIMEOUT_MILLIS, TimeUnit.MILLISECONDS));
      stopEventThread(producer);
      producer.shutdown();
    };
  }

  private static void send(DefaultMQProducer producer, String topic, int number) {
    String kind =
        switch (topic) {
          case "orders" -> "order" + number % ORDER_KEYS;
          case "mails" -> "mail";
          default -> number % 40 < KINDS.size() ? KINDS.get(number % 40) : "plain";
        };
    String name = kind + "-" + number;
    var message = new Message(topic, kind, name, number, body(name).getBytes(UTF_8), true);
    long delay = kind.startsWith("far") ? HOUR_MILLIS : kind.matches("soon|timed") ? 3_000 : 0;
    long earliest = System.currentTimeMillis() + delay;
    if (kind.endsWith("timed") && !Servers.VERSION_4) {
      message.getProperties().put("TIMER_DELIVER_MS", "" + earliest);
      // RocketMQ rounds a timer down by up to a second.
      earliest -= 1_000;
    } else if (delay > 0) {
      message.setDelayTimeLevel(delay == HOUR_MILLIS ? 2 : 1);
    }
    try {
      SendResult result =
          topic.equals("orders")
              ? producer.send(message, new SelectMessageQueueByHash(), kind)
              : producer.send(message);
      Servers.check(result.getSendStatus() == SendStatus.SEND_OK);
      System.out.println(
          "sent " + name + " " + earliest + " " + (System.currentTimeMillis() + delay));
    } catch (Exception e) {
      System.out.println("fault " + name + " was not sent: " + e);
    }
  }

  /** The client compresses a large one. */
  private static String body(String name) {
    return name.repeat(name.startsWith("large") ? 1_000 : 1);
  }

  private static DefaultMQPushConsumer consumer(
      String group, String topic, RPCHook user, String address) throws Exception {
    var consumer = new DefaultMQPushConsumer(group, user, new AllocateMessageQueueAveragely());
    configure(consumer, address);
    // On KeelMQ it keeps the default, so it would skip messages without its imported offsets.
    if (address.equals(nameServer)) {
      consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    }
    consumer.setAwaitTerminationMillisWhenShutdown(TIMEOUT_MILLIS);
    consumer.setPersistConsumerOffsetInterval(500);
    consumer.setMaxReconsumeTimes(1);
    consumer.subscribe(topic, "*");
    return consumer;
  }

  private static AutoCloseable consume(String group, String topic, String address)
      throws Exception {
    DefaultMQPushConsumer consumer = consumer(group, topic, USER, address);
    if (topic.equals("orders")) {
      consumer.registerMessageListener(
          (MessageListenerOrderly)
              (messages, context) -> {
                report("done", messages.get(0));
                return ConsumeOrderlyStatus.SUCCESS;
              });
    } else {
      consumer.registerMessageListener((MessageListenerConcurrently) Shop::handle);
    }
    consumer.start();
    return () -> {
      stopEventThread(consumer);
      consumer.shutdown();
    };
  }

  private static ConsumeConcurrentlyStatus handle(
      List<MessageExt> messages, ConsumeConcurrentlyContext context) {
    MessageExt message = messages.get(0);
    String kind = message.getTags();
    boolean fails =
        kind.equals("poison")
            || (kind.matches("flaky|postponed") && message.getReconsumeTimes() == 0);
    if (kind.equals("postponed")) {
      context.setDelayLevelWhenNextConsume(2);
    }
    report(fails ? "failed" : "done", message);
    return fails
        ? ConsumeConcurrentlyStatus.RECONSUME_LATER
        : ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
  }

  private static void report(String outcome, MessageExt message) {
    String name = message.getKeys();
    if (!name.equals(message.getTags() + "-" + message.getFlag())
        || !body(name).equals(new String(message.getBody(), UTF_8))) {
      System.out.println("fault " + name + " has another tag, flag or body");
    }
    System.out.println(outcome + " " + name + " " + System.currentTimeMillis());
  }

  /** The shutdown of a client of version 5 would wait up to three seconds for this thread. */
  private static void stopEventThread(ClientConfig client) throws Exception {
    if (!Servers.VERSION_4) {
      Object transport =
          MQClientManager.getInstance()
              .getOrCreateMQClientInstance(client)
              .getMQClientAPIImpl()
              .getRemotingClient();
      ((ServiceThread) Servers.field(transport.getClass(), "nettyEventExecutor").get(transport))
          .shutdown(true);
    }
  }

  private static void configure(ClientConfig client, String address) {
    client.setNamesrvAddr(address);
    client.setInstanceName("shop-" + instances++);
    client.setMqClientApiTimeout(TIMEOUT_MILLIS);
    // A consumer finds its retry topic only with the next route.
    client.setPollNameServerInterval(1_000);
  }
}
