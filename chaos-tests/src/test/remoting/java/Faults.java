import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Scanner;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyContext;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.MessageQueueSelector;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;
import org.apache.rocketmq.remoting.protocol.RemotingSerializable;

/** The program of README.md that sends and consumes while brokers die, with default settings. */
final class Faults implements TransactionListener {

  /** Twice the number of queues, so that the selector uses both broker names. */
  private static final int MESSAGE_GROUPS = 8;

  private static final int RETRY_EVERY = 25;
  private static final int ONE_SECOND_LEVEL = 1;
  private static final int DEFAULT_TIMEOUT_MILLIS = 3_000;
  private static final int SLOWDOWN = Integer.parseInt(System.getenv("SLOWDOWN"));
  private static final int TIMEOUT_MILLIS =
      Integer.parseInt(System.getenv("REQUEST_SECONDS")) * 1_000;

  /** The two ends of the list have different broker names. */
  private static final MessageQueueSelector BY_GROUP =
      (queues, message, group) ->
          queues.get(Math.floorMod((Integer) group - MESSAGE_GROUPS / 2, queues.size()));

  private final String nameServers;
  private final String prefix;
  private final DefaultMQProducer producer;

  // These sends must survive a kill, so each thread has its own connections. The client ignores the
  // reset of a connection that another thread has just replaced, and its open calls time out.
  private final DefaultMQProducer normalSends;
  private final DefaultMQProducer delayedSends;
  private final TransactionMQProducer transactions;

  /** When each commit was sent whose outcome is not known yet. */
  private final Map<String, Long> commits = new ConcurrentHashMap<>();

  private volatile boolean stopping;

  private interface Lane {
    void send(int number) throws InterruptedException;
  }

  /** Starts the consumers, before the first send. */
  interface Consumers {
    void start(Faults program) throws Exception;
  }

  private Faults(String nameServers, String prefix) {
    this.nameServers = nameServers;
    this.prefix = prefix;
    this.producer = new DefaultMQProducer(prefix, Scenario.signature());
    this.normalSends = new DefaultMQProducer(prefix + "-normal", Scenario.signature());
    this.delayedSends = new DefaultMQProducer(prefix + "-delay", Scenario.signature());
    this.transactions = new TransactionMQProducer(prefix + "-transaction", Scenario.signature());
  }

  public static void main(String[] args) {
    run(
        args,
        program -> {
          program.concurrentConsumer().start();
          program.orderlyConsumer().start();
        });
  }

  static void run(String[] args, Consumers consumers) {
    int exitCode = 0;
    try {
      new Faults(args[0], args[1]).run(consumers);
    } catch (Exception e) {
      e.printStackTrace();
      exitCode = 2;
    }
    // Clients leave non-daemon threads behind.
    Runtime.getRuntime().halt(exitCode);
  }

  /**
   * The client would load its JSON library during its first request. On a busy machine that takes
   * longer than the request may, and the start of a consumer fails whatever the server does.
   */
  private static void loadJsonCodec() {
    RemotingCommand request = RemotingCommand.createRequestCommand(0, null);
    RemotingSerializable.decode(RemotingSerializable.encode(request), RemotingCommand.class);
  }

  private void run(Consumers consumers) throws Exception {
    loadJsonCodec();
    transactions.setTransactionListener(this);
    var bursts = new DefaultMQProducer(name("pipelined"), Scenario.signature());
    var pipelined = new PipelinedSends(bursts, name("pipelined"));
    for (DefaultMQProducer each :
        List.of(producer, normalSends, delayedSends, transactions, bursts)) {
      each.setSendMsgTimeout(TIMEOUT_MILLIS);
      configured(each).start();
    }
    consumers.start(this);
    List<Thread> lanes =
        List.of(
            every(50, this::normal),
            every(50, this::shared),
            every(50, this::ordered),
            every(200, this::async),
            every(100, pipelined::burst),
            every(200, this::delayed),
            every(200, this::transaction));
    System.out.println("open");
    var orders = new Scanner(System.in, StandardCharsets.UTF_8);
    if (orders.hasNextLine()) {
      orders.nextLine();
      stopping = true;
      for (Thread lane : lanes) {
        lane.join();
      }
      System.out.println("stopped");
    }
    while (orders.hasNextLine()) {
      orders.nextLine();
    }
  }

  boolean isStopping() {
    return stopping;
  }

  DefaultMQPushConsumer concurrentConsumer() throws Exception {
    DefaultMQPushConsumer push = consumer("push", "normal", "delay", "transaction");
    push.registerMessageListener((MessageListenerConcurrently) this::consume);
    return push;
  }

  DefaultMQPushConsumer orderlyConsumer() throws Exception {
    DefaultMQPushConsumer orderly = consumer("fifo", "fifo");
    orderly.registerMessageListener(
        (MessageListenerOrderly)
            (messages, context) -> {
              messages.forEach(message -> got("orderly", message));
              return ConsumeOrderlyStatus.SUCCESS;
            });
    return orderly;
  }

  DefaultMQPushConsumer consumer(String group, String... topics) throws Exception {
    var consumer =
        new DefaultMQPushConsumer(
            name(group), Scenario.signature(), new AllocateMessageQueueAveragely());
    for (String topic : topics) {
      consumer.subscribe(name(topic), "*");
    }
    return configured(consumer);
  }

