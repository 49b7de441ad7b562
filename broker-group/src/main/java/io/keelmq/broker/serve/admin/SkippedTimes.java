package io.keelmq.broker.serve.admin;

import io.keelmq.broker.Replica;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Timeline;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.v1.SkippedTime;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;

/** Describes the time that a broker group has skipped, and what it deletes once it counts. */
final class SkippedTimes {

  private static final int MAX_COUNTED_QUEUES = 2_000;
  private static final int MAX_NAMED_TOPICS = 20;

  private SkippedTimes() {}

  /** Empty if no time waits for a confirmation. Reads rows. */
  static Optional<SkippedTime> of(Replica replica) {
    StateView state = replica.state();
    Timeline timeline = state.timeline();
    long nowMillis = replica.logTimeMillis();
    OptionalLong countsMillis = timeline.countsMillis(nowMillis);
    if (countsMillis.isEmpty()) {
      return Optional.empty();
    }
    var skipped =
        SkippedTime.newBuilder()
            .setMillis(timeline.unconfirmedMillis(nowMillis))
            .setCountsAtMillis(timeline.clockMillis(countsMillis.getAsLong()));
    var losses = new ArrayList<SkippedTime.Loss>();
    int queues = 0;
    for (Topic topic : state.topics()) {
      OptionalLong keepMillis = keepMillis(topic);
      if (keepMillis.isEmpty()) {
        continue;
      }
      if (queues >= MAX_COUNTED_QUEUES) {
        skipped.setIncomplete(true);
        break;
      }
      queues += topic.ownQueues().size();
      long fromMillis =
          timeline.confirmed(nowMillis).keptFromMillis(keepMillis.getAsLong(), nowMillis);
      long messages = countBefore(state, topic, timeline.clockMillis(fromMillis));
      if (messages > 0) {
        skipped.setMessages(skipped.getMessages() + messages);
        losses.add(
            SkippedTime.Loss.newBuilder().setTopic(topic.name()).setMessages(messages).build());
      }
    }
    losses.stream()
        .sorted(Comparator.comparingLong(SkippedTime.Loss::getMessages).reversed())
        .limit(MAX_NAMED_TOPICS)
        .forEach(skipped::addTopics);
    return Optional.of(skipped.build());
  }

  private static OptionalLong keepMillis(Topic topic) {
    return LongStream.of(topic.retentionMillis(), topic.liteExpiryMillis())
        .filter(millis -> millis > 0)
        .min();
  }

  private static long countBefore(StateView state, Topic topic, long clockMillis) {
    long messages = 0;
    for (int queue : topic.ownQueues()) {
      long end = state.offsetAt(topic.id(), queue, clockMillis);
      messages += state.countMessages(topic.id(), queue, 0, end);
    }
    return messages;
  }
}
