import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.consumer.rebalance.AllocateMessageQueueAveragely;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.LocalTransactionState;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.client.producer.TransactionListener;
import org.apache.rocketmq.client.producer.TransactionMQProducer;
import org.apache.rocketmq.client.trace.TraceContext;
import org.apache.rocketmq.client.trace.TraceDataEncoder;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** The scenarios about what programs expect of a broker's defaults and settings. */
final class Expecting {

  static final Map<String, Scenario.Steps> ALL =
      Map.of(
          "large-batch",
          Expecting::largeBatch,
          "slow",
          Expecting::slowTransaction,
          "trace",
          Expecting::trace,
          "settings",
          Expecting::settings);

  /** Only the settings of the scenario have it. Otherwise it means two hours. */
  private static final int ADDED_LEVEL = 19;

  private Expecting() {}

  /** As large as a batch of RocketMQ's example SplitBatchProducer. */
  private static void largeBatch(Scenario scenario) throws Exception {
    List<Message> batch =
        IntStream.range(0, 13_000).mapToObj(i -> scenario.message("m" + i)).toList();
    batch.get(batch.size() - 1).setTags("last");

    SendResult sent = scenario.producer().send(batch);
    scenario.ask("move");

    scenario.saw("ids", sent.getOffsetMsgId().split(",", -1).length);
    scenario.saw(
        "last", Scenario.body(Scenario.at(sent, batch.size() - 1, scenario.listen("last"))));
  }

  /** The checker takes a missing row for a rollback, as many do. */
  private static void slowTransaction(Scenario scenario) throws Exception {
    var row = new CompletableFuture<LocalTransactionState>();
    sendHalf(
        scenario,
        () ->
            row.completeOnTimeout(LocalTransactionState.COMMIT_MESSAGE, 9, TimeUnit.SECONDS).join(),
        () -> row.getNow(LocalTransactionState.ROLLBACK_MESSAGE));

    scenario.saw("message", Scenario.body(Scenario.take(scenario.listen("*"))));
  }

  private static void trace(Scenario scenario) throws Exception {
    String name = scenario.name();
    String traces = name + "-out";
    DefaultMQPushConsumer reader = scenario.consumer(traces);
    reader.subscribe(traces, "*");
    BlockingQueue<MessageExt> got = Scenario.listen(reader);
    var consumer =
        new DefaultMQPushConsumer(
            name, Scenario.signature(), new AllocateMessageQueueAveragely(), true, traces);
    scenario.configured(consumer).subscribe(name, "*");
    Scenario.listen(consumer);
    var producer =
        scenario.started(new DefaultMQProducer(name, Scenario.signature(), true, traces));

    // Clients drop a trace that they cannot send at once, so one message is not enough.
    var records = new TreeSet<String>();
    Scenario.await(
        "three kinds of records",
        () -> {
          producer.send(scenario.message("traced"));
          MessageExt next = got.poll(1, TimeUnit.SECONDS);
          for (; next != null; next = got.poll()) {
            for (TraceContext each :
                TraceDataEncoder.decoderFromTraceDataString(Scenario.body(next))) {
              records.add(each.getTraceType() + " of " + each.getGroupName());
            }
          }
          return records.size() >= 3;
        });
    scenario.saw("records", records);
  }

  /** With the default settings, no step ends within the scenario's time. */
  private static void settings(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    var first = new Message(scenario.name() + "-created", new byte[1]);
    scenario.sawOutcome("first send to a topic", () -> producer.send(first));

    var retries = new LinkedBlockingQueue<MessageExt>();
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name());
    consumer.subscribe(scenario.name(), "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (messages, context) -> {
              if (messages.get(0).getReconsumeTimes() == 0) {
                context.setDelayLevelWhenNextConsume(ADDED_LEVEL);
                return ConsumeConcurrentlyStatus.RECONSUME_LATER;
              }
              retries.addAll(messages);
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
    Message delayed = scenario.message("delayed");
    delayed.setDelayTimeLevel(ADDED_LEVEL);
    producer.send(delayed);
    var checks = new AtomicInteger();
    sendHalf(
        scenario,
        () -> LocalTransactionState.UNKNOW,
        () ->
            checks.incrementAndGet() < 7
                ? LocalTransactionState.UNKNOW
                : LocalTransactionState.COMMIT_MESSAGE);

    scenario.saw("retries", Scenario.bodiesUntil(List.of("delayed", "half"), retries));
  }

  private static void sendHalf(
      Scenario scenario,
      Supplier<LocalTransactionState> transaction,
      Supplier<LocalTransactionState> check)
      throws Exception {
    var producer = new TransactionMQProducer(scenario.name() + "-half", Scenario.signature());
    producer.setTransactionListener(
        new TransactionListener() {
          @Override
          public LocalTransactionState executeLocalTransaction(Message message, Object none) {
            return transaction.get();
          }

          @Override
          public LocalTransactionState checkLocalTransaction(MessageExt message) {
            return check.get();
          }
        });
    scenario.started(producer).sendMessageInTransaction(scenario.message("half"), null);
  }
}
