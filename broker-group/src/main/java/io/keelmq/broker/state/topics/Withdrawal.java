package io.keelmq.broker.state.topics;

import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.StateRecords.ConsumerGroup;
import io.keelmq.broker.state.model.StateRecords.Failure;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.v1.log.WithdrawMessage;
import java.util.Optional;
import java.util.function.Function;

/** A command that parks or skips a message, with what both kinds of consumer groups need of it. */
public record Withdrawal(WithdrawMessage command, Topic topic, ConsumerGroup group) {
  /** Makes the checks that do not depend on the message, and then lets the group's kind decide. */
  public static Outcome apply(
      TableReads tables,
      DeadLetterTopics deadLetterTopics,
      WithdrawMessage command,
      Function<Withdrawal, Outcome> decide) {
    Optional<Topic> topic = Topics.find(tables, command.getTopic());
    if (topic.isEmpty()) {
      return Topics.notFound(command.getTopic());
    }
    if (!topic.get().has(command.getQueue())) {
      return ConsumerGroups.queueNotFound(topic.get(), command.getQueue());
    }
    Optional<ConsumerGroup> group = ConsumerGroups.findNamed(tables, command.getConsumerGroup());
    if (group.isEmpty()) {
      return ConsumerGroups.notFound(command.getConsumerGroup());
    }
    var withdrawal = new Withdrawal(command, topic.get(), group.get());
    return withdrawal.check(tables, deadLetterTopics).orElseGet(() -> decide.apply(withdrawal));
  }

  private Optional<Outcome> check(TableReads tables, DeadLetterTopics deadLetterTopics) {
    if (command.getReason().length() > Limits.MAX_ERROR
        || command.getSamePollCount() > Limits.MAX_SETTLEMENTS) {
      return Outcome.invalid(
          "expected a reason of at most %s characters, and at most %s leases"
              .formatted(Limits.MAX_ERROR, Limits.MAX_SETTLEMENTS));
    }
    if (offset() < 0 || offset() >= Queues.find(tables, topic.id(), at().queue()).endOffset()) {
      return Optional.of(notStored());
    }
    if (!Subscriptions.exists(tables, group.id(), topic.id())) {
      return Optional.of(refused("has not begun to consume the topic"));
    }
    if (command.getPark() && topic.name().startsWith(Names.DEAD_LETTERS)) {
      return Outcome.invalid("a dead letter cannot be parked: skip it instead");
    }
    return command.getPark()
        ? deadLetterTopics.checkCapacity(Names.DEAD_LETTERS + group.name())
        : Optional.empty();
  }

  public Subscription at() {
    return new Subscription(topic.id(), group.id(), command.getQueue());
  }

  public long offset() {
    return command.getOffset();
  }

  /** For the dead letter. */
  public Failure failure(int attempts) {
    return new Failure(DeadLetterReason.PARKED, attempts, command.getReason());
  }

  public Outcome notStored() {
    return Outcome.rejected(
        Rejection.OFFSET_OUT_OF_RANGE,
        "queue %s of topic %s has no message at offset %s"
            .formatted(command.getQueue(), topic.name(), offset()));
  }

  public Outcome finished() {
    return refused("has finished it already: `keelmq message explain` shows how");
  }

  public Outcome tooMany() {
    return refused(
        "has yet to pass %s parked or skipped messages of the queue: let it consume, or reset it"
            .formatted(Limits.MAX_WITHDRAWN));
  }

  /**
   * @param why continues the name of the group
   */
  public Outcome refused(String why) {
    return Outcome.rejected(
        Rejection.NOT_WITHDRAWABLE,
        "offset %s of queue %s of topic %s: consumer group %s %s"
            .formatted(offset(), command.getQueue(), topic.name(), group.name(), why));
  }
}
