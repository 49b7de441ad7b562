import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.RPCHook;
import org.apache.rocketmq.remoting.protocol.RemotingCommand;

/** The scenario "lead" of README.md. As a hook, it notes where sends and pulls go. */
final class Leading implements RPCHook {

  private static final int PULL = 11;
  private static final int SEND = 310;

  private final Scenario scenario;
  private final List<Traffic.Stored> sent = new ArrayList<>();
  private final AtomicInteger attempts = new AtomicInteger();
  private final Set<String> sentTo = ConcurrentHashMap.newKeySet();

  /** The address of the latest pull of each queue. */
  private final Map<String, String> pulledAt = new ConcurrentHashMap<>();

  Leading(Scenario scenario) {
    this.scenario = scenario;
  }

  void run() throws Exception {
    DefaultMQProducer producer = scenario.started(new DefaultMQProducer(scenario.name(), this));
    var traffic = new Traffic(scenario, producer);
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name(), this);
    // One thread keeps the order of each queue.
    consumer.setConsumeThreadMin(1);
    consumer.setConsumeThreadMax(1);
    consumer.subscribe(scenario.name(), "*");
    Collection<MessageExt> got = Scenario.listen(consumer);
    Scenario.bePatientInLookups(consumer);

    for (String step : System.getenv("STEPS").split(";")) {
      String[] words = step.split(" ");
      // An election can undo a transfer, so each poll asks for it.
      Scenario.await(
          List.of(step, sentTo, pulledAt),
          () -> {
            sendUntil(Runner.ask(scenario.title(), "lead " + words[0]), traffic);
            return usesRoute(words[1], words[2], traffic, got);
          });
    }

    scenario.saw("entries", producer.fetchPublishMessageQueues(scenario.name()).size());
    Traffic.inOrder(sent, () -> got).forEach(this::checkOrder);
    long stored =
        got.stream().map(it -> it.getQueueId() + "@" + it.getQueueOffset()).distinct().count();
    Scenario.check(stored <= attempts.get(), stored + " messages of " + attempts + " attempts");
    awaitCommits(consumer);
  }

  private void sendUntil(Future<?> answer, Traffic traffic) throws Exception {
    while (!answer.isDone()) {
      sendRound(traffic);
    }
  }

  private boolean usesRoute(
      String first, String second, Traffic traffic, Collection<MessageExt> got) throws Exception {
    sentTo.clear();
    sendRound(traffic);
    Traffic.sorted(sent, got);
    return sentTo.equals(Set.of(first, second))
        && pulledAt.values().stream().allMatch(first::equals);
  }

  private void sendRound(Traffic traffic) throws Exception {
    sent.addAll(traffic.round(sent.size() + "+"));
  }

  private void checkOrder(int queue, Set<String> bodies) {
    Scenario.expect(
        sent.stream().filter(it -> it.queue() == queue).map(Traffic.Stored::body).toList(),
        List.copyOf(bodies));
  }

  /** By itself, a consumer first commits after 10 s. */
  @SuppressWarnings("deprecation") // No other method leads to the store of offsets.
  private void awaitCommits(DefaultMQPushConsumer consumer) throws Exception {
    Set<MessageQueue> queues = consumer.fetchSubscribeMessageQueues(scenario.name());
    Future<?> committed = Runner.ask(scenario.title(), "committed");
    Scenario.await(
        "the commits",
        () -> {
          queues.forEach(consumer.getDefaultMQPushConsumerImpl().getOffsetStore()::persist);
          return committed.isDone();
        });
  }

  @Override
  public void doBeforeRequest(String address, RemotingCommand request) {
    request.makeCustomHeaderToNet();
    Map<String, String> fields = request.getExtFields();
    if (request.getCode() == SEND) {
      attempts.incrementAndGet();
      sentTo.add(address);
    } else if (request.getCode() == PULL && scenario.name().equals(fields.get("topic"))) {
      pulledAt.put(fields.get("queueId"), address);
    }
  }

  @Override
  public void doAfterResponse(String address, RemotingCommand request, RemotingCommand response) {}
}
