package io.keelmq.broker.state.model;

import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * The settings of a topic.
 *
 * @param id never reused, so that rows of a deleted topic are not mistaken for those of a new topic
 *     with the same name
 * @param queues number of queues in all broker groups together; they are numbered from 0
 * @param retentionMillis how long a message can be read; 0: for ever
 * @param retentionBytes size limit for the records of one queue, beyond which its oldest messages
 *     are deleted; 0: no limit
 * @param spread which broker group has each queue; empty if this group has them all
 * @param brokerChoosesQueue whether brokers ignore the queue that a Remoting producer has chosen
 * @param growths those that were recent at the last growth, oldest first
 * @param liteExpiryMillis in a lite topic, how long a name lasts after its last send; 0: for ever
 */
public record Topic(
    long id,
    String name,
    TopicType type,
    int queues,
    long retentionMillis,
    long retentionBytes,
    Optional<Spread> spread,
    boolean brokerChoosesQueue,
    Deduplication deduplication,
    List<Growth> growths,
    long liteExpiryMillis) {

  /**
   * The only queue of a lite topic. Its names are consumed independently, so more would gain
   * nothing.
   */
  public static final int LITE_QUEUE = 0;

  public Topic {
    growths = List.copyOf(growths);
  }

  /** A topic whose producers choose their queues. */
  public Topic(
      long id,
      String name,
      TopicType type,
      int queues,
      long retentionMillis,
      long retentionBytes,
      Optional<Spread> spread) {
    this(
        id,
        name,
        type,
        queues,
        retentionMillis,
        retentionBytes,
        spread,
        false,
        Deduplication.DEFAULT,
        List.of(),
        0);
  }

  public boolean isLite() {
    return type == TopicType.LITE;
  }

  /** The error for a request about the names of a topic of another type. */
  public String whyNotLite() {
    return "topic " + name + " is of type " + type + ": only topics of type LITE have names";
  }

  /** Whether this broker group has the queue. */
  public boolean has(int queue) {
    return spread.isPresent() ? spread.get().has(queue) : queue >= 0 && queue < queues;
  }

  /** Whether this broker group has the queue, and the queue takes new messages. */
  public boolean takes(int queue) {
    return spread.isPresent() ? spread.get().takes(queue) : has(queue);
  }

  /** See {@link Spread#isSealed}. */
  public boolean isSealed(int queue) {
    return spread.isPresent() && spread.get().isSealed(queue);
  }

  /** The queues of this broker group, ascending. */
  public List<Integer> ownQueues() {
    return spread.map(Spread::own).orElseGet(() -> IntStream.range(0, queues).boxed().toList());
  }

  /** The number of queues that take new messages, in all broker groups together. */
  public int openQueues() {
    return isInCatalogue() ? spread.get().heads().size() : queues;
  }

  /** {@link #ownQueues} without one that has not opened, and may still go to another group. */
  public List<Integer> readableQueues() {
    int opening = spread.map(known -> known.moves().opening()).orElse(-1);
    return ownQueues().stream().filter(queue -> queue != opening).toList();
  }

  /** The version of the spread; 0 if the catalogue does not have the topic. */
  public long version() {
    return spread.map(Spread::version).orElse(0L);
  }

  /** Whether the catalogue has the topic, so that it is changed in all broker groups together. */
  public boolean isInCatalogue() {
    return spread.filter(known -> known.version() > 0).isPresent();
  }

  /** {@link #whyNot} for answers that no replica stores. */
  public String explainMissing(int queue) {
    return spread.isPresent() && !isInCatalogue() && !has(queue)
        ? "topic " + name + " has queue " + (queues - 1) + " in this broker group, not " + queue
        : whyNot(queue);
  }

  /**
   * Why this broker group does not have the queue, as the beginning of a sentence. The state
   * machine stores this text in rejections, so it changes only with a feature level.
   */
  public String whyNot(int queue) {
    return spread
        .flatMap(known -> known.groupOf(queue))
        .map(group -> "queue " + queue + " of topic " + name + " is in broker group " + group)
        .orElseGet(() ->
            isInCatalogue() && queue >= 0 && queue < queues
                ? "queue " + queue + " of topic " + name + " was removed with its broker group"
                : "topic " + name + " has queues 0 to " + (queues - 1) + ", not " + queue);
  }

  public Topic withRetentionMillis(long millis) {
    return new Topic(
        id,
        name,
        type,
        queues,
        millis,
        retentionBytes,
        spread,
        brokerChoosesQueue,
        deduplication,
        growths,
        liteExpiryMillis);
  }

  public Topic withId(long other) {
    return new Topic(
        other,
        name,
        type,
        queues,
        retentionMillis,
        retentionBytes,
        spread,
        brokerChoosesQueue,
        deduplication,
        growths,
        liteExpiryMillis);
  }
}
