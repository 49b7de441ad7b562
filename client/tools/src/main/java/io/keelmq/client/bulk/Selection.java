package io.keelmq.client.bulk;

import io.keelmq.client.Unavailable;
import io.keelmq.v1.Code;
import io.keelmq.v1.QueueState;
import io.keelmq.v1.TopicDescription;
import io.keelmq.v1.TopicLoss;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;

/**
 * The messages of a bulk action, by their offsets. It is fixed before the operator confirms it, so
 * messages that arrive afterwards are not part of it. Immutable.
 *
 * @param ranges in any order; the selection has them sorted, without empty ones and overlaps
 */
public record Selection(String topic, List<Range> ranges) {
  /** Offsets of one queue, {@code fromOffset} inclusive and {@code toOffset} exclusive. */
  public record Range(int queue, long fromOffset, long toOffset) {
    public Range {
      if (queue < 0 || fromOffset < 0 || toOffset < fromOffset) {
        throw new IllegalArgumentException(
            "queue %d, offsets %d to %d: expected numbers from 0, the lower offset first"
                .formatted(queue, fromOffset, toOffset));
      }
    }

    public long count() {
      return toOffset - fromOffset;
    }
  }

  public Selection {
    ranges = joined(ranges);
  }

  /**
   * All retained messages of a topic, without finished dead letters and the offsets of holes.
   *
   * @throws Unavailable if the description lacks the queues of a broker group
   */
  public static Selection all(TopicDescription topic) {
    if (topic.getUnreachableGroupsCount() > 0) {
      throw new Unavailable(
          Code.NO_LEADER,
          "the messages of %s cannot be counted, because these broker groups do not answer: %s"
              .formatted(
                  topic.getTopic().getTopic(),
                  String.join(", ", topic.getUnreachableGroupsList())));
    }
    return new Selection(
        topic.getTopic().getTopic(),
        topic.getQueuesList().stream().flatMap(queue -> open(queue).stream()).toList());
  }

  private static List<Range> open(QueueState queue) {
    var absent = new TreeMap<Long, Long>();
    queue
        .getFinishedList()
        .forEach(some -> absent.put(some.getFirst(), some.getFirst() + some.getCount()));
    queue.getHolesList().forEach(hole -> absent.put(hole.getFromOffset(), hole.getToOffset()));
    var ranges = new ArrayList<Range>();
    long from = queue.getFirstOffset();
    for (var some : absent.entrySet()) {
      ranges.add(new Range(queue.getQueue(), from, Math.max(from, some.getKey())));
      from = Math.max(from, some.getValue());
    }
    ranges.add(new Range(queue.getQueue(), from, Math.max(from, queue.getEndOffset())));
    return ranges;
  }

  /** The messages that the preview of a purge has counted. */
  public static Selection purged(String topic, TopicLoss preview) {
    return new Selection(
        topic,
        preview.getPurgedList().stream()
            .map(queue -> new Range(queue.getQueue(), queue.getFromOffset(), queue.getToOffset()))
            .toList());
  }

  /** The part of this selection that lies in a range. */
  public Selection within(Range wanted) {
    var parts = new ArrayList<Range>();
    for (Range range : ranges) {
      long from = Math.max(range.fromOffset(), wanted.fromOffset());
      long to = Math.min(range.toOffset(), wanted.toOffset());
      if (range.queue() == wanted.queue() && from < to) {
        parts.add(new Range(range.queue(), from, to));
      }
    }
    return new Selection(topic, parts);
  }

  public long count() {
    return ranges.stream().mapToLong(Range::count).sum();
  }

  private static List<Range> joined(List<Range> ranges) {
    var joined = new ArrayList<Range>();
    for (Range next :
        ranges.stream()
            .filter(range -> range.count() > 0)
            .sorted(Comparator.comparingInt(Range::queue).thenComparingLong(Range::fromOffset))
            .toList()) {
      int lastIndex = joined.size() - 1;
      Range last = joined.isEmpty() ? null : joined.get(lastIndex);
      if (last != null && last.queue() == next.queue() && next.fromOffset() <= last.toOffset()) {
        long to = Math.max(last.toOffset(), next.toOffset());
        joined.set(lastIndex, new Range(last.queue(), last.fromOffset(), to));
      } else {
        joined.add(next);
      }
    }
    return List.copyOf(joined);
  }
}
