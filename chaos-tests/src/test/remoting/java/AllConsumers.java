import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * Runs {@link Faults} with four kinds of consumer, which restart at random moments, also during a
 * fault. Each has a thread, a client instance and connections of its own. Needs client 4.9 or
 * later.
 */
final class AllConsumers {

  private static final String[] TOPICS = {"normal", "fifo", "delay", "transaction"};
  private static final long MIN_LIFE_MILLIS = 20_000;
  private static final long MAX_LIFE_MILLIS = 70_000;
  private static final long AWAY_MILLIS = 3_000;
  private static final long POLL_MILLIS = 500;
  private static final boolean RESTARTS = System.getenv("CONSUMERS").equals("restarting");

  private final Faults program;

  /** The assigning consumer lists its queues once, and keeps its offsets itself, as Flink does. */
  private final Map<MessageQueue, Long> positions = new HashMap<>();

  private boolean hasBroadcast;

  /** A consumer from its start to its shutdown. */
  interface Life {
    void run() throws Exception;
  }

  AllConsumers(Faults program) {
    this.program = program;
  }

  public static void main(String[] args) {
    Faults.run(args, program -> new AllConsumers(program).start());
  }

  void start() throws Exception {
    listQueues();
    System.out.println("reader\tbroadcast\nreader\tassigning");
    repeat("push", () -> live(program.concurrentConsumer()));
    repeat("orderly", () -> live(program.orderlyConsumer()));
    repeat("broadcast", () -> live(broadcastConsumer()));
    repeat("assigning", this::assign);
  }

  private void listQueues() throws Exception {
    DefaultLitePullConsumer consumer = assigningConsumer();
    consumer.start();
    Scenario.bePatientInLookups(consumer);
    for (String topic : TOPICS) {
      consumer.fetchMessageQueues(program.name(topic)).forEach(queue -> positions.put(queue, 0L));
    }
    consumer.shutdown();
  }

  static void repeat(String name, Life life) {
    new Thread(
            () -> {
              try {
                while (true) {
                  try {
                    life.run();
                    System.out.println("restart\t" + name);
                  } catch (MQClientException e) {
                    // A start can fail during a fault. An application would try again.
                    e.printStackTrace();
                  }
                  TimeUnit.MILLISECONDS.sleep(AWAY_MILLIS);
                }
              } catch (Exception e) {
                e.printStackTrace();
                Runtime.getRuntime().halt(2);
              }
            })
        .start();
  }

  void live(DefaultMQPushConsumer consumer) throws Exception {
    // The name also selects the file with a broadcast consumer's offsets.
    consumer.setInstanceName(consumer.getConsumerGroup());
    consumer.setAwaitTerminationMillisWhenShutdown(AWAY_MILLIS);
    try {
      consumer.start();
      long endMillis = endOfLife();
      while (lives(endMillis)) {
        TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
      }
    } finally {
      consumer.shutdown();
    }
  }

  private DefaultMQPushConsumer broadcastConsumer() throws Exception {
    DefaultMQPushConsumer consumer = reader("broadcast");
    // The package of this enum depends on the client's version.
    consumer.setMessageModel(
        Enum.valueOf(consumer.getMessageModel().getDeclaringClass(), "BROADCASTING"));
    if (!hasBroadcast) {
      // The producers may be first. Later lives have the default, which skips an unknown queue.
      consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
      hasBroadcast = true;
    }
    return consumer;
  }

  /** A consumer of all topics, which must get every message. */
  DefaultMQPushConsumer reader(String name) throws Exception {
    DefaultMQPushConsumer consumer = program.consumer(name, TOPICS);
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, context) -> {
              messages.forEach(message -> read(name, message));
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    return consumer;
  }

  private DefaultLitePullConsumer assigningConsumer() throws Exception {
    var consumer = program.configured(new DefaultLitePullConsumer(program.name("assigning")));
    consumer.setInstanceName(consumer.getConsumerGroup());
    consumer.setAutoCommit(false);
    return consumer;
  }

  private void assign() throws Exception {
    DefaultLitePullConsumer consumer = assigningConsumer();
    try {

      startAtPositions(consumer);
      long endMillis = endOfLife();
      while (lives(endMillis)) {
        for (MessageExt message : consumer.poll(POLL_MILLIS)) {
          read("assigning", message);
          positions.put(
              new MessageQueue(message.getTopic(), message.getBrokerName(), message.getQueueId()),
              message.getQueueOffset() + 1);
        }
      }
    } finally {
      consumer.shutdown();
    }
  }

  /** The queues are paused meanwhile, because in the client a running pull can undo a seek. */
  private void startAtPositions(DefaultLitePullConsumer consumer) throws MQClientException {
    List<MessageQueue> queues = List.copyOf(positions.keySet());
    // Each open pull occupies a thread.
    consumer.setPullThreadNums(queues.size());
    consumer.assign(queues);
    consumer.pause(queues);
    consumer.start();
    for (MessageQueue queue : queues) {
      consumer.seek(queue, positions.get(queue));
    }
    consumer.resume(queues);
  }

  private static long endOfLife() {
    return System.currentTimeMillis()
        + ThreadLocalRandom.current().nextLong(MIN_LIFE_MILLIS, MAX_LIFE_MILLIS);
  }

  private boolean lives(long endMillis) {
    return !RESTARTS || System.currentTimeMillis() < endMillis || program.isStopping();
  }

  private static void read(String reader, MessageExt message) {
    System.out.println(
        "read\t" + reader + "\t" + Scenario.body(message) + "\t" + System.currentTimeMillis());
  }
}
