import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.rocketmq.acl.common.AclClientRPCHook;
import org.apache.rocketmq.acl.common.SessionCredentials;
import org.apache.rocketmq.client.ClientConfig;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.impl.MQClientManager;
import org.apache.rocketmq.client.impl.factory.MQClientInstance;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.MessageQueueSelector;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.RPCHook;

/**
 * The clients of one scenario of README.md.
 *
 * @param name of its topic and its groups
 * @param clients those that it has configured
 */
record Scenario(String nameServers, String title, String name, Collection<ClientConfig> clients) {

  /** The steps of a scenario. They throw if it fails. */
  interface Steps {
    void run(Scenario scenario) throws Exception;
  }

  static final Duration WITHIN = Duration.ofSeconds(150);

  /** For each call, on a machine that runs other tests too. */
  static final int TIMEOUT_MILLIS = 30_000;

  /** With the waits of the brokers, these attempts fill the timeout. */
  private static final int RETRIES = 12;

  /**
   * Each scenario starts clients and moves a topic. All at once, they leave a thread of a new
   * broker so little of two cores that its calls to the other brokers run out of time.
   */
  private static final int AT_ONCE = 3;

  private static final int NOT_AVAILABLE = 14;
  private static final long POLL_MILLIS = 100;

  Scenario(String nameServers, String title, String name) {
    this(nameServers, title, name, new ConcurrentLinkedQueue<>());
  }

  /** Runs scenarios side by side, prints a line for each, and ends the process. */
  static void runAll(String[] args, Map<String, Steps> all) throws InterruptedException {
    System.setProperty(
        "com.rocketmq.remoting.client.connect.timeout", Integer.toString(TIMEOUT_MILLIS));
    Runner.start();
    ExecutorService threads = Executors.newFixedThreadPool(AT_ONCE);
    for (String title : List.of(args).subList(2, args.length)) {
      if (all.containsKey(title)) {
        var scenario = new Scenario(args[0], title, args[1] + "-" + title);
        threads.execute(() -> scenario.run(all.get(title)));
      }
    }
    threads.shutdown();
    // The test limits the time of this process.
    threads.awaitTermination(Long.MAX_VALUE, TimeUnit.SECONDS);
    Runner.OUT.flush();
    // Clients leave non-daemon threads behind.
    Runtime.getRuntime().halt(0);
  }

  private void run(Steps steps) {
    long began = System.nanoTime();
    try {
      steps.run(this);
      Runner.OUT.println("PASS " + title + " " + (System.nanoTime() - began) / 1_000_000);
    } catch (Exception | AssertionError e) {
      e.printStackTrace(Runner.ERR);
      Runner.OUT.println("FAIL " + title + " " + e.toString().replaceAll("\\s+", " "));
    }
    stopClients();
  }

  /** An idle client takes CPU time from later scenarios: it polls routes, and its own buffers. */
  private void stopClients() {
    // In 4.5.2 the consumers share an instance of this name. It ends with its last consumer, even
    // if another one is just starting.
    String shared = Long.toString(ProcessHandle.current().pid());
    for (ClientConfig client : clients) {
      if (!client.getInstanceName().equals(shared)) {
        try {
          // No interface of all clients has this method.
          client.getClass().getMethod("shutdown").invoke(client);
        } catch (ReflectiveOperationException e) {
          e.printStackTrace(Runner.ERR);
        }
      }
    }
  }

  /** Prints an observation. It must be the same in each run, so it has no times or ids. */
  void saw(String subject, Object value) {
    Runner.OUT.println("SAW " + title + " " + subject + ": " + value);
  }

  void sawProperties(Message message) {
    saw("properties", String.join(" ", new TreeSet<>(message.getProperties().keySet())));
  }

  /** Prints how a call ends. The texts of errors are for people, and are not compared. */
  void sawOutcome(String subject, Callable<?> call) throws Exception {
    sawAnswer(
        subject,
        () -> {
          call.call();
          return "succeeds";
        });
  }

  /** The same with the call's result. */
  void sawAnswer(String subject, Callable<?> call) throws Exception {
    try {
      saw(subject, call.call());
    } catch (MQBrokerException e) {
      saw(subject, "MQBrokerException " + e.getResponseCode());
    } catch (MQClientException e) {
      saw(subject, "MQClientException " + e.getResponseCode());
    }
  }

  void ask(String request) throws Exception {
    Runner.ask(title, request).get();
  }

  /** Signs requests if the environment has credentials. The clients take null for "no hook". */
  static RPCHook signature() {
    String user = System.getenv("ACCESS_KEY");
    return user == null
        ? null
        : new AclClientRPCHook(new SessionCredentials(user, System.getenv("SECRET")));
  }

  <T extends ClientConfig> T configured(T client) throws ReflectiveOperationException {
    clients.add(client);
    client.setNamesrvAddr(nameServers);
    client.setPollNameServerInterval(2_000);
    return withTimeout(client, TIMEOUT_MILLIS);
  }

  /** Sets the timeout of the calls that are not sends. */
  static <T extends ClientConfig> T withTimeout(T client, int millis)
      throws ReflectiveOperationException {
    for (var method : ClientConfig.class.getMethods()) {
      // 4.5.2 lacks it.
      if (method.getName().equals("setMqClientApiTimeout")) {
        method.invoke(client, millis);
      }
    }
    return client;
  }

