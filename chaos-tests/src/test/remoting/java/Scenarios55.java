import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Callable;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.compression.CompressionType;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/** The scenarios of README.md that client 5.5 can run. */
final class Scenarios55 {

  private Scenarios55() {}

  public static void main(String[] args) throws InterruptedException {
    Map<String, Scenario.Steps> all = Scenarios49.all();
    all.put("timer", Scenarios55::timerAndRecall);
    all.put("assignment", Scenarios55::assignmentByTheBroker);
    all.put("methods", Scenarios55::methodsOfCompression);
    all.putAll(Popping.ALL);
    all.putAll(Tooling.ALL);
    Scenario.runAll(args, all);
  }

  private static void timerAndRecall(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    BlockingQueue<MessageExt> got = scenario.listen("*");
    Message recalled = scenario.message("recalled");
    recalled.setDelayTimeSec(3_600);
    SendResult sent = producer.send(recalled);
    scenario.ask("move");
    Callable<String> recall = () -> producer.recallMessage(scenario.name(), sent.getRecallHandle());
    scenario.saw("a recall returns the id", sent.getMsgId().equals(recall.call()));
    scenario.sawOutcome("second recall", recall);

    for (int days : new int[] {2, 4}) {
      Message far = scenario.message("far");
      far.setDelayTimeSec(days * 86_400L);
      scenario.sawOutcome(days + " days", () -> Scenario.sendByKey(producer, far, 0));
    }

    Message timed = scenario.message("timed");
    // RocketMQ rounds the time down to a whole second.
    long due = (System.currentTimeMillis() / 1_000 + 3) * 1_000 + 1;
    timed.setDeliverTimeMs(due);
    producer.send(timed);
    scenario.saw("messages", Scenario.bodiesUntil(List.of("timed"), got));
    scenario.saw("early", System.currentTimeMillis() < due - 500);
  }

  private static void assignmentByTheBroker(Scenario scenario) throws Exception {
    var traffic = new Traffic(scenario);
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name());
    consumer.setClientRebalance(false);
    consumer.subscribe(scenario.name(), "*");
    BlockingQueue<MessageExt> got = Scenario.listen(consumer);
    scenario.saw("running", Traffic.sorted(traffic.aroundAMove("a", "b", "c"), got));
  }

  private static void methodsOfCompression(Scenario scenario) throws Exception {
    DefaultMQProducer producer = scenario.producer();
    var bodies = new ArrayList<String>();
    for (CompressionType method : CompressionType.values()) {
      String body = method.name().repeat(5_000);
      producer.setCompressType(method);
      producer.send(scenario.message(body));
      bodies.add(body);
    }
    scenario.ask("move");
    scenario.saw(
        "lengths",
        Scenario.bodiesUntil(bodies, scenario.listen("*")).stream().map(String::length).toList());
  }
}
