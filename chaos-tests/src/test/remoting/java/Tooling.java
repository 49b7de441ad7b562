import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/** The scenarios of README.md for programs that use {@code DefaultMQAdminExt}. */
final class Tooling {
  static final Map<String, Scenario.Steps> ALL =
      Map.of(
          "no-topic", scenario -> new Tooling(scenario).noTopic(),
          "no-group", scenario -> new Tooling(scenario).noGroup(),
          "empty-topic", scenario -> new Tooling(scenario).emptyTopic(),
          "new-group", scenario -> new Tooling(scenario).newGroup(),
          "one-commit", scenario -> new Tooling(scenario).oneCommit(),
          "definitions", scenario -> new Tooling(scenario).definitions(),
          "cluster", scenario -> new Tooling(scenario).cluster());

  private static final int QUEUES = 2;
  private static final int READ_AND_WRITE = 6;
  private static final long TIMEOUT = Scenario.TIMEOUT_MILLIS;

  private final Scenario scenario;
  private final DefaultMQAdminExt admin;
  private final String topic;
  private final String group;
  private final Asking ask;

  private Tooling(Scenario scenario) throws Exception {
    this.scenario = scenario;
    this.admin = Mqadmin.library(scenario);
    this.topic = scenario.name() + "-topic";
    this.group = scenario.name() + "-group";
    this.ask = new Asking(scenario, admin, topic, group);
  }

  private void noTopic() throws Exception {
    createGroup();
    ask.aboutTheTopic();
    ask.aboutTheGroup();
    ask.changes();
  }

  private void noGroup() throws Exception {
    createTopic(Map.of());
    sendThree();
    ask.aboutTheGroup();
    ask.changes();
  }

  private void emptyTopic() throws Exception {
    createTopic(Map.of());
    createGroup();
    ask.aboutTheTopic();
    ask.aboutTheGroup();
    ask.changes();
  }

  private void newGroup() throws Exception {
    createTopic(Map.of());
    createGroup();
    String id = sendThree().getOffsetMsgId().split(",")[0];
    ask.aboutTheTopic();
    ask.aboutTheGroup();
    scenario.sawAnswer(
        "delivery to a member",
        () -> ask.api().consumeMessageDirectly(ask.broker(), group, "c", topic, id, TIMEOUT));
    ask.changes();
  }

  /** The group has an offset in only one of the queues. */
  private void oneCommit() throws Exception {
    createTopic(Map.of());
    createGroup();
    sendThree();
    admin.updateConsumeOffset(ask.broker(), group, ask.queue(0), 1);
    Scenario.await(
        "the group", () -> admin.queryTopicConsumeByWho(topic).getGroupList().contains(group));
    ask.aboutTheGroup();
    ask.change("deletion without offsets", broker -> admin.deleteSubscriptionGroup(broker, group));
    createGroup();
    scenario.sawAnswer(
        "progress after it", () -> Asking.progress(admin.examineConsumeStats(group, topic)));
    admin.updateConsumeOffset(ask.broker(), group, ask.queue(0), 2);
    ask.changes();
  }

  private void definitions() throws Exception {
    // OpenMessaging Benchmark creates such topics.
    createTopic(Map.of("+queue.type", "BatchCQ"));
    scenario.saw("offset of a batch", sendThree().getQueueOffset());
    scenario.saw("attributes", new TreeMap<>(topicConfig(topic).getAttributes()));

    String plain = topic + "-plain";
    put("a topic", topic(plain, Map.of()));
    put("the same topic", topic(plain, Map.of()));
    TopicConfig read = topicConfig(plain);
    read.setReadQueueNums(3);
    read.setWriteQueueNums(3);
    put("its settings with more queues", read);
    scenario.saw("queues", topicConfig(plain).getWriteQueueNums());
    for (String attribute :
        List.of(
            "+message.type=NORMAL",
            "+message.type=FIFO",
            "+message.type=UNSPECIFIED",
            "+message.type=other",
            "+queue.type=SimpleCQ",
            "+queue.type=other",
            "+cleanup.policy=DELETE",
            "+reserve.time=48",
            "+reserve.time=other",
            "+other=1")) {
      String[] sides = attribute.split("=");
      put(attribute, topic(topic + attribute.replaceAll("\\W", "-"), Map.of(sides[0], sides[1])));
    }
    put("-reserve.time", topic(topic + "-reserve-time-48", Map.of("-reserve.time", "")));
    put("another type", topic(topic + "-message-type-NORMAL", Map.of("+message.type", "DELAY")));
    put("more read queues", new TopicConfig(topic + "-uneven", 4, QUEUES, READ_AND_WRITE));

    createGroup();
    SubscriptionGroupConfig settings = admin.examineSubscriptionGroupConfig(ask.broker(), group);
    settings.setRetryMaxTimes(3);
    put("a group's settings with fewer retries", settings);
    scenario.saw(
        "group", Asking.settings(admin.examineSubscriptionGroupConfig(ask.broker(), group)));
    settings.setGroupName("no name");
    put("a group with an invalid name", settings);
  }

