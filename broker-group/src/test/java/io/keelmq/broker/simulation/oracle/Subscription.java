package io.keelmq.broker.simulation.oracle;

import io.keelmq.v1.ConsumerGroupKind;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A consumer group on a topic: which messages it is owed, and how far it has come with each. Times
 * are those of {@link Model#now}.
 *
 * <p>A group that starts at the latest message does so at one moment, between the first request of
 * a member and the first complete answer. It may or may not get the messages of that time.
 */
public final class Subscription {

  /** The settings of the consumer group. */
  public record Settings(ConsumerGroupKind kind, boolean fifo, boolean fromLatest) {}

  /** How far the group has come with one message. */
  static final class Progress {
    boolean delivered;
    final Set<String> consumers = new LinkedHashSet<>();

    /** The group got a later message first, which it may do if no filter wanted this one. */
    boolean overtaken;

    /** A consumer has finished its work on the message, and acknowledges it. */
    boolean processed;

    /** When a broker confirmed the acknowledgement. */
    long settledAt = Model.NEVER;

    int settledAttempt = Integer.MAX_VALUE;
  }

  private final String consumerGroup;
  private final ModelTopic topic;
  private final Settings settings;
  private final Map<Sent, Progress> progress = new LinkedHashMap<>();
  private final Set<Sent> held = new LinkedHashSet<>();
  private boolean holdsNext;
  private boolean startsByPop;
  private boolean keepsQueueOrder;
  private Optional<String> passableTag = Optional.empty();

  long requestedAt = Model.NEVER;
  long startedAt = Model.NEVER;

  /** A group that starts while its topic changes may also get earlier messages. */
  boolean startIsExact = true;

  Subscription(String consumerGroup, ModelTopic topic, Settings settings) {
    this.consumerGroup = consumerGroup;
    this.topic = topic;
    this.settings = settings;
  }

  public String consumerGroup() {
    return consumerGroup;
  }

  public ModelTopic topic() {
    return topic;
  }

  public Settings settings() {
    return settings;
  }

  /** Lets the consumers fail to finish the next message that they get, until {@link #release}. */
  public void holdNext() {
    holdsNext = true;
  }

  /** The group is created from the earliest message, and only its pops ask for the latest one. */
  public void leaveStartToPops() {
    startsByPop = true;
  }

  /** If the group is FIFO, the messages of a queue that have no message group count as one. */
  public void keepQueueOrder() {
    keepsQueueOrder = true;
  }

  /** The group has no filter for this tag at first. */
  public void allowPassing(String tag) {
    passableTag = Optional.of(tag);
  }

  public boolean hasProcessed(Sent message) {
    return progress(message).processed;
  }

  public void gotBy(String consumer, Sent message) {
    progress(message).consumers.add(consumer);
  }

  /** The names of the streams and POP consumers that have got a message. */
  public Set<String> consumersOf(Sent message) {
    return progress(message).consumers;
  }

  public boolean wasDelivered(Sent message) {
    return progress(message).delivered;
  }

  public boolean wasOvertaken(Sent message) {
    return progress(message).overtaken;
  }

  public boolean isCreatedFromLatest() {
    return settings.fromLatest() && !startsByPop;
  }

  public boolean hasStarted() {
    return startedAt != Model.NEVER;
  }

  public void release() {
    holdsNext = false;
    held.clear();
  }

  public boolean isHeld(Sent message) {
    return held.contains(message);
  }

  void delivered(Sent message) {
    Progress its = progress(message);
    its.delivered = true;
    if (holdsNext && !its.processed) {
      holdsNext = false;
      held.add(message);
    }
  }

  Progress progress(Sent message) {
    return progress.computeIfAbsent(message, any -> new Progress());
  }

  /** Whether the group must get the message, once it is stored. */
  boolean isOwed(Sent message) {
    return !message.purged
        && !message.isUndone
        && (!settings.fromLatest() || message.sentAt > startedAt);
  }

  /** Whether the group must not get the message. */
  boolean isBeforeStart(Sent message) {
    // A broker group that a move tells of a pop's start skips nothing.
    return isCreatedFromLatest() && startIsExact && message.acknowledgedAt < requestedAt;
  }

  /** The messages that a FIFO group has to process before this one. */
  Stream<Sent> before(Sent message, Place place) {
    return keepsQueueOrder && message.messageGroup().isEmpty()
        ? topic.messages.stream()
            .filter(other -> other.messageGroup().isEmpty() && other.isBefore(place))
        : message.earlier();
  }

  boolean mayPass(Sent message) {
    return passableTag.equals(Optional.of(message.tag())) && !progress(message).delivered;
  }

  /** Whether the message is held, or has to wait for one that is. */
  boolean isBlocked(Sent message) {
    if (settings.fifo() && message.messageGroup().isEmpty()) {
      // It keeps the order of its queue, which may have replaced that of the held message.
      return held.stream().anyMatch(other -> other.messageGroup().isEmpty());
    }
    return isHeld(message) || (settings.fifo() && message.earlier().anyMatch(this::isHeld));
  }

  /** The messages that the group is owed and has not processed. */
  Stream<Sent> open() {
    return topic.messages.stream()
        .filter(message -> !message.isGivenUp || message.place.isPresent())
        .filter(message -> isOwed(message) && !progress(message).processed);
  }

  @Override
  public String toString() {
    return "consumer group %s %s".formatted(consumerGroup, settings);
  }
}
