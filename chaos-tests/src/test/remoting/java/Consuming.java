import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.rocketmq.client.consumer.DefaultMQPullConsumer;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.MessageSelector;
import org.apache.rocketmq.client.consumer.PullResult;
import org.apache.rocketmq.client.consumer.PullStatus;
import org.apache.rocketmq.client.consumer.listener.ConsumeOrderlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerOrderly;
import org.apache.rocketmq.client.consumer.store.ReadOffsetType;
import org.apache.rocketmq.client.consumer.store.RemoteBrokerOffsetStore;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/** The scenarios about consumers that every version can run. */
@SuppressWarnings("deprecation") // Programs still use DefaultMQPullConsumer.
final class Consuming {

  static final Map<String, Scenario.Steps> ALL =
      Map.of(
          "tag",
          Consuming::tag,
          "sql",
          Consuming::sql,
          "orderly",
          Consuming::orderly,
          "broadcast",
          Consuming::broadcast,
          "rebalance",
          Consuming::rebalance,
          "push",
          Consuming::push,
          "start",
          Consuming::start,
          "outage",
          Consuming::outage,
          "pull",
          Consuming::pull);

  private static final int QUEUES = Traffic.QUEUES;

  private Consuming() {}

  private static void tag(Scenario scenario) throws Exception {
    sendTagged(scenario);
    scenario.saw("messages", Scenario.bodiesUntil(List.of("a", "c"), scenario.listen("a || c")));
  }

