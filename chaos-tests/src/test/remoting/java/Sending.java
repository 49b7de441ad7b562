import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.SendStatus;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.common.MQVersion;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/** The scenarios about producers that every version can run. */
final class Sending {

  static final Map<String, Scenario.Steps> ALL =
      Map.of(
          "sync",
          Sending::sync,
          "async",
          Sending::asyncAndOneway,
          "batch",
          Sending::batch,
          "twice",
          Sending::oneObjectTwice,
          "compressed",
          Sending::compressed,
          "delay",
          Sending::delay,
          "transaction",
          Sending::transaction,
          "receipt",
          Sending::toTheQueueOfAReceipt,
          "errors",
          Sending::errors,
          "mixed",
          Sending::withAnotherProtocol);

  /**
   * If two threads of client 4.5 open a connection at once, one can close it under the other's
   * send. That happens with RocketMQ too.
   */
  private static final boolean MUST_CONNECT_ALONE =
      MQVersion.CURRENT_VERSION <= MQVersion.Version.V4_5_2.ordinal();

  private Sending() {}

  private static void sync(Scenario scenario) throws Exception {
    Message message = scenario.message("zwei Anker ⚓");
    message.setTags("paid");
    message.setKeys(List.of("order-1", "customer-2"));
    message.setFlag(7);
    message.putUserProperty("région", "北");
    SendResult sent = scenario.producer().send(message);
    scenario.saw("status", sent.getSendStatus());
    scenario.ask("move");

    MessageExt got = Scenario.at(sent, 0, scenario.listen("*"));
    scenario.saw(
        "message",
        List.of(
            got.getTopic(),
            Scenario.body(got),
            got.getTags(),
            got.getKeys(),
            got.getFlag(),
            got.getUserProperty("région")));
    scenario.saw("same id", sent.getMsgId().equals(got.getMsgId()));
    scenario.sawProperties(got);
  }

  private static void asyncAndOneway(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    var bodies = new ArrayList<String>();
    var results = new ArrayList<CompletableFuture<SendResult>>();
    for (int i = 0; i < 20; i++) {
      var result = new CompletableFuture<SendResult>();
      Message message = scenario.message("async-" + i);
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
      if (i < 2) {
        // The end of the list has the second broker name, which few other sends reach.
        producer.send(message, Scenario.byKey(i == 0 ? 0 : -1), null, callback);
        if (MUST_CONNECT_ALONE) {
          result.get(Scenario.WITHIN.toSeconds(), TimeUnit.SECONDS);
        }
      } else {
        producer.send(message, callback);
      }
      results.add(result);
      bodies.add("async-" + i);
    }
    var statuses = new TreeSet<SendStatus>();
    for (CompletableFuture<SendResult> result : results) {
      statuses.add(result.get(Scenario.WITHIN.toSeconds(), TimeUnit.SECONDS).getSendStatus());
    }
    scenario.saw("statuses", statuses);
    scenario.ask("move");
    producer.sendOneway(scenario.message("oneway"));
    bodies.add("oneway");
    scenario.saw("messages", Scenario.bodiesUntil(bodies, scenario.listen("*")).size());
  }

  private static void batch(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    for (int queue = 0; queue < Traffic.QUEUES; queue++) {
      Scenario.sendByKey(producer, scenario.message("earlier"), queue);
    }
    scenario.ask("move");
    List<String> bodies = List.of("first", "second", "third");
    SendResult sent = producer.send(bodies.stream().map(scenario::message).toList());
    List<String> ids = List.of(sent.getMsgId().split(",", -1));

    BlockingQueue<MessageExt> got = scenario.listen("*");
    for (int i = 0; i < bodies.size(); i++) {
      MessageExt next = Scenario.at(sent, i, got);
      scenario.saw(
          "offset +" + i, Scenario.body(next) + " with id " + ids.indexOf(next.getMsgId()));
    }
  }

  /** The client keeps the id of the object, as it does for a retry. */
  private static void oneObjectTwice(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    Message message = scenario.message("again");
    var places = new TreeSet<String>();
    for (int i = 0; i < 20; i++) {
      if (i == 12) {
        scenario.ask("move");
      }
      SendResult sent = producer.send(message);
      // The second broker name has a few adjacent entries in the route. With these sends between
      // them, those of the object go round the whole route, in steps too short to miss that name.
      for (int skipped = 0; skipped < 2; skipped++) {
        producer.send(scenario.message("between"));
      }
      places.add(sent.getMessageQueue().getQueueId() + "/" + sent.getQueueOffset());
    }
    scenario.saw("messages of 20 sends", places.size());
  }

  private static void toTheQueueOfAReceipt(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    SendResult sent = Scenario.sendByKey(producer, scenario.message("first"), 2);
    for (String body : List.of("second", "third")) {
      scenario.ask("move");
      MessageQueue queue = sent.getMessageQueue();
      Message message = scenario.message(body);
      sent = Scenario.ordered(() -> producer.send(message, queue));
      scenario.saw(
          body,
          "queue " + sent.getMessageQueue().getQueueId() + ", offset " + sent.getQueueOffset());
    }
  }

