package io.keelmq.broker.replica.replication;

import io.keelmq.broker.state.model.Applied;
import io.keelmq.broker.state.model.StateRecords.DigestAt;
import io.keelmq.broker.state.store.PinnedRows;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.broker.state.store.StoreException;
import io.keelmq.broker.state.table.RowHash;
import io.keelmq.broker.state.table.Table;
import io.keelmq.server.Scheduler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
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
 * <p>{@link #isDue}, {@link #begin} and {@link #clear} are for the apply thread, all other methods
 * for any thread.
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

  private static final int PIECE_ROWS = 2_048;

  /** The number of readings that are running in this process. */
  private static final AtomicInteger RUNNING = new AtomicInteger();

  private static final Logger LOG = LoggerFactory.getLogger(RowSums.class);

  private final RocksTables store;
  private final String node;
  private final Scheduler scheduler;
  private final LongAdder taken = new LongAdder();

  /** Oldest first; without checksums of rows that were replaced. Guarded by this. */
  private final List<DigestAt> sums = new ArrayList<>();

  /** Incremented when the rows are replaced. Guarded by this. */
  private long generation;

  private volatile boolean reading;
  private volatile boolean stopped;
  private volatile long lastNanos;
  private volatile long restedAtNanos;

  public RowSums(RocksTables store, String node, Scheduler scheduler) {
    this.store = store;
    this.node = node;
    this.scheduler = scheduler;
    this.restedAtNanos = scheduler.nanoTime();
  }

  /** Whether the rows must be committed after this entry, to compute their checksum. */
  boolean isDue(Applied before, Applied now) {
    long period = PERIOD_MILLIS << doublings();
    return before.timeMillis() / period != now.timeMillis() / period
        && !reading
        && !stopped
        && scheduler.nanoTime() - restedAtNanos >= 0;
  }

  private int doublings() {
    int doublings = 0;
    while (doublings < MOST_DOUBLINGS
        && lastNanos * SHARE > TimeUnit.MILLISECONDS.toNanos(PERIOD_MILLIS << doublings)) {
      doublings++;
    }
    return doublings;
  }

  /** Call this when all rows of {@code now}, and none of later entries, are committed. */
  void begin(Applied now) {
    long of;
    synchronized (this) {
      of = generation;
    }
    PinnedRows rows = store.pin();
    reading = true;
    // This happens rarely enough to start a thread each time.
    scheduler.thread("row-sum-" + node, () -> tryRead(now.index(), rows, of)).start();
  }

  private void tryRead(long index, PinnedRows rows, long of) {
    long began = scheduler.nanoTime();
    RUNNING.incrementAndGet();
    try (rows) {
      OptionalLong sum = read(rows);
      if (sum.isPresent()) {
        add(new DigestAt(index, sum.getAsLong()), of);
        taken.increment();
      }
    } catch (StoreException e) {
      // Damage was reported by the store; a store that was closed or replaced has no checksum.
      LOG.debug("the rows after entry {} have no sum", index, e);
    } catch (RuntimeException e) {
      // The root of a thread: the next reading may succeed.
      LOG.error("the rows after entry {} could not be hashed", index, e);
    } finally {
      RUNNING.decrementAndGet();
      lastNanos = scheduler.nanoTime() - began;
      restedAtNanos = began + lastNanos + Math.min(lastNanos * (SHARE / 2), MOST_REST_NANOS);
      reading = false;
    }
  }

  /** Empty if the replica stops meanwhile. */
  private OptionalLong read(PinnedRows rows) {
    var hash = new RowHash();
    var piece = new Piece(hash);
    for (Table table : Table.values()) {
      Optional<byte[]> from = Optional.of(new byte[0]);
      while (from.isPresent()) {
        if (stopped) {
          return OptionalLong.empty();
        }
        long began = scheduler.nanoTime();
        from = piece.read(rows, table, from.get());
        scheduler.sleep(
            Duration.ofNanos((scheduler.nanoTime() - began) * (2L * RUNNING.get() - 1)));
      }
    }
    return OptionalLong.of(hash.value());
  }

  /**
   * Reads a limited number of rows, so that a thread that wants to replace them does not wait long.
   */
  private static final class Piece {
    private final RowHash hash;
    private int left;

    Piece(RowHash hash) {
      this.hash = hash;
    }

    Optional<byte[]> read(PinnedRows rows, Table table, byte[] from) {
      left = PIECE_ROWS;
      return rows.read(
          table,
          from,
          (key, row) -> {
            if (left-- == 0) {
              return false;
            }
            hash.add(table, key, row);
            return true;
          });
    }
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
