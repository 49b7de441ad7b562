import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.impl.MQClientManager;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.common.message.MessageRequestMode;
import org.apache.rocketmq.remoting.protocol.admin.ConsumeStats;
import org.apache.rocketmq.remoting.protocol.body.QueueTimeSpan;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.apache.rocketmq.tools.admin.DefaultMQAdminExt;

/**
 * Sends the requests of tools about one topic and one consumer group, and prints the answers.
 * Either of them may be missing.
 */
record Asking(Scenario scenario, DefaultMQAdminExt admin, String topic, String group) {
  private static final long TIMEOUT = Scenario.TIMEOUT_MILLIS;

  /** A request to a broker that a tool has chosen. */
  interface ToBroker {
    void send(String address) throws Exception;
  }

  /** The addresses by the names of the brokers. */
  TreeMap<String, String> masters() throws Exception {
    var masters = new TreeMap<String, String>();
    admin
        .examineBrokerClusterInfo()
        .getBrokerAddrTable()
        .forEach((name, broker) -> masters.put(name, broker.getBrokerAddrs().get(0L)));
    return masters;
  }

  String broker() throws Exception {
    return masters().firstEntry().getValue();
  }

  MessageQueue queue(int id) throws Exception {
    return new MessageQueue(topic, masters().firstKey(), id);
  }

  void atAllMasters(ToBroker request) throws Exception {
    for (String address : masters().values()) {
      request.send(address);
    }
  }

  void change(String subject, ToBroker request) throws Exception {
    saw(
        subject,
        () -> {
          atAllMasters(request);
          return "succeeds";
        });
  }

  void aboutTheTopic() throws Exception {
    saw("route", () -> admin.examineTopicRouteInfo(topic).getQueueDatas().get(0).getPerm());
    saw("topic is listed", () -> admin.fetchAllTopicList().getTopicList().contains(topic));
    saw(
        "topic has settings",
        () -> admin.getAllTopicConfig(broker(), TIMEOUT).getTopicConfigTable().containsKey(topic));
    saw("queues", () -> admin.examineTopicConfig(broker(), topic).getReadQueueNums());
    saw(
        "ranges",
        () ->
            byQueue(
                admin.examineTopicStats(broker(), topic).getOffsetTable(),
                its ->
                    List.of(
                        its.getMinOffset(),
                        its.getMaxOffset(),
                        time(its.getLastUpdateTimestamp()))));
    saw("first offset", () -> admin.minOffset(queue(0)));
    saw("end offset", () -> admin.maxOffset(queue(0)));
    saw("offset of an early time", () -> admin.searchOffset(queue(0), 1));
    saw("offset of a late time", () -> admin.searchOffset(queue(0), Long.MAX_VALUE / 2));
    saw("first time", () -> time(admin.earliestMsgStoreTime(queue(0))));
    saw("unknown key", () -> admin.queryMessage(topic, "unknown", 32, 0, Long.MAX_VALUE));
    saw("unknown address", () -> api().viewMessage(broker(), topic, Long.MAX_VALUE, TIMEOUT));
    saw("producers", () -> api().getProducerConnectionList(broker(), topic + "-none", TIMEOUT));
  }

