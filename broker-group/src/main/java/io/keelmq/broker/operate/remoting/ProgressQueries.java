package io.keelmq.broker.operate.remoting;

import io.keelmq.common.ResourceNames;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import io.keelmq.route.QueueChain;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.LocateResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** How far consumer groups of both kinds have come, and which topics they consume. Thread-safe. */
record ProgressQueries(ToolCluster cluster) {
  /** A row has at most 450 bytes, and a frame 16 MiB. */
  private static final int MAX_ROWS = 30_000;

  /** Tools take an empty table for an error, unless the group has members. */
  Answer ofGroup(Request request) {
    String group = request.group("consumerGroup");
    var view = CallerView.of(request);
    Set<String> asked =
        request.find("topicList").or(() -> request.find("topic")).stream()
            .flatMap(names -> Stream.of(names.split(";", -1)))
            .filter(name -> !name.isBlank())
            .map(request.scope()::topic)
            .collect(Collectors.toSet());
    Predicate<String> topics =
        topic -> (asked.isEmpty() || asked.contains(topic)) && view.seesTopic(topic);
    // The dashboard lists the rows of both names one after the other.
    List<ChainProgress> queues =
        cluster.addressee(request).isSecondName()
            ? List.of()
            : withUnconsumed(queues(group, topics), asked.stream().filter(topics).sorted());
    checkRows(queues.size());
    double rate = Rates.ifKnown(cluster, request).consumed(group::equals, topics);
    return Answer.OK.withBody(table(view, queues, rate, new StoreTimes(cluster.context())).bytes());
  }

  Answer ofAllGroups(Request request) {
    var view = CallerView.of(request);
    var rates = new Rates(cluster.activity());
    var times = new StoreTimes(cluster.context());
    var tables = new ArrayList<RemotingJson>();
    var all = new ArrayList<ChainProgress>();
    for (ConsumerGroup each : cluster.admin().consumerGroups()) {
      String group = each.getConsumerGroup();
      if (view.seesInside(group) && (each.getFifo() || !request.isTrue("isOrder"))) {
        List<ChainProgress> queues = queues(group, view::seesTopic);
        all.addAll(queues);
        checkRows(all.size());
        RemotingJson table =
            table(view, queues, rates.consumed(group::equals, view::seesTopic), times);
        tables.add(
            new RemotingJson()
                .put(view.group(group), queues.isEmpty() ? List.of() : List.of(table)));
      }
    }
    return Answer.OK.withBody(
        new RemotingJson()
            .put("brokerAddr", cluster.context().address().toString())
            .put("consumeStatsList", tables)
            .put("totalDiff", all.stream().mapToLong(ChainProgress::lag).sum())
            .put("totalInflightDiff", all.stream().mapToLong(ChainProgress::leased).sum())
            .bytes());
  }

  Answer timeSpans(Request request) {
    String topic = request.topic("topic");
    ToolCluster.await(cluster.context().known(topic));
    List<ChainProgress> queues =
        cluster.addressee(request).isRepeat()
            ? List.of()
            : withUnconsumed(queues(request.group("group"), topic::equals), Stream.of(topic));
    var times = new StoreTimes(cluster.context());
    var spans = new ArrayList<RemotingJson>();
    for (ChainProgress queue : queues) {
      QueueChain chain = queue.chain();
      long next = queue.consumerOffset();
      long oldestOpen = queue.lag() == 0 ? 0 : times.at(topic, chain, next);
      LocateResponse ends = times.ends(topic, chain);
      long consumed = next == 0 ? ends.getFirstTimeMillis() : times.at(topic, chain, next - 1);
      long now = cluster.context().wall().millis();
      spans.add(
          new RemotingJson()
              .put("messageQueue", CallerView.of(request).queue(topic, chain.id()))
              .put("minTimeStamp", orUnknown(ends.getFirstTimeMillis()))
              .put("maxTimeStamp", orUnknown(ends.getLastTimeMillis()))
              .put("consumeTimeStamp", orUnknown(consumed))
              .put("delayTime", oldestOpen == 0 ? 0 : Math.max(0, now - oldestOpen)));
    }
    return Answer.OK.withBody(new RemotingJson().put("consumeTimeSpanSet", spans).bytes());
  }

  /** Broadcast consumers have no offsets, so the members count too. */
  Answer groupsOfTopic(Request request) {
    String topic = request.topic("topic");
    var groups = new TreeSet<>(ToolCluster.await(cluster.members().groupsOf(topic)));
    cluster.activity().getBacklogsList().stream()
        .filter(backlog -> backlog.getTopic().equals(topic))
        .forEach(backlog -> groups.add(backlog.getConsumerGroup()));
    var view = CallerView.of(request);
    List<String> names = groups.stream().filter(view::seesGroup).map(view::group).toList();
    return Answer.OK.withBody(new RemotingJson().put("groupList", names).bytes());
  }

  Answer topicsOfGroup(Request request) {
    var view = CallerView.of(request);
    List<String> names =
        queues(request.group("group"), view::seesTopic).stream()
            .map(queue -> view.topic(queue.topic()))
            .distinct()
            .toList();
    return Answer.OK.withBody(new RemotingJson().put("topicList", names).bytes());
  }

  private List<ChainProgress> queues(String group, Predicate<String> topics) {
    return ChainProgress.of(
        cluster.group(group).stream()
            .flatMap(described -> described.getQueuesList().stream())
            .filter(each -> topics.test(each.getTopic()))
            .toList(),
        cluster.context()::chains);
  }

  /**
   * Adds the queues of named topics that the group has not consumed. Connectors look up there where
   * a new group starts.
   */
  private List<ChainProgress> withUnconsumed(List<ChainProgress> consumed, Stream<String> named) {
    Set<String> known = consumed.stream().map(ChainProgress::topic).collect(Collectors.toSet());
    var all = new ArrayList<>(consumed);
    named
        .filter(topic -> ResourceNames.isTopic(topic) && !known.contains(topic))
        .flatMap(topic -> cluster.topic(topic).stream())
        .forEach(topic -> {
          ToolCluster.requireWhole(topic.getUnreachableGroupsList());
          all.addAll(ChainProgress.ofNewGroup(topic));
          checkRows(all.size());
        });
    return all;
  }

  /** RocketMQ's word for an unknown time in a span. */
  private static long orUnknown(long millis) {
    return millis > 0 ? millis : -1;
  }

  private static void checkRows(int rows) {
    if (rows > MAX_ROWS) {
      throw ToolCluster.refusal(
          "the answer would have more than " + MAX_ROWS + " queues: name a group and a topic");
    }
  }

  private static RemotingJson table(
      CallerView view, List<ChainProgress> queues, double rate, StoreTimes times) {
    var table = new RemotingJson();
    for (ChainProgress queue : queues) {
      long next = queue.consumerOffset();
      table.put(
          view.queue(queue.topic(), queue.chain().id()),
          new RemotingJson()
              .put("brokerOffset", next + queue.lag())
              .put("consumerOffset", next)
              .put("pullOffset", next + queue.leased())
              .put("lastTimestamp", times.at(queue.topic(), queue.chain(), next - 1)));
    }
    return new RemotingJson().put("consumeTps", rate).put("offsetTable", table);
  }
}