  <T extends ClientConfig> T configured(T client) throws ReflectiveOperationException {
    client.setNamesrvAddr(nameServers);
    return Scenario.withTimeout(client, TIMEOUT_MILLIS);
  }

  /** The whole name of a topic or a group. */
  String name(String ending) {
    return prefix + "-" + ending;
  }

  /** A message that must be retried is not reported before, so a lost retry is a lost message. */
  private ConsumeConcurrentlyStatus consume(
      List<MessageExt> one, ConsumeConcurrentlyContext context) {
    MessageExt message = one.get(0);
    if (Scenario.body(message).startsWith("retry-") && message.getReconsumeTimes() == 0) {
      context.setDelayLevelWhenNextConsume(ONE_SECOND_LEVEL);
      return ConsumeConcurrentlyStatus.RECONSUME_LATER;
    }
    commitEnded(message, "ok");
    got("push", message);
    return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
  }

  private Thread every(long millis, Lane lane) {
    var thread =
        new Thread(() -> {
          try {
            for (int number = 0; !stopping; number++) {
              lane.send(number);
              TimeUnit.MILLISECONDS.sleep(millis * SLOWDOWN);
            }
          } catch (InterruptedException e) {
            throw new IllegalStateException(e);
          }
        });
    thread.start();
    return thread;
  }

  private void normal(int number) {
    Message message =
        message("normal", (number % RETRY_EVERY == 1 ? "retry-" : "normal-") + number);
    send("send-normal", message, () -> normalSends.send(message));
  }

  /** As {@link #normal}, with the producer that the ordered and asynchronous sends use too. */
  private void shared(int number) {
    Message message = message("normal", "shared-" + number);
    send("send-shared", message, () -> producer.send(message));
  }

  /** The client makes one attempt. The application repeats it, because a gap would break order. */
  private void ordered(int number) throws InterruptedException {
    int group = number % MESSAGE_GROUPS;
    Message message = message("fifo", "fifo-" + group + "-" + number / MESSAGE_GROUPS);
    while (!send("send-fifo", message, () -> producer.send(message, BY_GROUP, group))) {
      TimeUnit.MILLISECONDS.sleep(100L * SLOWDOWN);
    }
  }

  private void async(int number) {
    Message message = message("normal", "async-" + number);
    var result = new CompletableFuture<SendResult>();
    var callback =
        new SendCallback() {
          @Override
          public void onSuccess(SendResult sent) {
            result.complete(sent);
          }

          @Override
          public void onException(Throwable failure) {
            result.completeExceptionally(failure);
          }
        };
    send(
        "send-async",
        message,
        () -> {
          producer.send(message, callback);
          return result.get();
        });
  }

  private void delayed(int number) {
    Message message = message("delay", "delay-" + number);
    message.setDelayTimeLevel(ONE_SECOND_LEVEL);
    send("send-delay", message, () -> delayedSends.send(message));
  }

  private void transaction(int number) {
    Message message = message("transaction", "transaction-" + number);
    if (TIMEOUT_MILLIS > DEFAULT_TIMEOUT_MILLIS) {
      // A retry is recognized only in the first half of the time until the check.
      message.putUserProperty(
          "CHECK_IMMUNITY_TIME_IN_SECONDS", Integer.toString(2 * TIMEOUT_MILLIS / 1_000));
    }
    send("send-transaction", message, () -> transactions.sendMessageInTransaction(message, null));
  }

  @Override
  public LocalTransactionState executeLocalTransaction(Message half, Object argument) {
    commits.put(Scenario.body(half), System.currentTimeMillis());
    return LocalTransactionState.COMMIT_MESSAGE;
  }

  @Override
  public LocalTransactionState checkLocalTransaction(MessageExt half) {
    commitEnded(half, "the commit was lost, and the broker has sent a check");
    return LocalTransactionState.COMMIT_MESSAGE;
  }

  /** A commit has no response. The delivery or a check shows its outcome, maybe much later. */
  private void commitEnded(MessageExt message, String outcome) {
    Long began = commits.remove(Scenario.body(message));
    if (began != null) {
      long took = Math.min(TIMEOUT_MILLIS, System.currentTimeMillis() - began);
      called("commit", message, began, took, outcome);
    }
  }

  private Message message(String topic, String key) {
    return new Message(name(topic), key.getBytes(StandardCharsets.UTF_8));
  }

  /** Prints the outcome, and returns whether the send succeeded. */
  private static boolean send(String kind, Message message, Callable<SendResult> call) {
    long began = System.currentTimeMillis();
    String outcome;
    try {
      SendStatus status = call.call().getSendStatus();
      outcome = status == SendStatus.SEND_OK ? "ok" : status.name();
    } catch (ExecutionException e) {
      outcome = describe(e.getCause());
    } catch (Exception e) {
      outcome = describe(e);
    }
    called(kind, message, began, System.currentTimeMillis() - began, outcome);
    return outcome.equals("ok");
  }

  private static String describe(Throwable failure) {
    String text = failure.toString().replaceAll("\\s+", " ");
    return failure.getCause() == null ? text : text + ", because " + describe(failure.getCause());
  }

  private static void called(String kind, Message message, long began, long took, String outcome) {
    System.out.println(
        String.join("\t", "call", kind, Scenario.body(message), began + "\t" + took, outcome));
  }

  private static void got(String consumer, Message message) {
    System.out.println(
        "got\t" + consumer + "\t" + Scenario.body(message) + "\t" + System.currentTimeMillis());
  }
}