  void aboutTheGroup() throws Exception {
    saw(
        "settings of the group",
        () -> settings(admin.examineSubscriptionGroupConfig(broker(), group)));
    saw(
        "groups of the topic",
        () -> api().queryTopicConsumeByWho(broker(), topic, TIMEOUT).getGroupList());
    saw(
        "topics of the group",
        () -> api().queryTopicsByConsumer(broker(), group, TIMEOUT).getTopicList());
    saw("progress", () -> progress(admin.examineConsumeStats(group)));
    saw("progress in the topic", () -> progress(admin.examineConsumeStats(group, topic)));
    saw(
        "progress among all groups",
        () ->
            admin.fetchConsumeStatsInBroker(broker(), false, TIMEOUT).getConsumeStatsList().stream()
                .flatMap(groups -> groups.getOrDefault(group, List.of()).stream())
                .map(Asking::progress)
                .toList());
    saw("time spans", () -> spans(admin.queryConsumeTimeSpan(topic, group)));
    saw(
        "time spans at a broker",
        () -> api().queryConsumeTimeSpan(broker(), topic, group, TIMEOUT) != null);
    saw("members", () -> admin.examineConsumerConnectionInfo(group, broker()));
    saw(
        "state of a member",
        () -> api().getConsumerRunningInfo(broker(), group, "c", false, TIMEOUT));
    saw(
        "offsets of members",
        () -> api().invokeBrokerToGetConsumerStatus(broker(), topic, group, "", TIMEOUT));
    saw(
        "deliveries",
        () ->
            admin
                .viewBrokerStatsData(broker(), "GROUP_GET_NUMS", topic + "@" + group)
                .getStatsDay()
                .getSum());
  }

  /** In RocketMQ some of these create the group, so they come after the queries. */
  void changes() throws Exception {
    String copy = group + "-copy";
    saw(
        "copy",
        () -> {
          admin.cloneGroupOffset(group, copy, topic, true);
          return progress(admin.examineConsumeStats(broker(), copy, null, TIMEOUT));
        });
    saw("reset", () -> byQueue(admin.resetOffsetByTimestamp(topic, group, -1, true), its -> its));
    saw(
        "commit",
        () -> {
          admin.updateConsumeOffset(broker(), group, queue(0), 0);
          return "succeeds";
        });
    saw(
        "settings of one group",
        () -> settings(api().getSubscriptionGroupConfig(broker(), group, TIMEOUT)));
    change(
        "mode",
        broker ->
            admin.setMessageRequestMode(broker, topic, group, MessageRequestMode.PULL, 0, TIMEOUT));
    change("deletion of the group", broker -> admin.deleteSubscriptionGroup(broker, group, true));
    change("deletion of the topic", broker -> admin.deleteTopicInBroker(Set.of(broker), topic));
    saw(
        "deletion of the route",
        () -> {
          admin.deleteTopicInNameServer(Set.of(scenario.nameServers().split(";")), topic);
          admin.deleteKvConfig("ORDER_TOPIC_CONFIG", topic);
          return "succeeds";
        });
  }

  MQClientAPIImpl api() {
    return MQClientManager.getInstance().getOrCreateMQClientInstance(admin).getMQClientAPIImpl();
  }

  /** For each queue, the offsets of the consumer and the broker, and the last consumed time. */
  static Map<Integer, Object> progress(ConsumeStats stats) {
    return byQueue(
        stats.getOffsetTable(),
        its ->
            List.of(its.getConsumerOffset(), its.getBrokerOffset(), time(its.getLastTimestamp())));
  }

  static String settings(SubscriptionGroupConfig config) {
    return config == null
        ? "none"
        : "enabled %b, orderly %b, retries %d"
            .formatted(
                config.isConsumeEnable(),
                config.isConsumeMessageOrderly(),
                config.getRetryMaxTimes());
  }

  private void saw(String subject, Callable<?> call) throws Exception {
    scenario.sawAnswer(subject, call);
  }

  /** For each queue, the times of its first, last and last consumed message. */
  private static List<String> spans(Collection<QueueTimeSpan> spans) {
    return spans.stream()
        .map(span ->
            "%d=[%s, %s, %s]"
                .formatted(
                    span.getMessageQueue().getQueueId(),
                    time(span.getMinTimeStamp()),
                    time(span.getMaxTimeStamp()),
                    time(span.getConsumeTimeStamp())))
        .sorted()
        .toList();
  }

  private static <T> Map<Integer, Object> byQueue(
      Map<MessageQueue, T> table, Function<T, Object> shown) {
    var rows = new TreeMap<Integer, Object>();
    table.forEach((queue, row) -> rows.put(queue.getQueueId(), shown.apply(row)));
    return rows;
  }

  private static String time(long millis) {
    return millis > 0 ? "time" : Long.toString(millis);
  }
}
