package io.keelmq.client.migrate.pending;

import io.keelmq.client.migrate.copy.Journal;
import io.keelmq.client.migrate.copy.Sides;
import io.keelmq.client.migrate.rocketmq.Rocketmq.Range;
import io.keelmq.client.migrate.source.SourceCursor;
import io.keelmq.client.migrate.source.SourceQueue;
import io.keelmq.common.ResourceNames;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * The journal's entries for one queue of a {@link FailureTopic}.
 *
 * <p>RocketMQ can lose the end of a retry queue and keep the group's offset. New retries then get
 * offsets that seem to be consumed. So the import remembers the end that it has seen, and believes
 * the group's offset only up to the first message that was ever lost.
 */
public record FailureProgress(Sides sides, FailureTopic failures, SourceQueue queue) {
  private static final String COPIED = "failed";
  private static final String SEEN = "seen";

  /** Makes the import copy again all retries that the group has not consumed in RocketMQ. */
  public static void forgetRetries(Journal journal, String group, String topic) {
    journal.removeBelow(String.join(" ", topic, COPIED, group, ResourceNames.RETRIES));
  }

  SourceCursor.Position position(Range range) {
    return sides
        .journal()
        .get(key(COPIED))
        .map(SourceCursor.Position::of)
        .orElse(SourceCursor.Position.at(range.firstOffset()));
  }

  void save(SourceCursor.Position position) {
    sides.journal().put(key(COPIED), position.numbers());
  }

  /**
   * Compares the queue with the end that was seen last, and moves the position back after a loss.
   *
   * @param committed the group's offset, read before the range
   * @return the offset up to which the group's offset can be believed
   */
  long checkForLoss(Range range, long committed) throws IOException {
    List<Long> entry = sides.journal().get(key(SEEN)).orElse(List.of(0L, 0L));
    var seen = SourceCursor.Position.of(entry);
    var end = SourceCursor.Position.at(range.endOffset(), range);
    long limit = entry.size() > 2 ? entry.get(2) : Long.MAX_VALUE;
    OptionalLong lost =
        seen.equals(end)
            ? OptionalLong.empty()
            : new SourceCursor(sides.source(), queue, seen, sides.report()).firstLost(range);
    if (lost.isPresent()) {
      limit = Math.min(limit, lost.getAsLong());
      if (position(range).offset() > lost.getAsLong()) {
        save(SourceCursor.Position.at(lost.getAsLong()));
      }
    } else if (committed > range.endOffset()) {
      // The lost messages came after those that were seen.
      limit = Math.min(limit, seen.offset());
    }
    var changed = new ArrayList<>(end.numbers());
    if (limit < Long.MAX_VALUE) {
      changed.add(limit);
    }
    if (!changed.equals(entry)) {
      sides.journal().put(key(SEEN), changed);
    }
    return Math.min(limit, range.endOffset());
  }

  private String key(String kind) {
    return String.join(
        " ", failures.topic(), kind, failures.group(), failures.name(), queue.name());
  }
}