  private static void errors(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    String broker = producer.fetchPublishMessageQueues(scenario.name()).get(0).getBrokerName();
    scenario.ask("move");
    var lost = new Message(scenario.name() + "-missing", new byte[1]);
    scenario.sawOutcome("unknown topic", () -> producer.send(lost));
    var beyond = new MessageQueue(scenario.name(), broker, Traffic.QUEUES);
    scenario.sawOutcome(
        "unknown queue",
        () -> Scenario.ordered(() -> producer.send(scenario.message("m"), beyond)));

    Message bell = scenario.message("m");
    bell.setTags("a\7b");
    scenario.sawOutcome("control character", () -> Scenario.sendByKey(producer, bell, 0));
    Message wordy = scenario.message("m");
    wordy.putUserProperty("note", "n".repeat(40_000));
    scenario.sawOutcome("property of 40 kB", () -> Scenario.sendByKey(producer, wordy, 0));
    producer.setMaxMessageSize(8 << 20);
    var large = new Message(scenario.name(), new byte[5 << 20]);
    scenario.sawOutcome("5 MiB of zeros", () -> Scenario.sendByKey(producer, large, 0));
  }

  static void unusualCharacters(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    for (String tag : List.of("eu", "eu|paid", "a\7b", "new")) {
      Message message = scenario.message(tag.replace('\7', '-'));
      message.setTags(tag);
      message.setKeys("k\t1");
      message.putUserProperty("a\tb", "\33[1m");
      Scenario.sendByKey(producer, message, 0);
    }
    scenario.ask("move");

    BlockingQueue<MessageExt> got = scenario.listen("eu|paid || a\7b || new");
    Scenario.await("a message", () -> !got.isEmpty());
    scenario.saw("same key", "k\t1".equals(got.element().getKeys()));
    scenario.saw("same property", "\33[1m".equals(got.element().getUserProperty("a\tb")));
    scenario.saw("messages", Scenario.bodiesUntil(List.of("eu|paid", "a-b", "new"), got));
  }

  private static void compressed(Scenario scenario) throws Exception {
    String body = "anchor ".repeat(100_000);
    scenario.producer().send(scenario.message(body));
    scenario.ask("move");
    scenario.saw("same body", body.equals(Scenario.body(Scenario.take(scenario.listen("*")))));
  }

  private static void delay(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    BlockingQueue<MessageExt> got = scenario.listen("*");
    Message message = scenario.message("later");
    message.setDelayTimeLevel(2);
    long began = System.currentTimeMillis();
    Scenario.sendByKey(producer, message, 3);
    scenario.ask("move");

    MessageExt later = Scenario.take(got);
    scenario.saw("early", System.currentTimeMillis() - began < 4_500);
    scenario.saw("message", Scenario.body(later) + " in queue " + later.getQueueId());
    scenario.sawProperties(later);
  }

  private static void transaction(Scenario scenario) throws Exception {
    var producer = new TransactionMQProducer(scenario.name(), Scenario.signature());
    producer.setTransactionListener(
        new TransactionListener() {
          @Override
          public LocalTransactionState executeLocalTransaction(Message message, Object decision) {
            if (decision == LocalTransactionState.COMMIT_MESSAGE) {
              Runner.ask(scenario.title(), "move").join();
            }
            return (LocalTransactionState) decision;
          }

          @Override
          public LocalTransactionState checkLocalTransaction(MessageExt message) {
            // A check must not make up for a commit that the broker has ignored.
            return Scenario.body(message).equals("checked")
                ? LocalTransactionState.COMMIT_MESSAGE
                : LocalTransactionState.UNKNOW;
          }
        });
    scenario.started(producer);
    producer.sendMessageInTransaction(
        scenario.message("rolled back"), LocalTransactionState.ROLLBACK_MESSAGE);
    producer.sendMessageInTransaction(
        scenario.message("committed"), LocalTransactionState.COMMIT_MESSAGE);
    producer.sendMessageInTransaction(scenario.message("checked"), LocalTransactionState.UNKNOW);

    scenario.saw(
        "messages", Scenario.bodiesUntil(List.of("committed", "checked"), scenario.listen("*")));
  }

  /** The test has sent a message with KeelMQ's client, and reads the answer with it. */
  private static void withAnotherProtocol(Scenario scenario) throws Exception {
    MessageExt got = Scenario.take(scenario.listen("question"));
    Scenario.expect(
        List.of("how deep?", "sounding", "fathoms"),
        List.of(Scenario.body(got), got.getKeys(), got.getUserProperty("unit")));

    // Long enough for the client to compress it.
    Message answer = scenario.message("five ".repeat(2_000));
    answer.setTags("answer");
    answer.setKeys("depth");
    answer.putUserProperty("asked", got.getMsgId());
    scenario.producer().send(answer);
  }
}
