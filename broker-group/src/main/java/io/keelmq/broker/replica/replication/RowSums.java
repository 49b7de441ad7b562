package io.keelmq.broker.replica.replication;

import io.keelmq.broker.state.model.Applied;
import io.keelmq.broker.state.model.StateRecords.DigestAt;
import io.keelmq.broker.state.store.PinnedRows;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.broker.state.store.StoreException;
import io.keelmq.server.Scheduler;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Repeatedly reads all rows and computes a checksum. The digest covers the contents of entries: a
 * row that is wrong in the store affects no digest until an entry reads it, but it affects the next
 * of these checksums.
 *
 * <p>Replicas can compare only checksums taken after the same entry. So each replica takes one
 * after the first entry of a new minute of log time, which is the same entry on all replicas. A
 * replica that needs longer does so every second, fourth, up to every 64th minute, so that its
 * entries are among those of the faster replicas. Reading then takes a sixteenth of the time, if
 * that limit permits, and it pauses for as long as it reads. Several readings in one process
 * together take no more time than one.
 *
 * <p>A pass over many rows has a step in each minute, which continues at the key where the last one
 * ended, in the rows of that minute's first entry. The sum is named after the entry of the first
 * step; the log determines the rest. A pass that began at an odd multiple of 2^n minutes begins
 * again if it has not ended at the next multiple. So replicas come to begin together, whenever they
 * started. Such a pass reads each table backward: queues and deadlines grow at their ends, possibly
 * faster than it reads. After a restart it continues from its {@link SumPosition}.
 *
 * <p>{@link #isDue}, {@link #advance} and {@link #clear} are for the apply thread, all other
 * methods for any thread.
 */
public final class RowSums {

  /** In log time. */
  static final long PERIOD_MILLIS = 60_000;

  static final int KEPT = 16;

  /** The wanted ratio of a period to the reading time in it. */
  private static final long SHARE = 16;

  /** About an hour: after one stall of the disk, the next reading may be much faster. */
  private static final int MOST_DOUBLINGS = 6;

  private static final long MOST_REST_NANOS =
      TimeUnit.MILLISECONDS.toNanos(PERIOD_MILLIS << (MOST_DOUBLINGS - 1));

  /** A thread that wants to replace the rows waits for one piece. */
  private static final int PIECE_ROWS = 2_048;

  /** For each minute of log time. Sums depend on it, so another value needs a feature level. */
  private static final long STEP_ROWS = 1 << 21;

  /** A step makes up for at most so many minutes without entries. Sums depend on it too. */
  private static final long MOST_STEP_MINUTES = 16;

  /** Each pins its rows. A replica that applies minutes faster than it reads gives up the pass. */
  private static final int MOST_OPEN_STEPS = 8;

  /** The number of readings that are running in this process. */
  private static final AtomicInteger RUNNING = new AtomicInteger();

  private static final Logger LOG = LoggerFactory.getLogger(RowSums.class);

  private record Step(Applied after, PinnedRows rows, long mostRows) {}

  /** One reading of all rows. */
  private final class Pass {
    final long firstIndex;
    final long firstMinute;
    final int rank;
    final boolean inSteps;
    final long ofGeneration = generation;
    final RowCursor cursor;

    /** A thread runs while there is any, and reads the first one. Guarded by the outer lock. */
    final Queue<Step> steps = new ArrayDeque<>();

    long readingNanos;
    final long beganNanos = scheduler.nanoTime();

    Pass(SumPosition from, boolean inSteps) {
      this.firstIndex = from.firstIndex();
      this.firstMinute = from.firstMinute();
      this.rank = from.rank();
      this.cursor = from.cursor();
      this.inSteps = inSteps;
    }
  }

  private final long stepRows;
  private final RocksTables store;
  private final String node;
  private final Scheduler scheduler;
  private final LongAdder taken = new LongAdder();

  /** Oldest first; without checksums of rows that were replaced. Guarded by this. */
  private final List<DigestAt> sums = new ArrayList<>();

  /** Incremented when the rows are replaced. Guarded by this. */
  private long generation;

  /** Null between passes. Written under the lock. */
  private volatile Pass current;

  /** From the first to the last step of the last pass. */
  private volatile long lastMinutes;

  private volatile boolean stopped;
  private volatile long lastNanos;
  private volatile long restedAtNanos;

  public RowSums(RocksTables store, String node, Scheduler scheduler) {
    this(store, node, scheduler, STEP_ROWS);
  }

  RowSums(RocksTables store, String node, Scheduler scheduler, long stepRows) {
    this.stepRows = stepRows;
    this.store = store;
    this.node = node;
    this.scheduler = scheduler;
    this.restedAtNanos = scheduler.nanoTime();
  }

  /**
   * Continues the pass of an earlier process, if it has missed no step. Call this before any entry
   * is applied.
   *
   * @param applied the last entry that the rows include
   */
  public synchronized void resume(Applied applied) {
    SumPosition.read(store.local(), node, minute(applied))
        .ifPresent(position -> current = new Pass(position, true));
  }

  /** Whether the rows must be committed after this entry, to compute their checksum. */
  boolean isDue(Applied before, Applied now) {
    int rank = rank(before, now);
    if (rank < 0 || stopped) {
      return false;
    }
    Pass pass = current;
    return pass != null
        ? pass.inSteps
        : rank >= doublings() && scheduler.nanoTime() - restedAtNanos >= 0;
  }

  /**
   * The greatest n for which a multiple of 2^n minutes lies between two entries; -1 within a
   * minute.
   */
  private static int rank(Applied before, Applied now) {
    return bits(minute(before) ^ minute(now)) - 1;
  }

  private static long minute(Applied entry) {
    return entry.timeMillis() / PERIOD_MILLIS;
  }

  private static int bits(long value) {
    return Long.SIZE - Long.numberOfLeadingZeros(value);
  }

  private int doublings() {
    int doublings = bits(lastMinutes);
    while (doublings < MOST_DOUBLINGS
        && lastNanos * SHARE > TimeUnit.MILLISECONDS.toNanos(PERIOD_MILLIS << doublings)) {
      doublings++;
    }
    return doublings;
  }

  /**
   * Begins or continues a pass. Call this when all rows of {@code now}, and none of later entries,
   * are committed.
   *
   * @param inSteps whether all replicas of the group read in steps
   */
  synchronized void advance(Applied before, Applied now, boolean inSteps) {
    int rank = rank(before, now);
    if (current == null || rank > current.rank) {
      current =
          new Pass(
              new SumPosition(now.index(), minute(now), rank, new RowCursor(inSteps)), inSteps);
    }
    Pass pass = current;
    if (pass.steps.size() == MOST_OPEN_STEPS) {
      current = null;
      return;
    }
    long minutes = Math.min(minute(now) - minute(before), MOST_STEP_MINUTES);
    var step = new Step(now, store.pin(), pass.inSteps ? minutes * stepRows : Long.MAX_VALUE);
    pass.steps.add(step);
    if (pass.steps.size() == 1) {
      // This happens rarely enough to start a thread each time.
      scheduler.thread("row-sum-" + node, () -> run(pass, step)).start();
    }
  }

  private void run(Pass pass, Step first) {
    for (Optional<Step> step = Optional.of(first); step.isPresent(); ) {
      boolean read = tryRead(pass, step.get());
      step = next(pass, read);
    }
  }

  private boolean tryRead(Pass pass, Step step) {
    long began = scheduler.nanoTime();
    if (step.after().index() != pass.firstIndex) {
      // A wrong row may have been used and deleted before the pass came to it.
      pass.cursor.hash.addDigest(step.after().digest());
    }
    RUNNING.incrementAndGet();
    try (PinnedRows rows = step.rows()) {
      boolean read = read(pass, rows, step.mostRows());
      if (read && !pass.cursor.isAtEnd()) {
        storePosition(pass, step);
      }
      return read;
    } catch (StoreException e) {
      // Damage was reported by the store; a store that was closed or replaced has no checksum.
      LOG.debug("the rows after entry {} have no sum", pass.firstIndex, e);
      return false;
    } catch (RuntimeException e) {
      // The root of a thread: the next reading may succeed.
      LOG.error("the rows after entry {} could not be hashed", pass.firstIndex, e);
      return false;
    } finally {
      RUNNING.decrementAndGet();
      pass.readingNanos += scheduler.nanoTime() - began;
    }
  }

  /** Returns false if the pass is given up, or the replica stops. */
  private boolean read(Pass pass, PinnedRows rows, long mostRows) {
    RowCursor cursor = pass.cursor;
    long end = cursor.count() + mostRows;
    while (!cursor.isAtEnd() && cursor.count() < end) {
      if (stopped || !pass.equals(current)) {
        return false;
      }
      long began = scheduler.nanoTime();
      cursor.read(rows, Math.min(PIECE_ROWS, end - cursor.count()));
      // No pause while the next step waits.
      if (openSteps() == 1) {
        scheduler.sleep(
            Duration.ofNanos((scheduler.nanoTime() - began) * (2L * RUNNING.get() - 1)));
      }
    }
    return true;
  }

  /** Under the lock, so that it cannot get into rows that replace those of the pass. */
  private synchronized void storePosition(Pass pass, Step step) {
    if (pass.equals(current)) {
      new SumPosition(pass.firstIndex, pass.firstMinute, pass.rank, pass.cursor)
          .write(store.local(), node, minute(step.after()));
    }
  }

  /** The steps of the current pass that are not read yet. */
  synchronized int openSteps() {
    return current == null ? 0 : current.steps.size();
  }

  /** Ends a step, and the pass if it was the last one or was not read. */
  private synchronized Optional<Step> next(Pass pass, boolean read) {
    Step step = pass.steps.remove();
    if (pass.equals(current) && (!read || pass.cursor.isAtEnd())) {
      lastNanos = pass.readingNanos;
      restedAtNanos =
          pass.beganNanos + lastNanos + Math.min(lastNanos * (SHARE / 2), MOST_REST_NANOS);
      if (read) {
        // Bounded by the rows, so that a long time without entries does not delay the next pass.
        lastMinutes =
            Math.min(minute(step.after()) - pass.firstMinute, pass.cursor.count() / stepRows);
        add(new DigestAt(pass.firstIndex, pass.cursor.hash.value()), pass.ofGeneration);
        taken.increment();
      }
      current = null;
    }
    return Optional.ofNullable(pass.steps.peek());
  }

  private synchronized void add(DigestAt sum, long of) {
    if (of != generation) {
      return;
    }
    sums.add(sum);
    if (sums.size() > KEPT) {
      sums.remove(0);
    }
  }

  /** All rows are replaced, so their checksums are discarded. */
  synchronized void clear() {
    generation++;
    if (current != null && current.inSteps) {
      current = null;
    }
    sums.clear();
  }

  /** Oldest first. */
  synchronized List<DigestAt> sums() {
    return List.copyOf(sums);
  }

  long taken() {
    return taken.sum();
  }

  long lastMillis() {
    return TimeUnit.NANOSECONDS.toMillis(lastNanos);
  }

  /** Starts no more readings; a running one ends soon. */
  public void stop() {
    stopped = true;
  }
}
