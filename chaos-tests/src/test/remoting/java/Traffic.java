import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/** Rounds of messages to all queues of a scenario's topic. Owned by the scenario's thread. */
final class Traffic {

  static final int QUEUES = 4;
  private static final int ROUND = 2 * QUEUES;

  /** A message, where its receipt or its consumer says that it is. */
  record Stored(String body, int queue, long offset) {}

  private final Scenario scenario;
  private final DefaultMQProducer producer;

  Traffic(Scenario scenario) throws Exception {
    this(scenario, scenario.producer());
  }

  Traffic(Scenario scenario, DefaultMQProducer producer) {
    this.scenario = scenario;
    this.producer = producer;
  }

  Stored send(String body, int key) throws Exception {
    SendResult sent = Scenario.sendByKey(producer, scenario.message(body), key);
    return new Stored(body, sent.getMessageQueue().getQueueId(), sent.getQueueOffset());
  }

  /** As consumers name it. */
  MessageQueue queue(int id) throws Exception {
    return producer.fetchPublishMessageQueues(scenario.name()).get(id);
  }

  /** The bodies of round "a" are a0 to a7. */
  List<Stored> round(String name) throws Exception {
    var sent = new ArrayList<Stored>();
    for (int i = 0; i < ROUND; i++) {
      // The second half goes to the end of the list, which has the second broker name.
      sent.add(send(name + i, i < QUEUES ? i : i - ROUND));
    }
    return sent;
  }

  /** Sends one round before a move, one during it and one after it. */
  List<Stored> aroundAMove(String before, String during, String after) throws Exception {
    List<Stored> sent = round(before);
    scenario.ask("begin-move");
    sent.addAll(round(during));
    scenario.ask("end-move");
    sent.addAll(round(after));
    return sent;
  }

  /** Returns when a consumer that starts at the end has found the end of this queue. */
  void probe(int queue, Collection<MessageExt> got) throws Exception {
    Scenario.await(
        "a probe in queue " + queue,
        () -> {
          send("probe", queue);
          return got.stream().anyMatch(message -> message.getQueueId() == queue);
        });
  }

  /** Waits for the messages. Returns all bodies by queue, in the order of their first arrival. */
  static Map<Integer, Set<String>> inOrder(List<Stored> sent, Callable<Collection<MessageExt>> got)
      throws Exception {
    return byQueue(sent, got, LinkedHashSet::new);
  }

  /** The same for a consumer that keeps no order. */
  static Map<Integer, Set<String>> sorted(List<Stored> sent, Collection<MessageExt> got)
      throws Exception {
    return byQueue(sent, () -> got, TreeSet::new);
  }

  private static Map<Integer, Set<String>> byQueue(
      List<Stored> sent, Callable<Collection<MessageExt>> got, Supplier<Set<String>> newSet)
      throws Exception {
    var missing = new ArrayList<>(sent);
    var bodies = new TreeMap<Integer, Set<String>>();
    Scenario.await(
        missing,
        () -> {
          for (MessageExt message : got.call()) {
            String body = Scenario.body(message);
            missing.remove(new Stored(body, message.getQueueId(), message.getQueueOffset()));
            if (!body.equals("probe")) {
              bodies.computeIfAbsent(message.getQueueId(), queue -> newSet.get()).add(body);
            }
          }
          return missing.isEmpty();
        });
    return bodies;
  }
}
