package io.keelmq.broker.replica.archive;

import io.keelmq.broker.replica.retention.LiveBodies.Stretch;
import io.keelmq.broker.state.codec.LogEntryBytes;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeSet;
import java.util.stream.LongStream;

/** Finds the segments whose messages are old enough. Thread-safe: the lock guards the times. */
final class DueSegments {
  /**
   * @param toIndex the first entry after the oldest of them; 0 if there is none
   * @param bytes their live bodies
   * @param sinceMillis the log time from which the oldest has been due
   * @param isActiveDue whether the active segment has such a message
   */
  record Due(long toIndex, long bytes, long sinceMillis, boolean isActiveDue) {
    static final Due NOTHING = new Due(0, 0, 0, false);

    /** It grows with the clock, also while nothing can find out more. */
    long lagMillis(long nowMillis) {
      return toIndex == 0 ? 0 : Math.max(0, nowMillis - sinceMillis);
    }
  }

  private final Group group;

  /** The log times of entries, at most one for each local segment. */
  private Map<Long, Long> times = Map.of();

  private volatile Due latest = Due.NOTHING;

  DueSegments(Group group) {
    this.group = group;
  }

  /** What the last {@link #refresh} has found. */
  Due latest() {
    return latest;
  }

  /**
   * Uses the disk, but never the store.
   *
   * @throws LiveBodies.NotCounted while the rows are counted
   */
  synchronized Due refresh(ObjectList list, Duration after) {
    latest = find(list, after);
    return latest;
  }

  private Due find(ObjectList list, Duration after) {
    long applied = group.state().applied().index();
    var lastIndexes = new TreeSet<Long>();
    group.log().sealedSegments().forEach(segment -> lastIndexes.add(segment.lastIndex()));
    var read = new HashMap<Long, Long>();
    long toIndex = 0;
    long bytes = 0;
    long sinceMillis = 0;
    boolean isActiveDue = false;
    for (Stretch stretch : group.bodies().stretches()) {
      if (stretch.highIndex() < list.endIndex()) {
        continue;
      }
      long low = Math.max(stretch.lowIndex(), list.endIndex());
      Long last = lastIndexes.ceiling(low);
      // A sealed segment has the age of its newest body, and the active one that of its oldest.
      OptionalLong millis = timeOf(last == null ? low : Math.min(last, stretch.highIndex()), read);
      boolean isDue = millis.isPresent() && group.isOlder(millis.getAsLong(), after);
      isActiveDue = isDue && last == null;
      if (!isDue || last == null || last > applied) {
        break;
      }
      bytes += stretch.bytes();
      if (toIndex == 0) {
        toIndex = last + 1;
        sinceMillis = millis.getAsLong() + after.toMillis();
      }
    }
    times = read;
    // Timers are copied to the end of the log. Long ones must not cost more than is archived.
    boolean waits =
        toIndex > 0
            && bytes < 2 * group.bodies().pendingBytes()
            && group.bodies().haveTimers(list.endIndex(), toIndex);
    return waits
        ? new Due(0, 0, 0, isActiveDue)
        : new Due(toIndex, bytes, sinceMillis, isActiveDue);
  }

  /** Raft's own entries have no time, so the next applied entry answers for them. */
  private OptionalLong timeOf(long index, Map<Long, Long> read) {
    OptionalLong millis =
        times.containsKey(index)
            ? OptionalLong.of(times.get(index))
            : LongStream.rangeClosed(index, group.state().applied().index())
                .mapToObj(group.messages()::entry)
                .flatMap(Optional::stream)
                .findFirst()
                .map(LogEntryBytes::timeMillis)
                .orElse(OptionalLong.empty());
    millis.ifPresent(found -> read.put(index, found));
    return millis;
  }
}