  /**
   * Sets the timeout of a started client's lookups of queues and offsets. No setting changes their
   * default of 6 s, which includes a new connection and its TLS handshake.
   */
  static void bePatientInLookups(ClientConfig client) throws ReflectiveOperationException {
    for (var method : MQClientManager.class.getMethods()) {
      // Its name differs between versions.
      if (method.getReturnType() == MQClientInstance.class && method.getParameterCount() == 1) {
        var instance = (MQClientInstance) method.invoke(MQClientManager.getInstance(), client);
        instance.getMQAdminImpl().setTimeoutMillis(TIMEOUT_MILLIS);
        return;
      }
    }
    throw new NoSuchMethodException("MQClientManager cannot find the instance of a client");
  }

  DefaultMQProducer producer() throws Exception {
    return started(new DefaultMQProducer(name, signature()));
  }

  /** Returns when the producer can see the topic. */
  <T extends DefaultMQProducer> T started(T producer) throws Exception {
    bePatient(configured(producer));
    if (producer.getInstanceName().equals("DEFAULT")) {
      // Later clients do this themselves. In 4.5.2 all producers would share one instance, and a
      // send fails if it waits 3 s for that instance's route lock.
      producer.setInstanceName(ProcessHandle.current().pid() + "#" + System.nanoTime());
    }
    producer.start();
    bePatientInLookups(producer);
    await("a route for " + name, () -> hasRoute(producer));
    return producer;
  }

  static void bePatient(DefaultMQProducer producer) {
    producer.setSendMsgTimeout(TIMEOUT_MILLIS);
    producer.setRetryTimesWhenSendFailed(RETRIES);
  }

  private boolean hasRoute(DefaultMQProducer producer) {
    try {
      return !producer.fetchPublishMessageQueues(name).isEmpty();
    } catch (MQClientException e) {
      e.printStackTrace(Runner.ERR);
      return false;
    }
  }

  /** Not started, and without a subscription. */
  DefaultMQPushConsumer consumer(String group) throws ReflectiveOperationException {
    return consumer(group, signature());
  }

  DefaultMQPushConsumer consumer(String group, RPCHook hook) throws ReflectiveOperationException {
    var consumer = new DefaultMQPushConsumer(group, hook, new AllocateMessageQueueAveragely());
    consumer.setConsumeThreadMin(2);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    return configured(consumer);
  }

  /** Starts a consumer of the scenario's topic in the scenario's group. */
  BlockingQueue<MessageExt> listen(String tags) throws Exception {
    DefaultMQPushConsumer consumer = consumer(name);
    consumer.subscribe(name, tags);
    return listen(consumer);
  }

  static BlockingQueue<MessageExt> listen(DefaultMQPushConsumer consumer) throws MQClientException {
    var got = new LinkedBlockingQueue<MessageExt>();
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, context) -> {
              got.addAll(messages);
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
    return got;
  }

  Message message(String body) {
    return new Message(name, body.getBytes(StandardCharsets.UTF_8));
  }

  static String body(Message message) {
    return new String(message.getBody(), StandardCharsets.UTF_8);
  }

  /** A negative key counts from the end of the producer's list of queues. */
  static MessageQueueSelector byKey(int key) {
    return (queues, same, none) -> queues.get(Math.floorMod(key, queues.size()));
  }

  static SendResult sendByKey(DefaultMQProducer producer, Message message, int key)
      throws Exception {
    return ordered(() -> producer.send(message, byKey(key), null));
  }

  /** The client does not repeat an ordered send during an election, so the application does. */
  static SendResult ordered(Callable<SendResult> send) throws Exception {
    for (int retries = 0; ; retries++) {
      try {
        return send.call();
      } catch (MQBrokerException e) {
        if (e.getResponseCode() != NOT_AVAILABLE || retries == RETRIES) {
          throw e;
        }
      }
    }
  }

  static <T> T take(BlockingQueue<T> queue) throws InterruptedException {
    return Objects.requireNonNull(
        queue.poll(WITHIN.toSeconds(), TimeUnit.SECONDS), "nothing arrived within " + WITHIN);
  }

  /** Takes messages until it has seen these bodies. Returns them, and any others that came. */
  static Set<String> bodiesUntil(Collection<String> bodies, BlockingQueue<MessageExt> got)
      throws InterruptedException {
    var seen = new TreeSet<String>();
    while (!seen.containsAll(bodies)) {
      MessageExt next = got.poll(WITHIN.toSeconds(), TimeUnit.SECONDS);
      check(next != null, "expected " + bodies + ", found " + seen);
      seen.add(body(next));
    }
    return seen;
  }

  static void expectBodies(Collection<String> bodies, BlockingQueue<MessageExt> got)
      throws InterruptedException {
    expect(new TreeSet<>(bodies), bodiesUntil(bodies, got));
  }

  /** Waits for the message of a receipt, or for a later one of its batch. */
  static MessageExt at(SendResult sent, int position, Collection<MessageExt> got) throws Exception {
    Predicate<MessageExt> isIt =
        message ->
            message.getQueueId() == sent.getMessageQueue().getQueueId()
                && message.getQueueOffset() == sent.getQueueOffset() + position;
    await(sent, () -> got.stream().anyMatch(isIt));
    return got.stream().filter(isIt).findFirst().orElseThrow();
  }

  static void await(Object what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + WITHIN.toNanos();
    while (!condition.call()) {
      check(System.nanoTime() - deadline < 0, "expected " + what + " within " + WITHIN);
      TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
    }
  }

  static void expect(Object expected, Object found) {
    check(Objects.equals(expected, found), "expected " + expected + ", found " + found);
  }

  static void check(boolean holds, String otherwise) {
    if (!holds) {
      throw new AssertionError(otherwise);
    }
  }
}
