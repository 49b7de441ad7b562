package io.keelmq.broker.replica.retention;

import io.keelmq.broker.replica.snapshot.SnapshotCounters;
import io.keelmq.broker.replica.snapshot.SnapshotTrigger;
import io.keelmq.broker.replica.snapshot.Snapshots;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Applied;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.failpoint.Failpoint;
import io.keelmq.raftlog.SegmentSummary;
import io.keelmq.raftlog.SegmentedLog;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes log segments that contain no live message: those before the oldest entry that a row
 * needs, and before the logical first index, which the last snapshot moved. A row whose body is
 * archived needs no entry.
 *
 * <p>The {@link RowLedger} knows that entry. Before a deletion, the next rows of a continuing pass
 * are compared with its answer. After a restart the rows may be older than those that were read,
 * and refer to deleted entries. Applying the following entries deletes these rows before the
 * replica serves clients.
 *
 * <p>One thread calls {@link #check}; the work runs on another one.
 */
public final class LogRetention implements SnapshotTrigger.LogCleaner {

  private static final Logger LOG = LoggerFactory.getLogger(LogRetention.class);

  private static final Duration DURABLE_LIMIT = Duration.ofSeconds(10);

  /** A commit waits until at most this many rows are counted. */
  private static final int ROWS_PER_COUNT = 1_024;

  /** After this many counts, the other tasks of the thread get their turn. */
  private static final int COUNTS_PER_TURN = 64;

  private static final int AUDITED_ROWS = 16_384;

  private final SegmentedLog log;
  private final RocksTables store;
  private final RowLedger ledger;
  private final LongSupplier archivedIndex;
  private final Runnable flush;
  private final StateView state;
  private final Snapshots snapshots;
  private final Executor background;
  private final Supplier<Duration> rest;
  private final AtomicBoolean busy = new AtomicBoolean();
  private final SnapshotCounters counters;
  private final DeadBytes dead;
  private RowPass audit = new RowPass();

  /**
   * @param archivedIndex the archive is known to have the bodies of all earlier entries
   * @param flush flushes the store, if the log allows that
   */
  public LogRetention(
      SegmentedLog log,
      RocksTables store,
      RowLedger ledger,
      LongSupplier archivedIndex,
      Runnable flush,
      StateView state,
      Snapshots snapshots,
      Executor background,
      Supplier<Duration> rest,
      SnapshotCounters counters,
      DeadBytes dead) {
    this.log = log;
    this.store = store;
    this.ledger = ledger;
    this.archivedIndex = archivedIndex;
    this.flush = flush;
    this.state = state;
    this.snapshots = snapshots;
    this.background = background;
    this.rest = rest;
    this.counters = counters;
    this.dead = dead;
  }

  /** The minimum time between two snapshots for a disk that is short of space. */
  @Override
  public long restNanos() {
    return rest.get().toNanos();
  }

  @Override
  public boolean wantsSnapshot(long grown, long sinceNanos) {
    return dead.isSnapshotDue(grown, sinceNanos);
  }

  @Override
  public void check() {
    if ((ledger.isComplete() && !hasSealedSegments()) || !busy.compareAndSet(false, true)) {
      return;
    }
    try {
      background.execute(this::run);
    } catch (RejectedExecutionException e) {
      LOG.debug("the replica is closing, no segment is freed", e);
    }
  }

  private boolean hasSealedSegments() {
    return log.segmentsBefore(Long.MAX_VALUE) > 0;
  }

  private void run() {
    boolean hasMoreToCount = false;
    try {
      hasMoreToCount = count();
      if (ledger.isComplete() && hasSealedSegments()) {
        free();
      }
    } catch (RuntimeException e) {
      // A store that cannot be read, or a log that cannot be written, has already notified its
      // owner.
      LOG.warn("no segments were freed: {}", e.toString());
    } finally {
      busy.set(false);
    }
    if (hasMoreToCount) {
      check();
    }
  }

  /** Counts rows that the ledger lacks. Returns whether to continue without a pause. */
  private boolean count() {
    for (int i = 0; i < COUNTS_PER_TURN && !ledger.isComplete(); i++) {
      if (store.local().flushDue()) {
        flush.run();
      }
      if (store.local().flushDue() || snapshots.isStopped()) {
        return false;
      }
      ledger.countMore(ROWS_PER_COUNT);
    }
    return !ledger.isComplete();
  }

  private void free() {
    // The installation of a snapshot replaces the log first and the rows later. According to the
    // old rows, of which there may be none, no entry of the new log would be needed.
    OptionalLong loads = snapshots.loads();
    if (loads.isEmpty()) {
      return;
    }
    long archived = archivedIndex.getAsLong();
    long unchecked = ledger.uncheckedNeededFrom(archived).orElse(0L);
    dead.neededFrom(unchecked);
    if (snapshots.isStopped() || !canDeleteBefore(unchecked)) {
      return;
    }
    long needed = ledger.neededFrom(archived).orElse(0L);
    if (!canDeleteBefore(needed) || !passesAudit(archived, needed, loads)) {
      return;
    }
    Failpoint.TRIM_DECIDED.hit();
    if (!isDurable(state.applied())) {
      LOG.info("freed no segments: the entries that replace them are not durable yet");
      return;
    }
    if (!snapshots.unlessLoadedSince(loads.getAsLong(), () -> retain(needed))) {
      LOG.info("freed no segments: a snapshot has replaced log and rows meanwhile");
    }
  }

  private boolean canDeleteBefore(long index) {
    return log.segmentsBefore(Math.min(index, log.logicalFirst() - 1)) > 0;
  }

  /**
   * An entry must not be deleted before whatever replaces it, such as its copy, is durable. With
   * {@code log.sync=os}, a power loss can destroy recent writes, and would leave neither.
   */
  private boolean isDurable(Applied applied) {
    try {
      // A slow disk may still have the entry of an older leader at that index, or may be
      // replacing it.
      return log.awaitDurable(applied.index(), DURABLE_LIMIT)
          && log.term(applied.index()).stream().allMatch(term -> term == applied.term())
          && log.durableLast() >= applied.index();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void retain(long needed) {
    List<SegmentSummary> before = log.sealedSegments();
    long first = log.retain(needed);
    List<SegmentSummary> gone =
        before.stream().filter(segment -> segment.lastIndex() < first).toList();
    int freed = gone.size();
    if (freed > 0) {
      Failpoint.LOG_FREED.hit();
      counters.freedSegments.add(freed);
      counters.freedBytes.addAndGet(gone.stream().mapToLong(SegmentSummary::bytes).sum());
      LOG.info("freed segments of the log, segments={} first_index={}", freed, first);
    }
  }

  private boolean passesAudit(long archived, long needed, OptionalLong loads) {
    if (audit.isOver()) {
      audit = new RowPass();
    }
    Optional<BodyRow> missed =
        audit.next(store, AUDITED_ROWS).stream()
            .filter(
                row -> row.address().logIndex() >= archived && row.address().logIndex() < needed)
            .findFirst();
    if (missed.isPresent() && snapshots.loads().equals(loads)) {
      ledger.distrust("expected no row before entry " + needed + ", found " + missed.get());
    }
    return missed.isEmpty();
  }
}
