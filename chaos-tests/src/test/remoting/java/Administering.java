import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.store.ReadOffsetType;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.MQVersion;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.common.message.MessageQueue;

/**
 * The scenario of README.md for {@code mqadmin}: the life of a topic and a consumer group. Queue 0
 * has three messages, which the checks count. Queue 1 takes the sends that may be repeated.
 */
final class Administering {

  private static final List<String> BODIES = List.of("anchor", "rope", "sail");

  private final Scenario scenario;
  private final Mqadmin mqadmin;
  private final String name;
  private final String topic;
  private final String group;
  private final List<SendResult> sent = new ArrayList<>();

  private String broker;
  private DefaultMQProducer producer;
  private DefaultMQPushConsumer consumer;
  private BlockingQueue<MessageExt> got;

  private Administering(Scenario scenario) throws Exception {
    this.scenario = scenario;
    this.mqadmin = new Mqadmin(scenario.nameServers());
    this.name = scenario.name();
    this.topic = " -t " + name;
    this.group = " -g " + name;
  }

  public static void main(String[] args) throws InterruptedException {
    Scenario.runAll(args, Map.of("commands", scenario -> new Administering(scenario).run()));
  }

  private void run() throws Exception {
    cluster();
    create();
    sendAndConsume();
    clients();
    progress();
    messages();
    sends();
    offsetsWithoutMembers();
    if (MQVersion.getVersionDesc(MQVersion.CURRENT_VERSION).startsWith("V5")) {
      modes();
    }
    offsetsWithAMember();
    delete();
  }

  private void cluster() throws Exception {
    broker = mqadmin.query("clusterList", "^DefaultCluster keelmq 0 (\\S+) KeelMQ-").group(1);
    mqadmin.query("brokerStatus -b " + broker, "^brokerVersionDesc : KeelMQ-.*^putTps : \\d");
    mqadmin.query("getBrokerConfig -c DefaultCluster", "^brokerClusterName = DefaultCluster$");
  }

  private void create() throws Exception {
    mqadmin.change("updateTopic -c DefaultCluster -r 1 -w 1" + topic, "create topic to .* success");
    mqadmin.change("updateTopic -r 2 -w 2 -b " + broker + topic, "create topic to .* success");
    mqadmin.query("topicRoute -l" + topic, "keelmq \\S+ 2 2 6 DefaultCluster keelmq-2 \\S+ 0 2 2");
    mqadmin.query("topicList", "^" + name + "$");
    mqadmin.query("topicClusterList" + topic, "^DefaultCluster$");

    mqadmin.change("updateSubGroup -c DefaultCluster -r 3" + group, "group to .* success");
    mqadmin.query("getConsumerConfig" + group, "^groupName = " + name + "$.*^retryMaxTimes = 3$");
  }

  @SuppressWarnings("deprecation") // A consumer commits by itself only after 10 s.
  private void sendAndConsume() throws Exception {
    producer = new DefaultMQProducer(name, Scenario.signature(), true, null);
    producer.setHeartbeatBrokerInterval(2_000);
    scenario.started(producer);
    for (String body : BODIES) {
      Message message = scenario.message(body);
      message.setTags("paid");
      message.setKeys("key-" + body);
      sent.add(Scenario.ordered(() -> producer.send(message, queue(0))));
    }
    consumer = scenario.consumer(name);
    consumer.subscribe(name, "paid");
    got = Scenario.listen(consumer);
    Scenario.expectBodies(BODIES, got);
    Scenario.await(
        "the consumer's offset",
        () -> consumer.getOffsetStore().readOffset(queue(0), ReadOffsetType.READ_FROM_MEMORY) == 3);
    consumer.getOffsetStore().persist(queue(0));
  }

  private void clients() throws Exception {
    String id = consumer.buildMQClientId();
    mqadmin.query(
        "consumerConnection" + group, id + " \\S+ JAVA V\\d.*^" + name + " paid$.*CLUSTERING");
    mqadmin.query(
        "consumerStatus -i " + id + group, "#Consumer Offset#.*^" + name + " keelmq 0 3 ");
    mqadmin.query("producerConnection" + group + topic, producer.buildMQClientId() + " \\S+ JAVA");
  }

  private void progress() throws Exception {
    mqadmin.query("topicStatus" + topic, "^keelmq 0 0 3 \\d{4}-.*^keelmq 1 0 0 ");
    mqadmin.query("consumerProgress -s true" + group, "^" + name + " keelmq 0 3 3 \\d+\\.\\d+");
    mqadmin.query("consumerProgress", "^" + name + " 1 V\\S+ PUSH CLUSTERING \\d+ 0$");
    mqadmin.query("topicList -c", "^DefaultCluster " + name + " " + name + " ");
    mqadmin.query("statsAll" + topic, "^" + name + " " + name + " 0 ");
    mqadmin.query("brokerConsumeStats -b " + broker, "^" + name + " " + name + " keelmq 0 3 3 0 ");
  }

