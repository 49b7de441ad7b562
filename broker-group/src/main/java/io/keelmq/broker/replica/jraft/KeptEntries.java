package io.keelmq.broker.replica.jraft;

import com.alipay.sofa.jraft.Node;
import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.storage.LogManager;
import io.keelmq.raftlog.SegmentedLog;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/**
 * Keeps the entries that a returning follower needs, while the leader takes snapshots.
 *
 * <p>When JRaft's log learns of a snapshot, it forgets the entries up to the previous one, and the
 * term of the last of them (LogManagerImpl.setSnapshot, seen in 1.4.1). A follower that receives
 * that snapshot would need the next one, again and again. So the log does not learn of new
 * snapshots until the follower is beyond the one that it knows. It only stays longer than it has to
 * be.
 *
 * <p>JRaft reports one snapshot at a time, on any thread.
 */
public final class KeptEntries {

  private final SegmentedLog log;
  private final long maxBytes;
  private final LongPredicate isOwn;
  private final Supplier<OptionalLong> neededAfter;
  private final BooleanSupplier lowOnSpace;
  private final LongPredicate mayStayAt;

  /** The last snapshot that JRaft's log knows. */
  private volatile long knownIndex;

  /**
   * @param maxBytes the most log that is kept once retention has deleted everything before it
   * @param isOwn whether the snapshot at an index was taken here; the log must learn of all others
   * @param neededAfter the entry after which the slowest returning follower continues
   * @param mayStayAt whether the log may stay with the snapshot at an index, for followers that are
   *     down
   */
  public KeptEntries(
      SegmentedLog log,
      long maxBytes,
      LongPredicate isOwn,
      Supplier<OptionalLong> neededAfter,
      BooleanSupplier lowOnSpace,
      LongPredicate mayStayAt) {
    this.log = log;
    this.maxBytes = maxBytes;
    this.isOwn = isOwn;
    this.neededAfter = neededAfter;
    this.lowOnSpace = lowOnSpace;
    this.mayStayAt = mayStayAt;
  }

  /**
   * @param snapshotIndex of the snapshot with which the node was initialized; 0 if there is none
   */
  public void install(Node node, long snapshotIndex) {
    knownIndex = snapshotIndex;
    LogManager raft = JRaftInternals.log(node);
    JRaftInternals.divertSnapshots(node, snapshot -> published(snapshot, raft));
  }

  private void published(SnapshotMeta snapshot, LogManager raft) {
    if (isOwn.test(snapshot.getLastIncludedIndex())
        && !lowOnSpace.getAsBoolean()
        && mayStayAt.test(knownIndex)) {
      return;
    }
    long needed = neededAfter.get().orElse(Long.MAX_VALUE);
    if (!isOwn.test(snapshot.getLastIncludedIndex())
        || !keepsAfter(needed, raft.getFirstLogIndex())) {
      knownIndex = snapshot.getLastIncludedIndex();
      raft.setSnapshot(snapshot);
    } else if (needed == knownIndex) {
      // Forgets the entries up to the known snapshot, but not its term.
      raft.clearBufferedLogs();
    }
  }

  private boolean keepsAfter(long needed, long firstIndex) {
    if (needed == knownIndex) {
      return isAffordable(needed);
    }
    return needed >= firstIndex && needed < knownIndex && isAffordable(firstIndex - 1);
  }

  /** Segments are deleted in order, so entries cost no space while an earlier segment exists. */
  private boolean isAffordable(long afterIndex) {
    return log.segmentsBefore(afterIndex) > 0
        || (!lowOnSpace.getAsBoolean() && log.bytesAfter(afterIndex) <= maxBytes);
  }
}
