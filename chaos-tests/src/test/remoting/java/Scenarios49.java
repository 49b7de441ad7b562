import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.rocketmq.client.consumer.DefaultLitePullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.utils.MessageUtil;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.exception.RemotingException;

/** The scenarios of README.md that client 4.9 can run. */
final class Scenarios49 {

  private static final long POLL_MILLIS = 100;

  private Scenarios49() {}

  public static void main(String[] args) throws InterruptedException {
    Scenario.runAll(args, all());
  }

  static Map<String, Scenario.Steps> all() {
    Map<String, Scenario.Steps> all = Scenarios45.all();
    all.putAll(Expecting.ALL);
    all.put("lite-pull", Scenarios49::litePull);
    all.put("request", Scenarios49::request);
    all.put("canary", Consuming::canary);
    all.put("assign", Scenarios49::assign);
    all.put("seek", Scenarios49::forgottenSeek);
    all.put("late-lite", Scenarios49::lateLitePull);
    all.put("switch", Scenarios49::onOffOn);
    all.put("mqadmin", Inspecting::run);
    all.put("connector", Connector::run);
    all.put("limits", AtLimits::run);
    all.put("lead", scenario -> new Leading(scenario).run());
    return all;
  }

  private static void litePull(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    DefaultLitePullConsumer first = lite(scenario);
    first.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    first.subscribe(scenario.name(), "*");
    first.start();
    scenario.saw("running", poll(first, traffic.aroundAMove("a", "b", "c")));
    // This consumer commits while it polls.
    var committed = Runner.ask(scenario.title(), "committed");
    Scenario.await("the commits", () -> first.poll(POLL_MILLIS).isEmpty() && committed.isDone());
    first.shutdown();

    List<Traffic.Stored> sent = traffic.aroundAMove("d", "e", "f");
    DefaultLitePullConsumer second = lite(scenario);
    second.subscribe(scenario.name(), "*");
    second.start();
    scenario.saw("restarted", poll(second, sent));
  }

  /** The application lists the queues once, and keeps its offsets itself, as Flink does. */
  private static void assign(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    DefaultLitePullConsumer first = lite(scenario);
    first.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    first.setAutoCommit(false);
    first.start();
    Scenario.bePatientInLookups(first);
    Collection<MessageQueue> queues = first.fetchMessageQueues(scenario.name());
    first.assign(queues);
    List<Traffic.Stored> sent = traffic.aroundAMove("a", "b", "c");
    scenario.saw("running", poll(first, sent));
    var checkpoint = new TreeMap<Integer, Long>();
    sent.forEach(message -> checkpoint.put(message.queue(), message.offset() + 1));
    scenario.saw("checkpoint", checkpoint);
    first.shutdown();

    sent = traffic.aroundAMove("d", "e", "f");
    scenario.saw("restarted", poll(startedAt(checkpoint, queues, lite(scenario)), sent));
  }

  /** A group has only ever used seek. The client forgets a seek if the pull after it fails. */
  private static void forgottenSeek(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    List<MessageQueue> queues = List.of(traffic.queue(0));
    traffic.round("old");
    scenario.ask("age");
    Traffic.Stored read = traffic.send("read", 0);
    DefaultLitePullConsumer first = startedAt(Map.of(0, read.offset()), queues, lite(scenario));
    scenario.saw("running", poll(first, List.of(read)));
    first.shutdown();

    Traffic.Stored next = traffic.send("next", 0);
    var hasFailed = new AtomicBoolean();
    var failingOnce =
        new Watching((code, fields) -> {
          if (fields.containsKey("queueOffset") && !hasFailed.getAndSet(true)) {
            throw new IllegalStateException("the scenario drops this pull");
          }
        });
    DefaultLitePullConsumer second =
        startedAt(Map.of(0, next.offset()), queues, lite(scenario, failingOnce));
    var bodies = new TreeSet<String>();
    Scenario.await(
        "a probe",
        () -> {
          traffic.send("probe", 0);
          second.poll(POLL_MILLIS).forEach(message -> bodies.add(Scenario.body(message)));
          return bodies.contains("probe");
        });
    scenario.saw("a pull has failed", hasFailed.get());
    scenario.saw("the message of the seek", bodies.contains("next") ? "arrives" : "is skipped");
  }