  private void messages() throws Exception {
    SendResult rope = sent.get(1);
    String details =
        "\\[paid].*\\[key-rope].*Queue Offset: 1$.*consumerGroup=%s, trackType=CONSUMED,.*BODY: rope"
            .formatted(name);
    // The command takes a topic from version 5 on.
    boolean isOld = MQVersion.getVersionDesc(MQVersion.CURRENT_VERSION).startsWith("V4");
    String byId = "queryMsgById -i " + rope.getOffsetMsgId() + (isOld ? "" : topic);
    mqadmin.query(byId, details);
    mqadmin.query("queryMsgByUniqueKey -i " + rope.getMsgId() + topic, details);
    mqadmin.query("queryMsgByOffset -b keelmq -i 0 -o 1" + topic, details);
    // Only one row, although the tool asks both broker names.
    mqadmin.query(
        "queryMsgByKey -k key-rope" + topic,
        "\\A#[^\\n]+ " + rope.getMsgId() + " 0 1[^\\n]*\\n\\z");
    mqadmin.query("printMsg" + topic, "BODY: anchor$.*BODY: rope$.*BODY: sail$");
    mqadmin.query("consumeMessage -b keelmq -i 0 -o 2" + topic, "\\AConsume ok [^\\n]*BODY: sail$");

    got.clear();
    mqadmin.query(byId + group + " -d " + consumer.buildMQClientId(), "consumeResult=CR_SUCCESS");
    awaitBody("rope");
  }

  private void sends() throws Exception {
    mqadmin.query("sendMessage -b keelmq -i 1 -c paid -p oar" + topic, "^keelmq 1 SEND_OK ");
    awaitBody("oar");

    // The client drops a trace that it cannot send in time. The object keeps its id.
    Message traced = scenario.message("traced");
    Scenario.await(
        "the trace of a send",
        () -> {
          String id = Scenario.ordered(() -> producer.send(traced, queue(1))).getMsgId();
          producer.getTraceDispatcher().flush();
          return Mqadmin.shows(
              mqadmin.run("queryMsgTraceById -i " + id), "^Pub " + name + " .* success");
        });
  }

  private void offsetsWithoutMembers() throws Exception {
    String copy = " -g " + name + "-copy";
    mqadmin.change("cloneGroupOffset -s " + name + " -d " + name + "-copy" + topic, "success");
    mqadmin.query("consumerProgress" + copy, "^" + name + " keelmq 0 3 3 0 ");
    mqadmin.change("resetOffsetByTime -s 1" + copy + topic, "^keelmq 0 0 ");
    mqadmin.query("consumerProgress" + copy, "^" + name + " keelmq 0 3 0 3 ");
    mqadmin.change("skipAccumulatedMessage" + copy + topic, "^keelmq 0 3 ");
    mqadmin.query("consumerProgress" + copy, "^" + name + " keelmq 0 3 3 0 ");
  }

  /** Only a group of kind offset allows broadcasts, so that setting shows the kind. */
  private void modes() throws Exception {
    String copy = " -g " + name + "-copy";
    String mode = "setConsumeMode -c DefaultCluster" + topic;
    mqadmin.refused(mode + group + " -m POP", "has members");
    for (String each : List.of("POP", "PULL")) {
      for (String one : List.of(copy, " -g " + name + "-unused")) {
        mqadmin.change(mode + one + " -m " + each, "success");
        mqadmin.query(
            "getConsumerConfig" + one, "^consumeBroadcastEnable = " + each.equals("PULL"));
      }
      mqadmin.query("consumerProgress" + copy, "^" + name + " keelmq 0 3 3 0 ");
    }
  }

  private void offsetsWithAMember() throws Exception {
    got.clear();
    mqadmin.change("resetOffsetByTime -s 1" + group + topic, "^keelmq 0 0 ");
    awaitBody("anchor");
  }

  private void delete() throws Exception {
    String perm = "updateTopicPerm -c DefaultCluster" + topic;
    mqadmin.change(perm + " -p 6", "success");
    mqadmin.refused(perm + " -p 4", "keelmq acl");

    String deleteGroup = "deleteSubGroup -c DefaultCluster" + group;
    mqadmin.refused(deleteGroup, "has 1 members");
    consumer.shutdown();
    producer.shutdown();
    mqadmin.query("consumerProgress", "^" + name + " 0 OFFLINE ");
    mqadmin.change(deleteGroup, "delete subscription group .* success");
    mqadmin.change("deleteTopic -c DefaultCluster" + topic, "from NameServer success");
    mqadmin.query("topicList", "\\A(?!.*^(%RETRY%)?" + name + "$).*^%RETRY%" + name + "-copy$");
  }

  private void awaitBody(String body) throws Exception {
    Scenario.await(body, () -> got.stream().map(Scenario::body).anyMatch(body::equals));
  }

  private MessageQueue queue(int number) {
    return new MessageQueue(name, "keelmq", number);
  }
}
