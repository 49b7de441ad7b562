package io.keelmq.broker.state.machine;

import io.keelmq.broker.state.model.Guard;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.topics.ConsumerGroups;
import io.keelmq.broker.state.topics.Topics;
import java.util.Optional;

/** Compares the ids of topics and consumer groups with a {@link Guard}. Stateless. */
final class Guards {

  private Guards() {}

  /** A name that does not exist passes, because the change itself reports that. */
  static Optional<Reply.Rejected> check(TableReads tables, Guard guard) {
    return Topics.find(tables, guard.topic())
        .filter(topic -> topic.id() >= guard.nextId())
        .map(topic -> "topic " + guard.topic())
        .or(
            () ->
                ConsumerGroups.find(tables, guard.consumerGroup())
                    .filter(group -> group.id() >= guard.nextId())
                    .map(group -> "consumer group " + guard.consumerGroup()))
        .map(
            subject ->
                new Reply.Rejected(
                    Rejection.NEWER_THAN_PREVIEW,
                    subject
                        + " is not the one of the preview: it was created since, or its broker group did not answer then. Look at it again"));
  }
}
