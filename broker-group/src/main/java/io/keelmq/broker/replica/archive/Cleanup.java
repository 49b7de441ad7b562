package io.keelmq.broker.replica.archive;

import io.keelmq.broker.replica.retention.LiveBodies;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.rows.ArchiveRows.Retired;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.v1.log.ArchivedObject;
import io.keelmq.v1.log.ChangeArchive;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Frees space in the store, in cycles. A cycle retires the objects that no row needs, rewrites
 * those that are half dead or inherited, and forgets those whose grace time is over. It keeps no
 * durable state: the next leader begins a cycle of its own. Owned by the archiver's thread.
 */
final class Cleanup {
  private static final Logger LOG = LoggerFactory.getLogger(Cleanup.class);

  private static final Duration LONGEST_REST = Duration.ofHours(1);

  /** A step follows each round, so this limits the audit's share of a core. */
  private static final int AUDITED_ROWS_PER_STEP = 65_536;

  /** An object to retire or rewrite. */
  private static final class Candidate {
    final ArchivedObject object;

    /** By the ledger. */
    final long liveBytes;

    long auditedBytes;

    Candidate(ArchivedObject object, long liveBytes) {
      this.object = object;
      this.liveBytes = liveBytes;
    }
  }

  private final Group group;
  private final Uploads uploads;
  private final Sweep sweep;

  /** By first index. Empty between cycles. */
  private final NavigableMap<Long, Candidate> candidates = new TreeMap<>();

  /** Null between cycles. */
  private LiveBodies.Audit audit;

  private OptionalLong beganMillis = OptionalLong.empty();

  Cleanup(Group group, Uploads uploads, Sweep sweep) {
    this.group = group;
    this.uploads = uploads;
    this.sweep = sweep;
  }

  /** Gives up the cycle. The next step begins one. */
  void forget() {
    candidates.clear();
    beganMillis = OptionalLong.empty();
  }

  /** Returns whether the next step may follow at once. */
  boolean step() throws IOException {
    ObjectList list = group.list();
    candidates.values().removeIf(candidate -> !list.has(candidate.object));
    if (candidates.isEmpty()) {
      return isDue() && begin(list);
    }
    if (!audit.isOver()) {
      audit.next(AUDITED_ROWS_PER_STEP, this::compare);
      return audit.isOver();
    }
    List<Long> dead =
        candidates.values().stream()
            .filter(candidate -> candidate.liveBytes == 0)
            .map(candidate -> candidate.object.getFromIndex())
            .limit(Limits.MAX_CHANGED_OBJECTS)
            .toList();
    if (dead.isEmpty()) {
      // Removed first, so that an object which cannot be read does not hold up the others.
      uploads.rewrite(list, candidates.pollFirstEntry().getValue().object);
    } else {
      group.change(list, ChangeArchive.newBuilder().addAllRetire(dead));
      Failpoint.ARCHIVE_RETIRED.hit();
      LOG.info("retired objects of the archive, objects={}", dead.size());
    }
    return true;
  }

  private boolean isDue() {
    Duration rest = Collections.min(List.of(grace(), LONGEST_REST));
    return beganMillis.isEmpty() || group.isOlder(beganMillis.getAsLong(), rest);
  }

  private boolean begin(ObjectList list) throws IOException {
    List<String> expired =
        list.retired().stream()
            .filter(retired -> group.isOlder(retired.sinceMillis(), grace()))
            .map(Retired::name)
            .limit(Limits.MAX_CHANGED_OBJECTS)
            .toList();
    if (!expired.isEmpty()) {
      group.change(list, ChangeArchive.newBuilder().addAllForget(expired));
      Failpoint.ARCHIVE_FORGOTTEN.hit();
      return true;
    }

    Map<Long, Long> live = liveBytes(list);
    for (ArchivedObject object : list.objects()) {
      long bytes = live.getOrDefault(object.getFromIndex(), 0L);
      if (bytes == 0 || needsRewrite(object, bytes)) {
        candidates.put(object.getFromIndex(), new Candidate(object, bytes));
      }
    }
    audit = group.bodies().audit();
    beganMillis = OptionalLong.of(group.host().logTimeMillis());
    sweep.request();
    // Last, so that a failure does not hold up this group's own cycle.
    new RemovedGroups(group).sweep();
    return true;
  }

  private boolean needsRewrite(ArchivedObject object, long liveBytes) {
    boolean isLocal = object.getToIndex() > group.log().physicalFirst();
    return group.access().options.after().isPresent()
        && (group.troubles().damaged().contains(object)
            ? isLocal || liveBytes < object.getBodyBytes()
            : liveBytes <= object.getBodyBytes() / 2 || !group.folder().owns(object));
  }

  /** By first index. A stretch counts for each object that it touches. */
  private Map<Long, Long> liveBytes(ObjectList list) {
    var bytes = new HashMap<Long, Long>();
    for (LiveBodies.Stretch stretch : group.bodies().stretches()) {
      list.from(stretch.lowIndex()).stream()
          .takeWhile(object -> object.getFromIndex() <= stretch.highIndex())
          .forEach(object -> bytes.merge(object.getFromIndex(), stretch.bytes(), Long::sum));
    }
    return bytes;
  }

  /** An object is the last copy, so the rows themselves must confirm the ledger. */
  private void compare(long index, int bytes) {
    var below = candidates.floorEntry(index);
    if (below == null || index >= below.getValue().object.getToIndex()) {
      return;
    }
    Candidate candidate = below.getValue();
    candidate.auditedBytes += bytes;
    if (candidate.liveBytes == 0 || candidate.auditedBytes > candidate.liveBytes) {
      forget();
      throw group
          .bodies()
          .distrust(
              "expected %d live bytes in %s, found more at entry %d"
                  .formatted(candidate.liveBytes, candidate.object.getName(), index));
    }
  }

  private Duration grace() {
    return group.access().options.grace();
  }
}