  /** Messages arrive between the start of a broadcast consumer and its requests for the ends. */
  private static void lateLitePull(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    var stored = new CompletableFuture<Void>();
    DefaultLitePullConsumer consumer = lite(scenario, Consuming.lateAndUnannounced(stored));
    consumer.setInstanceName(scenario.name());
    consumer.setMessageModel(
        Enum.valueOf(consumer.getMessageModel().getDeclaringClass(), "BROADCASTING"));
    consumer.start();
    Scenario.bePatientInLookups(consumer);
    consumer.assign(consumer.fetchMessageQueues(scenario.name()));
    List<Traffic.Stored> sent = traffic.round("a");
    stored.complete(null);
    poll(consumer, sent);
  }

  private static DefaultLitePullConsumer startedAt(
      Map<Integer, Long> offsets, Collection<MessageQueue> queues, DefaultLitePullConsumer consumer)
      throws MQClientException, ReflectiveOperationException {
    consumer.setAutoCommit(false);
    consumer.assign(queues);
    // A seek races with the pulls that are under way.
    consumer.pause(queues);
    consumer.start();
    Scenario.bePatientInLookups(consumer);
    for (MessageQueue queue : queues) {
      consumer.seek(queue, offsets.get(queue.getQueueId()));
    }
    consumer.resume(queues);
    return consumer;
  }

  private static DefaultLitePullConsumer lite(Scenario scenario) throws Exception {
    return lite(scenario, Scenario.signature());
  }

  private static DefaultLitePullConsumer lite(Scenario scenario, RPCHook hook) throws Exception {
    return scenario.configured(new DefaultLitePullConsumer(scenario.name(), hook));
  }

  private static Map<Integer, Set<String>> poll(
      DefaultLitePullConsumer consumer, List<Traffic.Stored> sent) throws Exception {
    return Traffic.inOrder(sent, () -> consumer.poll(POLL_MILLIS));
  }

  /** The application sends the object ON again, to a broker that has restarted meanwhile. */
  private static void onOffOn(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    Message on = scenario.message("ON");
    var receipts = new TreeSet<>(Comparator.comparingLong(SendResult::getQueueOffset));
    receipts.add(Scenario.sendByKey(producer, on, 0));
    receipts.add(Scenario.sendByKey(producer, scenario.message("OFF"), 0));
    scenario.ask("restart");
    Scenario.await(
        "a send after the restart",
        () -> {
          try {
            receipts.add(Scenario.sendByKey(producer, on, 0));
            return true;
          } catch (RemotingException | MQClientException e) {
            e.printStackTrace(Runner.ERR);
            return false;
          }
        });

    Collection<MessageExt> got = scenario.listen("*");
    var bodies = new ArrayList<String>();
    for (SendResult receipt : receipts) {
      bodies.add(Scenario.body(Scenario.at(receipt, 0, got)));
    }
    scenario.saw("queue", bodies);
  }

  private static void request(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    // Another client id, so the reply may arrive at another broker than the requester's.
    var replies = new DefaultMQProducer(scenario.name() + "-replies", Scenario.signature());
    replies.setInstanceName(scenario.name() + "-replies");
    scenario.started(replies);
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name());
    consumer.subscribe(scenario.name(), "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, context) -> {
              try {
                byte[] body = "pong".getBytes(StandardCharsets.UTF_8);
                replies.send(MessageUtil.createReplyMessage(messages.get(0), body));
                return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
              } catch (Exception e) {
                e.printStackTrace(Runner.ERR);
                return ConsumeConcurrentlyStatus.RECONSUME_LATER;
              }
            });
    consumer.start();
    scenario.ask("move");

    Message reply = producer.request(scenario.message("ping"), Scenario.WITHIN.toMillis());
    scenario.saw("reply", Scenario.body(reply));
  }
}