  private void cluster() throws Exception {
    String broker = ask.broker();
    scenario.saw("clusters", admin.examineBrokerClusterInfo().getClusterAddrTable().keySet());
    scenario.saw("its name", admin.getBrokerConfig(broker).getProperty("brokerClusterName"));
    scenario.saw("active", admin.fetchBrokerRuntimeStats(broker).getTable().get("brokerActive"));
    scenario.sawAnswer(
        "topics of another cluster", () -> admin.fetchTopicsByCLuster("other").getTopicList());
    scenario.saw(
        "system topics have TBW102 and the cluster",
        ask.api()
            .getSystemTopicList(TIMEOUT)
            .getTopicList()
            .containsAll(List.of("TBW102", "DefaultCluster")));
    scenario.saw(
        "a missing producer group is listed",
        admin.getAllProducerInfo(broker).getData().containsKey(group));
    scenario.sawOutcome("unknown statistics", () -> admin.viewBrokerStatsData(broker, "X", "x"));
    scenario.sawOutcome("dead letters", () -> admin.examineTopicStats("%DLQ%" + group));
    scenario.sawOutcome("retries of no group", () -> admin.examineTopicStats("%RETRY%" + group));
  }

  private static TopicConfig topic(String name, Map<String, String> attributes) {
    var config = new TopicConfig(name, QUEUES, QUEUES, READ_AND_WRITE);
    config.setAttributes(new HashMap<>(attributes));
    return config;
  }

  private TopicConfig topicConfig(String name) throws Exception {
    return admin.examineTopicConfig(ask.broker(), name);
  }

  private void put(String subject, TopicConfig config) throws Exception {
    ask.change(subject, broker -> admin.createAndUpdateTopicConfig(broker, config));
  }

  private void put(String subject, SubscriptionGroupConfig config) throws Exception {
    ask.change(subject, broker -> admin.createAndUpdateSubscriptionGroupConfig(broker, config));
  }

  private void createTopic(Map<String, String> attributes) throws Exception {
    ask.atAllMasters(broker -> admin.createAndUpdateTopicConfig(broker, topic(topic, attributes)));
    awaitListed(topic);
  }

  /** With its retry topic, which RocketMQ would create for its first consumer. */
  private void createGroup() throws Exception {
    var config = new SubscriptionGroupConfig();
    config.setGroupName(group);
    var retries = new TopicConfig("%RETRY%" + group, 1, 1, READ_AND_WRITE);
    ask.atAllMasters(broker -> admin.createAndUpdateSubscriptionGroupConfig(broker, config));
    ask.atAllMasters(broker -> admin.createAndUpdateTopicConfig(broker, retries));
    awaitListed(retries.getTopicName());
  }

  private void awaitListed(String name) throws Exception {
    Scenario.await(name, () -> admin.fetchAllTopicList().getTopicList().contains(name));
  }

  /** Sends a batch to queue 0. Queue 1 stays empty. */
  private SendResult sendThree() throws Exception {
    DefaultMQProducer producer = scenario.producer();
    List<Message> batch =
        List.of("a", "b", "c").stream()
            .map(body -> new Message(topic, body.getBytes(StandardCharsets.UTF_8)))
            .toList();
    SendResult sent = Scenario.ordered(() -> producer.send(batch, ask.queue(0), TIMEOUT));
    Scenario.await("the batch", () -> admin.maxOffset(ask.queue(0)) == batch.size());
    return sent;
  }
}
