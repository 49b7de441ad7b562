package io.keelmq.broker.simulation.oracle;

import com.google.protobuf.ByteString;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.v1.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** A message that an application has given to a producer. Times are those of {@link Model#now}. */
public final class Sent {

  public static final String USUAL_TAG = "usual";

  /** Every third message has it. */
  public static final String RARE_TAG = "rare";

  static final String BODY_PREFIX = "body of ";

  private final ModelTopic topic;
  private final int number;
  private final String messageGroup;

  /** The message before it in its message group. */
  final Optional<Sent> previous;

  final long sentAt;
  final List<Effect.Ending> endings = new ArrayList<>();
  boolean purged;

  /** A restore has lost it, and its producer has not stored it again. */
  boolean isUndone;

  /** All groups had committed it in the backup from which the cluster was last restored. */
  boolean isCommittedInBackup;

  /** Whether its producer does not repeat it, so that it may never be stored. */
  boolean isSentOnce;

  boolean isGivenUp;

  /** Its position in the order in which all messages were stored. */
  long storedNumber;

  long acknowledgedAt = Model.NEVER;
  Optional<Place> place = Optional.empty();

  Sent(ModelTopic topic, int number, String messageGroup, Optional<Sent> previous, long sentAt) {
    this.topic = topic;
    this.number = number;
    this.messageGroup = messageGroup;
    this.previous = previous;
    this.sentAt = sentAt;
  }

  public String id() {
    return topic.name() + "-" + number;
  }

  ModelTopic topic() {
    return topic;
  }

  /** Empty if it has none. */
  public String messageGroup() {
    return messageGroup;
  }

  /** Empty until it is stored. */
  public Optional<Place> place() {
    return place;
  }

  public String tag() {
    return number % 3 == 2 ? RARE_TAG : USUAL_TAG;
  }

  public Message toMessage() {
    return Message.newBuilder()
        .setMessageId(id())
        .setMessageGroup(messageGroup)
        .setTag(tag())
        .setBody(ByteString.copyFromUtf8(BODY_PREFIX + id()))
        .build();
  }

  /** The earlier messages of its message group, the latest first. */
  public Stream<Sent> earlier() {
    return Stream.iterate(previous, Optional::isPresent, each -> each.orElseThrow().previous)
        .map(Optional::orElseThrow);
  }

  /**
   * Whether it is stored before another message in the same queue. In a topic that has only ever
   * had one open queue, a queue with a lower number was replaced by the other one.
   */
  boolean isBefore(Place other) {
    return place
        .filter(own ->
            own.queue() == other.queue()
                ? own.offset() < other.offset()
                : topic.queues() == 1 && own.queue() < other.queue())
        .isPresent();
  }

  @Override
  public String toString() {
    return "%s (message group \"%s\", %s)"
        .formatted(id(), messageGroup, place.map(Place::toString).orElse("not stored"));
  }
}
