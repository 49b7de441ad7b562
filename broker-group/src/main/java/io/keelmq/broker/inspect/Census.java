package io.keelmq.broker.inspect;

import io.keelmq.broker.model.GroupKind;
import io.keelmq.broker.model.Topic;
import io.keelmq.broker.state.StateView;
import io.keelmq.broker.state.StateView.ConsumerGroup;
import io.keelmq.broker.state.StateView.Cursor;
import io.keelmq.broker.state.StateView.Progress;
import io.keelmq.broker.state.StateView.QueueBounds;
import io.keelmq.broker.state.StateView.StoredRun;
import io.keelmq.v1.Backlog;
import io.keelmq.v1.TopicActivity;
import io.keelmq.v1.TopicType;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * The topics and backlogs of one broker group, counted from its rows. Immutable.
 *
 * @param logIndex the last entry that was applied before the count
 */
record Census(
    long logIndex, Map<Long, OfTopic> topics, List<ConsumerGroup> groups, Map<Pair, OfPair> pairs) {
  static final Census NONE = new Census(-1, Map.of(), List.of(), Map.of());

  private static final int MAX_PENDING_RUNS = 10_000;
  private static final int MAX_LEASES = 500;

  /** A consumer group at a topic. */
  record Pair(long groupId, long topicId) {}

  /**
   * @param stored messages that the topic ever had
   */
  record OfTopic(TopicActivity activity, long stored) {}

  /**
   * @param oldestMillis when the oldest message of the lag was stored
   * @param owned messages that clients hold, in the first leases of each queue
   * @param consumed the messages that are not in the lag; comparable within an epoch
   */
  record OfPair(
      Backlog backlog, GroupKind kind, long oldestMillis, long owned, long consumed, long epoch) {}

  static Census of(StateView state) {
    long logIndex = state.applied().index();
    boolean anyPending = state.heldCounts().waiting() > 0;
    var bounds = new HashMap<Long, Map<Integer, QueueBounds>>();
    var topics = new LinkedHashMap<Long, OfTopic>();
    for (Topic topic : state.topics()) {
      var queues = new HashMap<Integer, QueueBounds>();
      topic.ownQueues().forEach(queue -> queues.put(queue, state.bounds(topic.id(), queue)));
      bounds.put(topic.id(), queues);
      boolean mayHavePending =
          anyPending && (topic.type().takesDelayed() || topic.type().takesHalf());
      topics.put(
          topic.id(),
          count(
              topic,
              queues.values(),
              mayHavePending
                  ? state.held(topic.id(), Optional.empty(), MAX_PENDING_RUNS)
                  : List.of()));
    }
    List<ConsumerGroup> groups = state.consumerGroups();
    var pairs = new LinkedHashMap<Pair, OfPair>();
    for (ConsumerGroup group : groups) {
      // The rows of a deleted topic are removed later.
      state.progress(group.name()).stream()
          .filter(at -> topics.containsKey(at.topicId()))
          .collect(Collectors.groupingBy(Progress::topicId))
          .forEach(
              (topicId, progress) ->
                  pairs.put(
                      new Pair(group.id(), topicId),
                      count(state, group, topics.get(topicId), bounds.get(topicId), progress)));
    }
    return new Census(logIndex, topics, groups, pairs);
  }

  private static OfTopic count(
      Topic topic, Collection<QueueBounds> queues, List<StateView.HeldRun> pending) {
    var activity =
        TopicActivity.newBuilder()
            .setTopic(topic.name())
            .setType(TopicType.valueOf(topic.type().name()))
            .setQueues(queues.size());
    long stored = 0;
    for (QueueBounds queue : queues) {
      stored += queue.endOffset();
      activity.setMessages(activity.getMessages() + queue.endOffset() - queue.firstOffset());
    }
    for (StateView.HeldRun held : pending) {
      if (held.half()) {
        if (activity.getHalf() == 0) {
          activity.setOldestHalfMillis(held.run().timeMillis());
        }
        activity.setHalf(activity.getHalf() + held.run().count());
      } else {
        activity.setDelayed(activity.getDelayed() + held.run().count());
      }
    }
    return new OfTopic(activity.build(), stored);
  }

  private static OfPair count(
      StateView state,
      ConsumerGroup group,
      OfTopic topic,
      Map<Integer, QueueBounds> bounds,
      List<Progress> progress) {
    var backlog =
        Backlog.newBuilder().setConsumerGroup(group.name()).setTopic(topic.activity().getTopic());
    long oldestMillis = Long.MAX_VALUE;
    long ends = 0;
    long owned = 0;
    var all = new HashMap<Integer, Progress>();
    // An offset group has no row for a queue before its first commit there.
    bounds
        .keySet()
        .forEach(queue -> all.put(queue, new Progress(progress.get(0).topicId(), queue, 0, 0)));
    progress.forEach(at -> all.replace(at.queue(), at));
    for (Progress at : all.values()) {
      QueueBounds queue = bounds.get(at.queue());
      Cursor cursor =
          (group.kind() == GroupKind.LEASE
                  ? state.cursor(group.id(), at.topicId(), at.queue())
                  : Optional.<Cursor>empty())
              .orElse(new Cursor(0, at.committedOffset(), 0, 0, 0, 0));
      long ready =
          cursor.ready()
              + Math.max(0, queue.endOffset() - Math.max(queue.firstOffset(), cursor.nextOffset()));
      long lag = ready + cursor.leased() + cursor.blocked() + cursor.waiting();
      backlog
          .setLag(backlog.getLag() + lag)
          .setReady(backlog.getReady() + ready)
          .setInFlight(backlog.getInFlight() + cursor.leased())
          .setBlocked(backlog.getBlocked() + cursor.blocked())
          .setWaiting(backlog.getWaiting() + cursor.waiting());
      // What retention deletes is not consumed.
      ends += queue.endOffset() - Math.max(0, queue.firstOffset() - cursor.nextOffset());
      if (cursor.leased() > 0) {
        owned +=
            state
                .leased(group.id(), at.topicId(), at.queue(), Optional.empty(), MAX_LEASES)
                .stream()
                .filter(batch -> !batch.clientId().isEmpty())
                .mapToLong(batch -> batch.offsets().size())
                .sum();
      }
      if (lag > 0) {
        for (StoredRun run :
            state.runs(
                at.topicId(), at.queue(), Math.max(queue.firstOffset(), at.committedOffset()), 1)) {
          oldestMillis = Math.min(oldestMillis, run.timeMillis());
        }
      }
    }
    return new OfPair(
        backlog.build(),
        group.kind(),
        oldestMillis,
        owned,
        ends - backlog.getLag(),
        progress.get(0).epoch());
  }
}
