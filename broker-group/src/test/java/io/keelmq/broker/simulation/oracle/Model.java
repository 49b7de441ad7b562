package io.keelmq.broker.simulation.oracle;

import com.google.protobuf.ByteString;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.v1.Message;
import io.keelmq.v1.MissedMessages;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * What applications have done and seen. Clients report each event, and the checks judge it in the
 * same step, before the model takes it in.
 */
public final class Model {

  static final long NEVER = Long.MAX_VALUE;

  /**
   * The moment of a backup.
   *
   * @param storedMessages how many were stored until then
   * @param committedMessages the commits of all groups had passed the first so many of them
   */
  public record Moment(long storedMessages, long committedMessages) {}

  private final Map<Promise, Check> checks = new EnumMap<>(Promise.class);
  private final Map<String, Sent> messages = new HashMap<>();
  final List<ModelTopic> topics = new ArrayList<>();
  final List<Subscription> subscriptions = new ArrayList<>();
  private long clock;
  private long storedMessages;
  private long committedMessages;

  public Model(Set<Promise> promises) {
    promises.forEach(promise -> checks.put(promise, promise.newCheck()));
  }

  /** A logical time: each call returns a later one. */
  public long now() {
    return ++clock;
  }

  public ModelTopic addTopic(String name) {
    var topic = new ModelTopic(name);
    topics.add(topic);
    return topic;
  }

  public Subscription subscribe(
      String consumerGroup, ModelTopic topic, Subscription.Settings settings) {
    var subscription = new Subscription(consumerGroup, topic, settings);
    subscriptions.add(subscription);
    return subscription;
  }

  /** An operator has asked for a change that may give the topic new queues. */
  public void changing(ModelTopic topic) {
    topic.changing = true;
    subscriptions.stream()
        .filter(
            each -> each.topic() == topic && each.requestedAt != NEVER && each.startedAt == NEVER)
        .forEach(each -> each.startIsExact = false);
  }

  /** An operator has chosen a cause for which the groups of a topic may miss messages. */
  public void deleting(ModelTopic topic, String cause) {
    topic.causes.putIfAbsent(cause, now());
  }

  /** All brokers have had the time to complete the changes of topics. */
  public void changesAreComplete() {
    topics.forEach(topic -> topic.changing = false);
  }

  public Sent send(ModelTopic topic, String messageGroup) {
    Sent message = topic.add(messageGroup, now());
    messages.put(message.id(), message);
    return message;
  }

  /** A message that its producer does not repeat. */
  public Sent sendOnce(ModelTopic topic, String messageGroup) {
    Sent message = send(topic, messageGroup);
    message.isSentOnce = true;
    return message;
  }

  /** A message of {@link #sendOnce} has failed, and may be stored or not. */
  public void gaveUp(Sent message) {
    message.isGivenUp = true;
  }

  public Sent find(ByteString body) {
    return find(body.toStringUtf8().substring(Sent.BODY_PREFIX.length()), body);
  }

  /** Finds the message that has this id and this body. */
  public Sent find(String id, ByteString body) {
    return Optional.ofNullable(messages.get(id))
        .filter(sent -> sent.toMessage().getBody().equals(body))
        .orElseThrow(() ->
            new IllegalStateException(
                "no application has sent " + id + " with " + body.toStringUtf8()));
  }

  /** Finds the messages in the records of a run. */
  public List<Sent> parse(ByteString records) {
    var found = new ArrayList<Sent>();
    try (InputStream in = records.newInput()) {
      while (in.available() > 0) {
        Message message = Message.parseDelimitedFrom(in);
        found.add(find(message.getMessageId(), message.getBody()));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return found;
  }

  /** The only event that applications do not see. It lets checks find a fault where it happens. */
  public void stored(Sent message, Place place) {
    judge(check -> check.stored(message, place));
    message.place = Optional.of(place);
    message.storedNumber = ++storedMessages;
    message.isUndone = false;
  }

  /** No consumer group has a lag. */
  public void allCommitted() {
    committedMessages = storedMessages;
  }

  public Moment moment() {
    return new Moment(storedMessages, committedMessages);
  }

  /** The cluster is back at a backup, and has lost the later messages. */
  public void restored(Moment backup) {

    committedMessages = backup.committedMessages();
    topics.forEach(topic ->
        topic.messages.forEach(message -> {
          message.isUndone |= message.storedNumber > backup.storedMessages();
          message.isCommittedInBackup =
              message.storedNumber > 0 && message.storedNumber <= backup.committedMessages();
        }));
  }

  /** The history says that a pending message is never delivered. */
  public void ended(Sent message, Effect.Ending ending) {
    message.endings.add(ending);
  }

  public void acknowledged(Sent message, Place place) {
    judge(check -> check.acknowledged(message, place));
    message.acknowledgedAt = now();
  }

  /** A member of the group is about to ask for messages. */
  public void requested(Subscription group) {
    if (group.requestedAt == NEVER) {
      group.requestedAt = now();
      group.startIsExact = !group.topic().changing;
    }
  }

  /** A member of the group has got an answer for all queues of the topic. */
  public void started(Subscription group) {
    group.startedAt = Math.min(group.startedAt, now());
  }

  public void received(Received received) {
    judge(check -> check.received(received));
    received.messages().forEach(received.by()::delivered);
  }

  public void processed(Subscription group, Sent message) {
    group.progress(message).processed = true;
  }

  /** A broker has confirmed the acknowledgement of a delivery, or the commit of an offset. */
  public void settled(Subscription group, Sent message, int attempt) {
    Subscription.Progress progress = group.progress(message);
    if (progress.settledAt == NEVER) {
      progress.settledAt = now();
      progress.settledAttempt = attempt;
    }
  }

  public void lagReported(Subscription group, long askedAt, long lag) {
    judge(check -> check.lagReported(group, askedAt, lag));
  }

  /**
   * @param queues those in which the group has a position
   */
  public void missedReported(
      Subscription group, long askedAt, MissedMessages missed, List<Integer> queues) {
    long answeredAt = now();
    judge(check -> check.missedReported(group, askedAt, answeredAt, missed, queues));
  }

  /**
   * @param unfinished a sentence for each queue that has yet to move
   */
  public void movesReported(List<String> unfinished) {
    judge(check -> check.movesReported(unfinished));
  }

  public void queuesReported(String topic, int queues) {
    judge(check -> check.queuesReported(topic, queues));
  }

  /** A change of the dead letters' retention is confirmed. */
  public void retentionSet(long millis) {
    judge(check -> check.retentionSet(millis));
  }

  public void retentionReported(int queue, long millis) {
    judge(check -> check.retentionReported(queue, millis));
  }

  /** A client got an error that does not ask it to try again. */
  public void failed(String client, String error) {
    judge(check -> check.failed(client, error));
  }

  /** A promise that is due in a stage, and is not fulfilled yet. */
  public Optional<Violation> unfulfilled(Stage stage) {
    return firstViolation(check -> check.missing(this, stage));
  }

  private void judge(Function<Check, Optional<String>> question) {
    Optional<Violation> violation = firstViolation(question);
    if (violation.isPresent()) {
      throw violation.get();
    }
  }

  private Optional<Violation> firstViolation(Function<Check, Optional<String>> question) {
    for (Map.Entry<Promise, Check> check : checks.entrySet()) {
      Optional<String> complaint = question.apply(check.getValue());
      if (complaint.isPresent()) {
        return Optional.of(new Violation(check.getKey(), complaint.get()));
      }
    }
    return Optional.empty();
  }
}