  private static void sql(Scenario scenario) throws Exception {
    sendTagged(scenario);
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name());
    consumer.subscribe(scenario.name(), MessageSelector.bySql("letter > 0 AND TAGS <> 'b'"));
    scenario.saw("messages", Scenario.bodiesUntil(List.of("c"), Scenario.listen(consumer)));
  }

  /** To one queue, so that a message that must be skipped comes before the last one. */
  private static void sendTagged(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    List<String> tags = List.of("a", "b", "c");
    for (String tag : tags) {
      Message message = scenario.message(tag);
      message.setTags(tag);
      message.putUserProperty("letter", String.valueOf(tags.indexOf(tag)));
      Scenario.sendByKey(producer, message, 0);
      if (tag.equals("b")) {
        scenario.ask("move");
      }
    }
  }

  private static void push(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    DefaultMQPushConsumer consumer = member(scenario, "first");
    BlockingQueue<MessageExt> got = Scenario.listen(consumer);
    scenario.saw("running", Traffic.sorted(traffic.aroundAMove("a", "b", "c"), got));
    scenario.ask("committed");
    consumer.shutdown();

    List<Traffic.Stored> sent = traffic.aroundAMove("d", "e", "f");
    scenario.saw("restarted", Traffic.sorted(sent, Scenario.listen(atTheEnd(scenario, "second"))));
  }

  private static void orderly(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    DefaultMQPushConsumer consumer = member(scenario, "only");
    BlockingQueue<MessageExt> got = listenInOrder(consumer);
    scenario.saw("running", Traffic.inOrder(traffic.aroundAMove("a", "b", "c"), () -> got));
    scenario.ask("committed");
    consumer.shutdown();

    List<Traffic.Stored> sent = traffic.aroundAMove("d", "e", "f");
    BlockingQueue<MessageExt> later = listenInOrder(atTheEnd(scenario, "only"));
    scenario.saw("restarted", Traffic.inOrder(sent, () -> later));
  }

  private static BlockingQueue<MessageExt> listenInOrder(DefaultMQPushConsumer consumer)
      throws Exception {
    var got = new LinkedBlockingQueue<MessageExt>();
    consumer.registerMessageListener(
        (MessageListenerOrderly)
            (messages, context) -> {
              got.addAll(messages);
              return ConsumeOrderlyStatus.SUCCESS;
            });
    consumer.start();
    return got;
  }

  private static void broadcast(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    DefaultMQPushConsumer consumer = broadcasting(atTheEnd(scenario, "first"));
    BlockingQueue<MessageExt> got = Scenario.listen(consumer);
    BlockingQueue<MessageExt> other = Scenario.listen(broadcasting(member(scenario, "second")));
    for (int queue = 0; queue < QUEUES; queue++) {
      traffic.probe(queue, got);
    }
    List<Traffic.Stored> sent = traffic.aroundAMove("a", "b", "c");
    scenario.saw("running", Traffic.sorted(sent, got));
    scenario.saw("other member", Traffic.sorted(sent, other));
    for (MessageQueue queue : queuesOf(scenario, consumer)) {
      long last =
          sent.stream()
              .filter(each -> each.queue() == queue.getQueueId())
              .mapToLong(Traffic.Stored::offset)
              .max()
              .orElseThrow();
      Scenario.await(
          "the local offset of " + queue,
          () ->
              consumer.getOffsetStore().readOffset(queue, ReadOffsetType.READ_FROM_MEMORY) > last);
    }
    consumer.shutdown();

    sent = traffic.aroundAMove("d", "e", "f");
    got = Scenario.listen(broadcasting(atTheEnd(scenario, "first")));
    scenario.saw("restarted", Traffic.sorted(sent, got));

    // A member that has lost its file is a new one, and gets none of the earlier messages.
    got = Scenario.listen(broadcasting(atTheEnd(scenario, "third")));
    for (int queue = 0; queue < QUEUES; queue++) {
      traffic.probe(queue, got);
    }
    scenario.saw("without a file", Traffic.sorted(traffic.round("g"), got));
  }

  private static DefaultMQPushConsumer broadcasting(DefaultMQPushConsumer consumer) {
    // The package of this type differs between versions.
    consumer.setMessageModel(
        Enum.valueOf(consumer.getMessageModel().getDeclaringClass(), "BROADCASTING"));
    return consumer;
  }

  /** A new group stops before it has consumed anything in three of its queues. */
  private static void start(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    for (int queue = 0; queue < QUEUES; queue++) {
      traffic.send("probe", queue);
    }
    scenario.ask("age");
    DefaultMQPushConsumer consumer = atTheEnd(scenario, "first");
    traffic.probe(0, Scenario.listen(consumer));
    consumer.shutdown();

    List<Traffic.Stored> sent = traffic.aroundAMove("a", "b", "c");
    scenario.saw("restarted", Traffic.sorted(sent, Scenario.listen(atTheEnd(scenario, "second"))));
  }

  /** A group with a backlog starts while its queues do not answer. */
  private static void outage(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    DefaultMQPushConsumer consumer = member(scenario, "first");
    scenario.saw("before", Traffic.sorted(traffic.round("a"), Scenario.listen(consumer)));
    scenario.ask("committed");
    consumer.shutdown();
    List<Traffic.Stored> sent = traffic.round("b");

    scenario.ask("outage");
    scenario.saw("after", Traffic.sorted(sent, Scenario.listen(atTheEnd(scenario, "second"))));
  }

  /** A group with a backlog starts while its user may not consume the topic. */
  static void denied(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    DefaultMQPushConsumer first = member(scenario, "first");
    Traffic.sorted(traffic.round("a"), Scenario.listen(first));
    scenario.ask("committed");
    first.shutdown();
    List<Traffic.Stored> sent = traffic.round("b");

    scenario.ask("deny");
    var asked = new AtomicInteger();
    var counting =
        new Watching((code, fields) -> {
          if (code == Watching.GET_OFFSET && scenario.name().equals(fields.get("topic"))) {
            asked.incrementAndGet();
          }
        });
    BlockingQueue<MessageExt> got = Scenario.listen(watched(scenario, counting));
    // The client asks for one queue after the other, so the first request has ended then.
    Scenario.await("a second request for an offset", () -> asked.get() > 1);
    scenario.ask("allow");
    Traffic.sorted(sent, got);
  }

  /** Messages arrive between the start of a broadcast consumer and its requests for the ends. */
  static void late(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    var stored = new CompletableFuture<Void>();
    BlockingQueue<MessageExt> got =
        Scenario.listen(broadcasting(watched(scenario, lateAndUnannounced(stored))));
    List<Traffic.Stored> sent = traffic.round("a");
    stored.complete(null);
    Traffic.sorted(sent, got);
  }

  /** Delays the requests for the ends. The broker gets no heartbeat, as after a reconnect. */
  static Watching lateAndUnannounced(CompletableFuture<Void> until) {
    return new Watching((code, fields) -> {
      if (code == Watching.HEARTBEAT) {
        throw new IllegalStateException("the scenario drops this heartbeat");
      }
      if (code == Watching.GET_END_OFFSET) {
        until.join();
      }
    });
  }

  private static DefaultMQPushConsumer watched(Scenario scenario, Watching hook) throws Exception {
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name(), hook);
    consumer.setInstanceName(scenario.name() + "-watched");
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_LAST_OFFSET);
    consumer.subscribe(scenario.name(), "*");
    return consumer;
  }

  /** A consumer with a client id of its own. */
  private static DefaultMQPushConsumer member(Scenario scenario, String name) throws Exception {
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name());
    consumer.setInstanceName(scenario.name() + "-" + name);
    consumer.subscribe(scenario.name(), "*");
    return consumer;
  }

  /** A member with the clients' default: it skips a queue for which it finds no offset. */
  private static DefaultMQPushConsumer atTheEnd(Scenario scenario, String name) throws Exception {
    DefaultMQPushConsumer consumer = member(scenario, name);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_LAST_OFFSET);
    return consumer;
  }

  private static void rebalance(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    scenario.ask("move");
    DefaultMQPushConsumer first = member(scenario, "first");
    DefaultMQPushConsumer second = member(scenario, "second");
    BlockingQueue<MessageExt> got = Scenario.listen(first);
    Scenario.listen(second);
    Scenario.await(
        "two queues for each member",
        () ->
            queuesOf(scenario, first).size() == QUEUES / 2
                && queuesOf(scenario, second).size() == QUEUES / 2);
    scenario.saw("queues of the second member", ids(queuesOf(scenario, second)));

    second.shutdown();
    Scenario.await(
        "all queues for the first member", () -> queuesOf(scenario, first).size() == QUEUES);
    scenario.saw("the first member alone", Traffic.sorted(traffic.round("a"), got));
  }

  /** A second member with another filter joins, and the topic moves while both run. */
  static void canary(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    var got = new TreeMap<String, BlockingQueue<MessageExt>>();
    for (String lane : List.of("stable", "canary")) {
      DefaultMQPushConsumer consumer = member(scenario, lane);
      consumer.subscribe(scenario.name(), lane);
      got.put(lane, Scenario.listen(consumer));
      Scenario.await("queues for " + lane, () -> !queuesOf(scenario, consumer).isEmpty());
    }
    for (int i = 0; i < 2 * QUEUES; i++) {
      if (i == QUEUES) {
        scenario.ask("move");
      }
      for (String lane : got.keySet()) {
        Message message = scenario.message(lane + i);
        message.setTags(lane);
        Scenario.sendByKey(producer, message, i);
      }
    }
    scenario.ask("committed");

    List<MessageExt> all = got.values().stream().flatMap(BlockingQueue::stream).toList();
    scenario.saw(
        "all messages arrive", all.stream().map(Scenario::body).distinct().count() == 4 * QUEUES);
    scenario.saw("attempts used", all.stream().mapToInt(MessageExt::getReconsumeTimes).sum());
    got.forEach((lane, its) ->
        scenario.saw(
            "the " + lane + " member gets other tags",
            its.stream().anyMatch(message -> !message.getTags().equals(lane))));
  }

  private static List<MessageQueue> queuesOf(Scenario scenario, DefaultMQPushConsumer consumer) {
    return consumer
        .getDefaultMQPushConsumerImpl()
        .getRebalanceImpl()
        .getProcessQueueTable()
        .keySet()
        .stream()
        .filter(queue -> queue.getTopic().equals(scenario.name()))
        .toList();
  }

  private static List<Integer> ids(List<MessageQueue> queues) {
    return queues.stream().map(MessageQueue::getQueueId).sorted().toList();
  }

  private static void pull(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    traffic.send("a", 1);
    traffic.send("b", 1);
    scenario.ask("move");
    traffic.send("c", 1);
    var consumer =
        scenario.configured(new DefaultMQPullConsumer(scenario.name(), Scenario.signature()));
    consumer.setConsumerPullTimeoutMillis(Scenario.TIMEOUT_MILLIS);
    consumer.start();
    Scenario.bePatientInLookups(consumer);
    List<MessageQueue> queues =
        consumer.fetchSubscribeMessageQueues(scenario.name()).stream().sorted().toList();
    scenario.saw("queues", ids(queues));
    MessageQueue queue = queues.get(1);

    var found = new ArrayList<String>();
    // A response may have fewer messages than there are.
    var next = new AtomicLong(1);
    Scenario.await(
        "offset 3",
        () -> {
          PullResult result = consumer.pull(queue, "*", next.get(), 32);
          if (result.getPullStatus() == PullStatus.FOUND) {
            result
                .getMsgFoundList()
                .forEach(got -> found.add(Scenario.body(got) + " at " + got.getQueueOffset()));
          }
          next.set(result.getNextBeginOffset());
          return next.get() >= 3;
        });
    scenario.saw("from offset 1", found);
    scenario.saw("bounds", List.of(consumer.minOffset(queue), consumer.maxOffset(queue)));
    scenario.saw("offset at time 0", consumer.searchOffset(queue, 0));
    scenario.saw(
        "offset in an hour", consumer.searchOffset(queue, System.currentTimeMillis() + 3_600_000));
    scenario.saw("another tag", describe(consumer.pull(queue, "other", 2, 32)));
    scenario.saw("at the end", describe(consumer.pull(queue, "*", 3, 32)));
    scenario.saw("beyond the end", describe(consumer.pull(queue, "*", 9, 32)));
    // A timer commits what the consumer's own store has read, and could send 3 after the 1.
    var store =
        new RemoteBrokerOffsetStore(
            consumer.getDefaultMQPullConsumerImpl().getRebalanceImpl().getmQClientFactory(),
            consumer.getConsumerGroup());
    // An offset may go back.
    for (long offset : List.of(3L, 1L)) {
      store.updateConsumeOffsetToBroker(queue, offset, false);
      scenario.saw(
          "after a commit of " + offset, store.readOffset(queue, ReadOffsetType.READ_FROM_STORE));
    }
  }

  private static String describe(PullResult result) {
    return "%s, next %d, bounds %d to %d"
        .formatted(
            result.getPullStatus(),
            result.getNextBeginOffset(),
            result.getMinOffset(),
            result.getMaxOffset());
  }
}
