package io.keelmq.client.migrate.copy;

import io.keelmq.client.Inspector;
import io.keelmq.client.migrate.source.Bisection;
import io.keelmq.client.migrate.source.SourceCursor;
import io.keelmq.client.migrate.source.SourceQueue;
import java.io.IOException;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * How far a queue is copied.
 *
 * @param target the queue of KeelMQ that takes the copies
 * @param position each message of RocketMQ before it is copied or reported
 * @param searchOffset in that queue: copies of later messages can only be here, beyond, or in a
 *     queue that has replaced it
 */
public record Checkpoint(
    SourceQueue from,
    int target,
    SourceCursor.Position position,
    long searchOffset,
    long copies,
    Prefix prefix) {
  private static final String KEY = " queue ";

  /**
   * The beginning of a queue of KeelMQ in which all messages are copies, in their order. It stops
   * growing at the first direct send. A group that moves must not start beyond it, because it
   * cannot have consumed that message in RocketMQ.
   *
   * @param queue the first target. In those that replace it, a group starts at the first message
   * @param endOffset in KeelMQ
   * @param sourceEnd in RocketMQ: one after the original of the last copy
   * @param unbroken this many copies at the end have consecutive originals
   */
  public record Prefix(int queue, long endOffset, long sourceEnd, long unbroken) {
    Prefix with(int target, long offset, long sourceOffset) {
      return target == queue && offset == endOffset
          ? new Prefix(
              queue, offset + 1, sourceOffset + 1, sourceOffset == sourceEnd ? unbroken + 1 : 1)
          : this;
    }
  }

  /** Those of a topic. */
  public static Map<SourceQueue, Checkpoint> read(Journal journal, String topic) {
    var found = new LinkedHashMap<SourceQueue, Checkpoint>();
    journal
        .below(topic + KEY)
        .forEach((name, numbers) -> {
          int slash = name.lastIndexOf('/');
          var queue =
              new SourceQueue(
                  topic, name.substring(0, slash), Integer.parseInt(name.substring(slash + 1)));
          found.put(
              queue,
              new Checkpoint(
                  queue,
                  numbers.get(2).intValue(),
                  SourceCursor.Position.of(numbers),
                  numbers.get(3),
                  numbers.get(4),
                  new Prefix(
                      numbers.get(5).intValue(), numbers.get(6), numbers.get(7), numbers.get(8))));
        });
    return found;
  }

  /**
   * The brokers from which some of the topics are copied. Name servers forget one that is down.
   *
   * @param only empty: all topics
   */
  static Set<String> brokers(Journal journal, Collection<String> only) {
    var brokers = new TreeSet<String>();
    Collection<String> topics =
        only.isEmpty()
            ? journal.below("").keySet().stream()
                .map(key -> key.split(" ", 2)[0])
                .distinct()
                .toList()
            : only;
    topics.forEach(
        topic -> read(journal, topic).keySet().forEach(queue -> brokers.add(queue.broker())));
    return brokers;
  }

  void write(Journal journal) {
    journal.put(
        from.topic() + KEY + from.name(),
        List.of(
            position.offset(),
            position.lastStoreMillis(),
            (long) target,
            searchOffset,
            copies,
            (long) prefix.queue(),
            prefix.endOffset(),
            prefix.sourceEnd(),
            prefix.unbroken()));
  }

  Checkpoint withCopy(long offset, long sourceOffset) {
    return new Checkpoint(
        from, target, position, offset + 1, copies + 1, prefix.with(target, offset, sourceOffset));
  }

  Checkpoint withTarget(int next) {
    return new Checkpoint(from, next, position, 0, copies, prefix);
  }

  Checkpoint withPosition(SourceCursor.Position reached) {
    return new Checkpoint(from, target, reached, searchOffset, copies, prefix);
  }

  /**
   * The copies from this offset of RocketMQ on have lost their originals, so they count as direct
   * sends.
   */
  Checkpoint withoutOriginals(Inspector inspector, long sourceOffset) throws IOException {
    var shorter =
        new Prefix(
            prefix.queue(),
            translate(inspector, sourceOffset),
            Math.min(sourceOffset, prefix.sourceEnd()),
            0);
    return new Checkpoint(from, target, position, searchOffset, copies, shorter);
  }

  /**
   * The highest offset in the prefix's queue from which a consumer gets all copies from {@code
   * sourceOffset} on, and all direct sends. It reads messages only if the copies have a gap after
   * that offset.
   */
  public long translate(Inspector inspector, long sourceOffset) throws IOException {
    long distance = Math.max(0, prefix.sourceEnd() - sourceOffset);
    if (distance <= prefix.unbroken()) {
      return prefix.endOffset() - distance;
    }
    var queue = new TargetQueue(inspector, from.topic(), prefix.queue());
    return Bisection.first(
        Math.max(0, prefix.endOffset() - distance),
        prefix.endOffset() - prefix.unbroken(),
        at ->
            queue
                .get(at)
                .filter(found ->
                    Copies.origin(found.getMessage(), from).orElse(sourceOffset) >= sourceOffset)
                .isPresent());
  }

  /** At most this many copies from before {@code sourceOffset} follow its translation. */
  public long repeated(long sourceOffset) {
    return Math.max(0, Math.min(copies - prefix.endOffset(), sourceOffset - prefix.sourceEnd()));
  }
}
