package io.keelmq.broker.operate.remoting;

import com.google.protobuf.ByteString;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.remoting.FrameCodec;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import java.io.File;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;

/** The settings, status and rates of a broker, under RocketMQ's names. Thread-safe. */
record BrokerFigures(ToolCluster cluster, String version, Path dataFolder, long startMillis) {

  /** Parts and counters that KeelMQ lacks. The exporter drops a status without one of them. */
  private static final List<String> ABSENT_FIGURES =
      List.of(
          "commitLogMaxOffset",
          "commitLogMinOffset",
          "dispatchBehindBytes",
          "dispatchMaxBuffer",
          "getMessageEntireTimeMax",
          "msgGetTotalTodayMorning",
          "msgGetTotalTodayNow",
          "msgGetTotalYesterdayMorning",
          "msgPutTotalTodayMorning",
          "msgPutTotalTodayNow",
          "msgPutTotalYesterdayMorning",
          "pageCacheLockTimeMills",
          "pullThreadPoolQueueCapacity",
          "pullThreadPoolQueueHeadWaitTimeMills",
          "pullThreadPoolQueueSize",
          "putMessageAverageSize",
          "putMessageEntireTimeMax",
          "putMessageSizeTotal",
          "putMessageTimesTotal",
          "queryThreadPoolQueueCapacity",
          "queryThreadPoolQueueHeadWaitTimeMills",
          "queryThreadPoolQueueSize",
          "remainHowManyDataToFlush",
          "remainTransientStoreBufferNumbs",
          "sendThreadPoolQueueCapacity",
          "sendThreadPoolQueueHeadWaitTimeMills",
          "sendThreadPoolQueueSize",
          "startAcceptSendRequestTimeStamp");

  /** Only the settings that mean the same in KeelMQ. */
  Answer config() {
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
                BrokerNames.FIRST,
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
    Rates rates = statusRates(request);
    String consumed = threeTimes(rates.consumed(group -> true, topic -> true));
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
        .put("putTps", threeTimes(rates.stored(topic -> true)))
        .put("getFoundTps", consumed)
        .put("getTotalTps", consumed)
        .put("getTransferredTps", consumed)
        // The spelling before 5.0.
        .put("getTransferedTps", consumed)
        .put("getMissTps", threeTimes(0))
        // RocketMQ's words for an unknown value.
        .put("earliestMessageTimeStamp", "-1")
        .put("putMessageDistributeTime", "null");
    return Answer.OK.withBody(new RemotingJson().put("table", table).bytes());
  }

  /** KeelMQ has rates of messages, and neither their sums nor rates of bytes. */
  Answer rates(Request request) {
    String name = request.text("statsName");
    String key = request.text("statsKey");
    var view = CallerView.of(request);
    Rates rates = Rates.of(cluster, request);
    double rate =
        switch (name) {
          case "BROKER_PUT_NUMS" -> rates.stored(view::seesTopic);
          case "BROKER_GET_NUMS" -> rates.consumed(view::seesGroup, view::seesTopic);
          case "TOPIC_PUT_NUMS" -> rates.stored(topicCalled(view, key));
          case "GROUP_GET_NUMS" -> {
            int at = key.indexOf('@');
            String wanted = request.scope().group(key.substring(at + 1));
            yield rates.consumed(
                group -> group.equals(wanted) && view.seesGroup(group),
                topicCalled(view, key.substring(0, Math.max(0, at))));
          }
          default ->
              throw ToolCluster.refusal(
                  "there are no statistics %.64s: see the broker's metrics page".formatted(name));
        };
    return Answer.OK.withBody(
        new RemotingJson()
            .put("statsMinute", period(rate))
            .put("statsHour", period(0))
            .put("statsDay", period(0))
            .bytes());
  }

  /** Tools list every broker, and only their first one has the cluster's rates, like a master. */
  private Rates statusRates(Request request) {
    return cluster.context().isFirstBrokerOf(request.connection())
        ? Rates.ifKnown(cluster, request)
        : Rates.NONE;
  }

  private static Predicate<String> topicCalled(CallerView view, String clientName) {
    String wanted = view.scope().topic(clientName);
    return topic -> topic.equals(wanted) && view.seesTopic(topic);
  }

  /** RocketMQ has the averages of three periods, and KeelMQ one rate. */
  private static String threeTimes(double rate) {
    return rate + " " + rate + " " + rate;
  }

  private static RemotingJson period(double rate) {
    return new RemotingJson().put("sum", 0).put("tps", rate).put("avgpt", 0);
  }
}
