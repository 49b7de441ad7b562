package io.keelmq.broker.operate.remoting;

import com.google.protobuf.ByteString;
import io.keelmq.access.Need;
import io.keelmq.broker.serve.remoting.RemotingContext;
import io.keelmq.broker.serve.remoting.members.Member;
import io.keelmq.client.StartAt;
import io.keelmq.remoting.Answer;
import io.keelmq.remoting.RemotingJson;
import io.keelmq.remoting.Request;
import io.keelmq.remoting.RequestCode;
import io.keelmq.route.QueueChain;
import io.keelmq.route.QueueChains;
import io.keelmq.v1.AccessRule.Action;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.LocateRequest;
import io.keelmq.v1.QueueProgress;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.TopicDescription;
import java.util.Map;
import java.util.TreeMap;

/**
 * Moves consumer groups, with or without members. Tools send a request to both broker names, and
 * only the first one acts: a second move would skip or repeat what was consumed in between.
 * Thread-safe.
 */
record ResetRequests(ToolCluster cluster) {
  /** As a time, the end of the queue. As a queue or an offset, none. */
  private static final int NOT_GIVEN = -1;

  Answer reset(Request request) {
    String topic = request.topic("topic");
    String group = request.group("group");
    int queue = request.smallNumber("queueId", NOT_GIVEN);
    // A request for one queue goes to one broker only.
    if (queue < 0 && cluster.addressee(request).isRepeat()) {
      return Answer.OK.withBody(table(request, topic, Map.of()));
    }
    Map<Integer, Long> targets = targets(request, topic, queue);
    boolean forced = queue >= 0 || request.isTrue("isForce");
    if (cluster.consumers(group).stream().anyMatch(Member::broadcast)) {
      resetBroadcast(request, table(request, topic, targets), forced);
      return Answer.OK.withBody(table(request, topic, targets));
    }
    var result = new TreeMap<>(targets);
    for (QueueProgress at : cluster.existingGroup(group).getQueuesList()) {
      long next = QueuePosition.consumerOffsetOf(at);
      // Without force, a group only moves back.
      if (!forced
          && at.getTopic().equals(topic)
          && targets.getOrDefault(at.getQueue(), next) > next) {
        targets.remove(at.getQueue());
        result.put(at.getQueue(), next);
      }
    }
    seek(group, topic, targets);
    return Answer.OK.withBody(table(request, topic, result));
  }

  Answer copy(Request request) {
    if (cluster.addressee(request).isRepeat()) {
      return Answer.OK;
    }
    String topic = request.topic("topic");
    String target = request.group("destGroup");
    var offsets = new TreeMap<Integer, Long>();
    for (QueueProgress at : cluster.existingGroup(request.group("srcGroup")).getQueuesList()) {
      if (at.getTopic().equals(topic)) {
        offsets.put(at.getQueue(), QueuePosition.consumerOffsetOf(at));
      }
    }
    if (offsets.isEmpty()) {
      return Answer.OK;
    }
    if (cluster.group(target).isEmpty()) {
      // A consumer creates its group with Sub alone.
      request.permit().require(Need.group(target, Action.CREATE, Action.SUB));
      cluster.admin().createConsumerGroup(target, ConsumerGroupKind.OFFSET);
    }
    seek(target, topic, offsets);
    return Answer.OK;
  }

  private Map<Integer, Long> targets(Request request, String topic, int onlyQueue) {
    TopicDescription description =
        cluster.topic(topic).orElseThrow(() -> RemotingContext.noTopic(topic));
    ToolCluster.requireWhole(description.getUnreachableGroupsList());
    long offset = onlyQueue < 0 ? NOT_GIVEN : request.number("offset", NOT_GIVEN);
    QueueChains chains = QueueChains.of(description.getTopic());
    if (offset != NOT_GIVEN && onlyQueue < chains.size()) {
      check(description, chains.get(onlyQueue), offset);
    }
    var targets = new TreeMap<Integer, Long>();
    for (QueueState queue : description.getQueuesList()) {
      if (onlyQueue < 0 || chains.idOf(queue.getQueue()) == onlyQueue) {
        targets.put(
            queue.getQueue(),
            offset == NOT_GIVEN
                ? offsetAt(topic, queue, request.number("timestamp"))
                : nearest(queue, offset - chains.offsetOf(queue.getQueue(), 0)));
      }
    }
    if (targets.isEmpty()) {
      throw ToolCluster.refusal("topic %s has no queue %d".formatted(topic, onlyQueue));
    }
    return targets;
  }

  private long offsetAt(String topic, QueueState queue, long millis) {
    if (millis == NOT_GIVEN) {
      return queue.getEndOffset();
    }
    var request =
        LocateRequest.newBuilder()
            .setTopic(topic)
            .setQueue(queue.getQueue())
            .setTimeMillis(Math.max(0, millis));
    return ToolCluster.locate(cluster.context().group(queue.getBrokerGroup()), request.build())
        .getOffsetAtTime();
  }

  private static void check(TopicDescription topic, QueueChain chain, long offset) {
    long first = chain.join(TopicQueries.byQueue(topic, QueueState::getFirstOffset));
    long end = chain.join(TopicQueries.byQueue(topic, QueueState::getEndOffset));
    if (offset < first || offset > end) {
      throw ToolCluster.refusal("offset %d: expected %d to %d".formatted(offset, first, end));
    }
  }

  private static long nearest(QueueState queue, long offset) {
    return Math.max(queue.getFirstOffset(), Math.min(offset, queue.getEndOffset()));
  }

  /** The brokers notify the members when they see the group's new epoch. */
  private void seek(String group, String topic, Map<Integer, Long> offsets) {
    if (offsets.isEmpty()) {
      return;
    }
    var starts = new TreeMap<Integer, StartAt>();
    offsets.forEach((queue, offset) -> starts.put(queue, StartAt.offset(offset)));
    cluster.admin().seek(group, topic, starts);
  }

  /** Broadcast consumers keep their offsets themselves, so the request is all that moves them. */
  private void resetBroadcast(Request request, ByteString table, boolean forced) {
    if (!forced) {
      throw ToolCluster.refusal(
          "the offsets of broadcast consumers are not known: force the reset");
    }
    Map<String, String> fields =
        Map.of(
            "topic", request.text("topic"),
            "group", request.text("group"),
            "timestamp", request.text("timestamp"),
            "isForce", "true");
    ToolCluster.await(
        cluster
            .members()
            .sendToGroup(request.group("group"), RequestCode.OFFSETS_RESET, fields, table));
  }

  private ByteString table(Request request, String topic, Map<Integer, Long> offsets) {
    var table = new RemotingJson();
    offsets.keySet().stream()
        .map(cluster.context().chains(topic)::with)
        .distinct()
        .forEach(chain ->
            table.put(CallerView.of(request).queue(topic, chain.id()), chain.join(offsets)));
    return new RemotingJson().put("offsetTable", table).bytes();
  }
}
