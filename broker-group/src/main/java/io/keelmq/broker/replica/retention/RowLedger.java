package io.keelmq.broker.replica.retention;

import io.keelmq.broker.replica.retention.SegmentTallies.Change;
import io.keelmq.broker.replica.retention.SegmentTallies.Span;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Applied;
import io.keelmq.broker.state.rows.ArchiveRows;
import io.keelmq.broker.state.store.PinnedRows;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.broker.state.store.RowObserver;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowReader;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.v1.log.ArchivedObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the use of each segment and the size of each queue up to date. It sees every commit of the
 * store, so the state machine cannot forget to report a change.
 *
 * <p>The tallies are stamped with the entry that they describe. They are discarded if the rows are
 * at another entry, as after a version without a ledger has run, or if a check fails. Until {@link
 * #countMore} has then passed all rows, the queries have empty results.
 *
 * <p>Thread-safe. The lock guards all fields, and is held around each commit, so that its holder
 * sees rows and tallies of the same entry.
 */
public final class RowLedger implements RowObserver {

  private static final Logger LOG = LoggerFactory.getLogger(RowLedger.class);

  /** The version of the stored tallies. Tallies of another version are discarded. */
  private static final int VERSION = 1;

  /**
   * Rows and their tallies at one moment. The receiver closes the rows.
   *
   * @param lastIndexes of some segments' tallies, by their keys
   */
  record Pinned(PinnedRows rows, SortedMap<Long, Long> lastIndexes) {}

  private final RocksTables store;
  private final ArchiveRows archive;
  private final StateView state;
  private final LongFunction<OptionalLong> segmentStart;

  /** Fair, so that a commit waits for one step of counting at most. */
  private final ReentrantLock lock = new ReentrantLock(true);

  private boolean isLoaded;
  private Tallies tallies;
  private SegmentTallies segments;

  /** The tallies include exactly the rows that this has passed. */
  private RowPass counted;

  /** The result of the last lookup. The range of an object never changes. */
  private ArchivedObject lastObject = ArchivedObject.getDefaultInstance();

  private volatile boolean isComplete;

  private RowLedger(RocksTables store, LongFunction<OptionalLong> segmentStart) {
    this.store = store;
    this.state = new StateView(store.committed());
    this.archive = new ArchiveRows(store.committed());
    this.segmentStart = segmentStart;
  }

  /**
   * Call this while no entry is being applied.
   *
   * @param segmentStart see {@link io.keelmq.raftlog.SegmentedLog#segmentStart}
   */
  public static RowLedger observing(RocksTables store, LongFunction<OptionalLong> segmentStart) {
    var ledger = new RowLedger(store, segmentStart);
    store.observe(ledger);
    return ledger;
  }

  @Override
  public void commit(Function<Table, Map<byte[], Optional<byte[]>>> batch, Runnable write) {
    update(() -> {
      var changes = new ArrayList<Change>();
      for (Table table : BodyRow.TABLES) {
        batch.apply(table).forEach((key, value) -> compare(table, key, value, changes));
      }
      write.run();
      count(changes);
    });
  }

  @Override
  public void beforeFlush() {
    update(() -> checkAndWrite(true));
  }

  @Override
  public void restore(Runnable replace) {
    lock.lock();
    try {
      isLoaded = false;
      isComplete = false;
      replace.run();
    } finally {
      lock.unlock();
    }
  }

  /** Whether all rows are known to be counted. Never blocks. */
  boolean isComplete() {
    return isComplete;
  }

  /** Counts up to this many of the rows that are not counted yet. Commits wait meanwhile. */
  void countMore(int rows) {
    update(() -> {
      count(counted.next(store, rows).stream().map(row -> new Change(row, 1)).toList());
      isComplete = counted.isOver();
    });
  }

  /**
   * An index before which no row needs an entry, now or later.
   *
   * @param archivedIndex the rows of earlier entries do not need them
   */
  Optional<Long> neededFrom(long archivedIndex) {
    return query(() -> {
      checkAndWrite(false);
      return oldestEntry(archivedIndex);
    });
  }

  /** The same without the cost of checking the tallies, and so no reason to delete anything. */
  Optional<Long> uncheckedNeededFrom(long archivedIndex) {
    return query(() -> oldestEntry(archivedIndex));
  }

  private long oldestEntry(long archivedIndex) {
    segments.countWaiting(false);
    return Math.min(segments.neededFrom(archivedIndex), state.applied().index() + 1);
  }

  /** The live bodies of each segment that has some, oldest first. */
  Optional<List<Tally>> bodies() {
    return bodiesFrom(0);
  }

  /** The same without the segments that the archive has. */
  Optional<List<Tally>> unarchivedBodies() {
    return bodiesFrom(archive.head().endIndex());
  }

  private Optional<List<Tally>> bodiesFrom(long index) {
    return query(() -> {
      checkAndWrite(false);
      return List.copyOf(segments.from(index).values());
    });
  }

  /**
   * Pins the rows with the tallies of a range of entries that the log has written.
   *
   * @param toIndex exclusive
   */
  Optional<Pinned> pin(long fromIndex, long toIndex) {
    return query(() -> {
      checkAndWrite(false);
      var lastIndexes = new TreeMap<Long, Long>();
      segments.from(fromIndex).entrySet().stream()
          .takeWhile(tally -> tally.getKey() < toIndex)
          .forEach(tally -> lastIndexes.put(tally.getKey(), tally.getValue().high()));
      return new Pinned(store.pin(), lastIndexes);
    });
  }

  /** The next spans of the segments from one entry to another, oldest segment first. */
  List<Span> spans(Optional<Span> after, long firstIndex, long lastIndex, int limit) {
    return query(
            () -> {
              checkAndWrite(false);
              return segments.spans(after, firstIndex, lastIndex, limit);
            })
        .orElse(List.of());
  }

  Optional<Tally> queue(long topicId, int queue) {
    return query(() -> tallies.get(Tallies.Key.queue(topicId, queue)));
  }

  Optional<Tally> pending() {
    return query(() -> tallies.get(Tallies.Key.PENDING));
  }

  /** See {@link io.keelmq.broker.Replica#queueBytes}. */
  public Optional<Long> queueBytes(long topicId, int queue) {
    return queue(topicId, queue).filter(runs -> runs.parts() == 0).map(Tally::bytes);
  }

  /** Reports that the rows contradict a result. */
  void distrust(String why) {
    update(() -> discardAsWrong(why));
  }

  private void update(Runnable action) {
    locked(() -> {
      action.run();
      return Optional.empty();
    });
  }

  private <T> Optional<T> query(Supplier<T> result) {
    return locked(() -> isComplete ? Optional.of(result.get()) : Optional.empty());
  }

  private <T> Optional<T> locked(Supplier<Optional<T>> action) {
    lock.lock();
    try {
      if (!isLoaded) {
        load();
      }
      // After any failure the tallies in memory may be half changed, and must never be stamped.
      isLoaded = false;
      Optional<T> result = action.get();
      isLoaded = true;
      return result;
    } catch (Miscount e) {
      discardAsWrong(e.getMessage());
      return Optional.empty();
    } finally {
      lock.unlock();
    }
  }

  private void load() {
    byte[] stamp = Tallies.stamp(store.local());
    byte[] expected = stampOfRows().done();
    if (Keys.startsWith(stamp, expected)) {
      use(
          new Tallies(store.local(), false),
          RowPass.decode(new RowReader(stamp).skip(expected.length)));
      return;
    }
    if (state.applied().index() > 0) {
      LOG.info("counting the use of the log from all rows; no disk space is freed meanwhile");
    }
    use(new Tallies(store.local(), true), new RowPass());
  }

  private void discardAsWrong(String why) {
    LOG.error(
        "the counted use of the log is wrong: {}. No disk space is freed until all rows are counted again."
            + " If this repeats, replace this replica",
        why);
    use(new Tallies(store.local(), true), new RowPass());
    checkAndWrite(true);
  }

  private void use(Tallies stored, RowPass pass) {
    tallies = stored;
    segments = new SegmentTallies(stored, this::startOf);
    counted = pass;
    isComplete = pass.isOver();
    isLoaded = true;
  }

  /** An object takes the place of the deleted segments, so that it keeps a tally of its own. */
  private OptionalLong startOf(long index) {
    OptionalLong start = segmentStart.apply(index);
    if (start.orElse(1) > 0) {
      return start;
    }
    if (index < lastObject.getFromIndex() || index >= lastObject.getToIndex()) {
      lastObject = archive.objectOf(index).orElse(ArchivedObject.getDefaultInstance());
    }
    return OptionalLong.of(lastObject.getFromIndex());
  }

  private RowWriter stampOfRows() {
    Applied applied = state.applied();
    return new RowWriter(48)
        .int8(VERSION)
        .int64(applied.index())
        .int64(applied.term())
        .int64(applied.digest());
  }

  private void compare(Table table, byte[] key, Optional<byte[]> value, List<Change> changes) {
    if (!counted.hasPassed(table, key)) {
      return;
    }
    Optional<BodyRow> after = value.map(row -> BodyRow.of(table, key, row));
    // A send must not search the stored runs, whose number has no limit.
    boolean isNew =
        after.filter(row -> row.order() > tallies.getToChange(totalOf(row)).high()).isPresent();
    Optional<BodyRow> before =
        isNew
            ? Optional.empty()
            : store.committed().get(table, key).map(row -> BodyRow.of(table, key, row));
    if (!before.equals(after)) {
      before.ifPresent(row -> changes.add(new Change(row, -1)));
      after.ifPresent(row -> changes.add(new Change(row, 1)));
    }
  }

  private void count(List<Change> changes) {
    segments.countWaiting(false);
    for (Change change : changes) {
      tallies.change(totalOf(change.row()), change.row().tally(), change.sign());
      if (change.row().hasBody()) {
        segments.add(change);
      }
    }
    if (tallies.isFull()) {
      checkAndWrite(false);
    }
  }

  private static Tallies.Key totalOf(BodyRow row) {
    return row.queue() == BodyRow.PENDING
        ? Tallies.Key.PENDING
        : Tallies.Key.queue(row.topicId(), row.queue());
  }

  private void checkAndWrite(boolean mustBeStamped) {
    boolean isWhole = segments.countWaiting(mustBeStamped);
    if (counted.isOver()) {
      checkTotals();
    }
    tallies.write(isWhole ? stampOfRows().raw(counted.encode()).done() : new byte[0]);
  }

  /** The state machine has its own record of how many messages there are. */
  private void checkTotals() {
    long pending = state.heldCounts().waiting();
    if (tallies.get(Tallies.Key.PENDING).rows() != pending) {
      throw new Miscount(
          "expected " + pending + " pending runs, found " + tallies.get(Tallies.Key.PENDING));
    }
    tallies.forEachChanged((key, runs) -> {
      if (key.isOfQueue()) {
        checkQueue(key.id(), key.number(), runs.messages());
      }
    });
  }

  private void checkQueue(long topicId, int queue, long messages) {
    var bounds = state.bounds(topicId, queue);
    // The sweep of a deleted topic does not move its bounds.
    if (messages != bounds.endOffset() - bounds.firstOffset() && state.topic(topicId).isPresent()) {
      throw new Miscount(
          "queue %d of topic %d has %s, found %d messages"
              .formatted(queue, topicId, bounds, messages));
    }
  }
}
