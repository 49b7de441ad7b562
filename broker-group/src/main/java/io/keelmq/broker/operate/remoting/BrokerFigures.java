package io.keelmq.broker.operate.remoting;

import com.google.protobuf.ByteString;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.FrameCodec;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import io.keelmq.v1.GetTrafficRequest;
import io.keelmq.v1.TrafficCounts;
import io.keelmq.v1.TrafficFlow;
import io.keelmq.v1.TrafficPeriod;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.ToLongFunction;

/** The settings, status and rates of a broker, under RocketMQ's names. Thread-safe. */
record BrokerFigures(
    ToolCluster cluster,
    ClusterTraffic traffic,
    String version,
    Path dataFolder,
    long startMillis) {

  /** Parts and counters that KeelMQ lacks. The exporter drops a status without one of them. */
  private static final List<String> ABSENT_FIGURES =
      List.of(
          "commitLogMaxOffset",
          "commitLogMinOffset",
          "dispatchBehindBytes",
          "dispatchMaxBuffer",
          "getMessageEntireTimeMax",
          "pageCacheLockTimeMills",
          "pullThreadPoolQueueCapacity",
          "pullThreadPoolQueueHeadWaitTimeMills",
          "pullThreadPoolQueueSize",
          "putMessageEntireTimeMax",
          "queryThreadPoolQueueCapacity",
          "queryThreadPoolQueueHeadWaitTimeMills",
          "queryThreadPoolQueueSize",
          "remainHowManyDataToFlush",
          "remainTransientStoreBufferNumbs",
          "sendThreadPoolQueueCapacity",
          "sendThreadPoolQueueHeadWaitTimeMills",
          "sendThreadPoolQueueSize",
          "startAcceptSendRequestTimeStamp");

  /** The names of the classes in {@link TrafficCounts#getStoreTimesList}. */
  private static final List<String> STORE_TIMES =
      List.of(
          "<=0ms",
          "0~10ms",
          "10~50ms",
          "50~100ms",
          "100~200ms",
          "200~500ms",
          "500ms~1s",
          "1~2s",
          "2~3s",
          "3~4s",
          "4~5s",
          "5~10s",
          "10s~");

  /** Only the settings that mean the same in KeelMQ. */
  Answer config(Request request) {
    RemotingContext context = cluster.context();
    String properties =
        """
        autoCreateSubscriptionGroup=true
        autoCreateTopicEnable=%b
        brokerClusterName=%s
        brokerIP1=%s
        brokerName=%s
        enablePropertyFilter=true
        flushDiskType=SYNC_FLUSH
        keelmqNode=%s
        listenPort=%s
        messageDelayLevel=%s
        timerMaxDelaySec=%s
        transactionCheckInterval=%s
        transactionCheckMax=%s
        transactionTimeOut=%s
        """
            .formatted(
                context.options().createsTopics(),
                context.options().cluster(),
                context.address().host(),
                cluster.addressee(request).ownName(),
                context.node(),
                context.address().port(),
                context.options().delayLevels().text(),
                context.rocketmq().maxRemotingDelay().toSeconds(),
                context.port().checks().schedule().intervalMillis(),
                context.port().checks().schedule().maxChecks(),
                context.port().checks().firstOfRemoting().toMillis());
    return Answer.OK.withBody(ByteString.copyFromUtf8(properties));
  }

  Answer status(Request request) {
    // The page of the cluster must open also while a broker does not answer.
    List<TrafficCounts> counts =
        cluster.addressee(request).isFirstOfAll()
            ? traffic.collect(GetTrafficRequest.getDefaultInstance())
            : List.of();
    File disk = dataFolder.toFile();
    long total = disk.getTotalSpace();
    long free = disk.getUsableSpace();
    String used = Double.toString(total == 0 ? 0 : 1 - (double) free / (double) total);
    Duration up = Duration.ofMillis(Math.max(0, cluster.context().wall().millis() - startMillis));
    var table = new RemotingJson();
    ABSENT_FIGURES.forEach(name -> table.put(name, "0"));
    table
        .put("brokerActive", "true")
        .put("brokerVersion", Integer.toString(FrameCodec.SERVER_VERSION))
        .put("brokerVersionDesc", "KeelMQ-" + version)
        .put("bootTimestamp", Long.toString(startMillis))
        .put(
            "runtime",
            "[ %s days, %s hours, %s minutes, %s seconds ]"
                .formatted(up.toDays(), up.toHoursPart(), up.toMinutesPart(), up.toSecondsPart()))
        .put("commitLogDiskRatio", used)
        .put("consumeQueueDiskRatio", used)
        .put("commitLogDirCapacity", "Total : %s B, Free : %s B.".formatted(total, free))
        // RocketMQ's word for an unknown time.
        .put("earliestMessageTimeStamp", "-1");
    putTraffic(table, counts);
    return Answer.OK.withBody(new RemotingJson().put("table", table).bytes());
  }

  Answer statistics(Request request) {
    String name = request.text("statsName");
    var all = GetTrafficRequest.getDefaultInstance();
    Flows flows =
        switch (name) {
          case "BROKER_PUT_NUMS" -> Flows.stored(counts(request, all));
          case "BROKER_GET_NUMS" -> Flows.delivered(counts(request, all));
          case "TOPIC_PUT_NUMS", "TOPIC_PUT_SIZE" -> Flows.stored(countsOfTopic(request));
          case "GROUP_GET_NUMS", "GROUP_GET_SIZE", "SNDBCK_PUT_NUMS" ->
              Flows.delivered(countsOfGroup(request));
          default ->
              throw ToolCluster.refusal(
                  "there are no statistics %.64s: see the broker's metrics page".formatted(name));
        };
    ToLongFunction<TrafficPeriod> counter =
        switch (name) {
          case "TOPIC_PUT_SIZE", "GROUP_GET_SIZE" -> TrafficPeriod::getBytes;
          case "SNDBCK_PUT_NUMS" -> TrafficPeriod::getSentBack;
          default -> TrafficPeriod::getMessages;
        };
    return Answer.OK.withBody(flows.statistics(counter).bytes());
  }

  private static void putTraffic(RemotingJson table, List<TrafficCounts> counts) {
    Flows stored = Flows.stored(counts);
    Flows delivered = Flows.delivered(counts);
    putDays(table, "msgPutTotal", stored);
    putDays(table, "msgGetTotal", delivered);
    long messages = stored.sum(TrafficFlow::getMessages);
    long bytes = stored.sum(TrafficFlow::getBytes);
    String deliveries = delivered.threeRates();
    table
        .put("putMessageTimesTotal", Long.toString(messages))
        .put("putMessageSizeTotal", Long.toString(bytes))
        .put("putMessageAverageSize", Long.toString(bytes / Math.max(1, messages)))
        .put("putMessageDistributeTime", storeTimes(counts))
        .put("putTps", stored.threeRates())
        .put("getFoundTps", deliveries)
        .put("getTotalTps", deliveries)
        .put("getTransferredTps", deliveries)
        // The spelling before 5.0.
        .put("getTransferedTps", deliveries)
        .put("getMissTps", "0.0 0.0 0.0");
  }

  private static void putDays(RemotingJson table, String prefix, Flows flows) {
    table
        .put(prefix + "TodayNow", Long.toString(flows.sum(TrafficFlow::getMessages)))
        .put(prefix + "TodayMorning", Long.toString(flows.sum(TrafficFlow::getMessagesBeforeToday)))
        .put(
            prefix + "YesterdayMorning",
            Long.toString(flows.sum(TrafficFlow::getMessagesBeforeYesterday)));
  }

  private static String storeTimes(List<TrafficCounts> counts) {
    var text = new StringJoiner(" ");
    for (int i = 0; i < STORE_TIMES.size(); i++) {
      long messages = 0;
      for (TrafficCounts part : counts) {
        messages += i < part.getStoreTimesCount() ? part.getStoreTimes(i) : 0;
      }
      text.add("[" + STORE_TIMES.get(i) + "]:" + messages);
    }
    return text.toString();
  }

  private List<TrafficCounts> countsOfTopic(Request request) {
    String topic = request.topic("statsKey");
    return CallerView.of(request).seesTopic(topic)
        ? counts(request, GetTrafficRequest.newBuilder().setTopic(topic).build())
        : List.of();
  }

  private List<TrafficCounts> countsOfGroup(Request request) {
    String key = request.text("statsKey");
    int at = key.indexOf('@');
    if (at < 1) {
      throw ToolCluster.refusal("statsKey %.300s: expected TOPIC@GROUP".formatted(key));
    }
    String topic = request.scope().topic(key.substring(0, at));
    String group = request.scope().group(key.substring(at + 1));
    var view = CallerView.of(request);
    return view.seesTopic(topic) && view.seesGroup(group)
        ? counts(
            request, GetTrafficRequest.newBuilder().setTopic(topic).setConsumerGroup(group).build())
        : List.of();
  }

  /** After a refusal the exporter leaves a metric out, which is better than a part of it. */
  private List<TrafficCounts> counts(Request request, GetTrafficRequest subject) {
    if (cluster.addressee(request).isSecondName()) {
      return List.of();
    }
    List<TrafficCounts> counts = traffic.collect(subject);
    if (counts.stream().anyMatch(TrafficCounts::getUnknown)) {
      throw ToolCluster.refusal(
          "a broker does not answer, or has too many topics and groups to count this one");
    }
    return counts;
  }
}
