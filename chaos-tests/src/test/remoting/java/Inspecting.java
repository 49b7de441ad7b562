import java.util.List;
import java.util.regex.Pattern;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;

/** The scenario about the queue ids, offsets and lags that {@code mqadmin} prints. */
record Inspecting(Scenario scenario, Mqadmin mqadmin) {

  private static final String DETAILS = "^((?:Tags|Keys|Queue ID|Queue Offset|BODY): .*)";

  static void run(Scenario scenario) throws Exception {
    new Inspecting(scenario, new Mqadmin(scenario.nameServers())).run();
  }

  private void run() throws Exception {
    DefaultMQProducer producer = scenario.producer();
    for (int queue = 0; queue < Traffic.QUEUES; queue++) {
      send(producer, "a" + queue, queue);
    }
    DefaultMQPushConsumer consumer = scenario.consumer(scenario.name());
    consumer.subscribe(scenario.name(), "*");
    Scenario.expectBodies(List.of("a0", "a1", "a2", "a3"), Scenario.listen(consumer));
    scenario.ask("committed");
    consumer.shutdown();
    send(producer, "anchor", 1);
    scenario.ask("move");
    SendResult rope = send(producer, "rope", 1);
    scenario.saw(
        "queues of a producer",
        producer.fetchPublishMessageQueues(scenario.name()).stream()
            .map(MessageQueue::getQueueId)
            .toList());

    String broker = rope.getMessageQueue().getBrokerName();
    String topic = " -t " + scenario.name();
    String group = " -g " + scenario.name();
    String progress = "^" + scenario.name() + " " + broker + " (\\d+ \\d+ \\d+ \\d+)";
    show("topicStatus" + topic, "^" + broker + " (\\d+ \\d+ \\d+)");
    show("consumerProgress" + group, progress);
    show("queryMsgByOffset -i 1 -o 2 -b " + broker + topic, DETAILS);
    show("queryMsgByUniqueKey -i " + rope.getMsgId() + topic, DETAILS);
    show("queryMsgByKey -k key-rope" + topic, rope.getMsgId() + " (\\d+ \\d+)");
    show("printMsg" + topic, "BODY: (.*)");
    for (String reset : List.of("resetOffsetByTime -s 1", "skipAccumulatedMessage")) {
      showOutcome(reset, group + topic);
      show("consumerProgress" + group, progress);
    }
    showOutcome("updateTopic -r 2 -w 2", " -c DefaultCluster" + topic);
    showOutcome("updateTopicPerm -p 4", " -c DefaultCluster" + topic);
  }

  private SendResult send(DefaultMQProducer producer, String body, int queue) throws Exception {
    Message message = scenario.message(body);
    message.setTags("paid");
    message.setKeys("key-" + body);
    return Scenario.sendByKey(producer, message, queue);
  }

  /** Prints the first group of each match in the command's output. */
  private void show(String command, String columns) throws Exception {
    String output = mqadmin.inTime(command).replaceAll(" +", " ");
    scenario.saw(
        command.substring(0, command.indexOf(' ')),
        Pattern.compile(columns, Pattern.MULTILINE)
            .matcher(output)
            .results()
            .map(row -> row.group(1))
            .sorted()
            .toList());
  }

  private void showOutcome(String command, String target) throws Exception {
    scenario.saw(
        command, Mqadmin.hasStackTrace(mqadmin.inTime(command + target)) ? "fails" : "succeeds");
  }
}
