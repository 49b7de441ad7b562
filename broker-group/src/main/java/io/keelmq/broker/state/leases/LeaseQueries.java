package io.keelmq.broker.state.leases;

import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.StateRecords.Batch;
import io.keelmq.broker.state.model.StateRecords.Cursor;
import io.keelmq.broker.state.model.StateRecords.Waiting;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.model.WantedBy;
import io.keelmq.broker.state.rows.LeaseBatch;
import io.keelmq.broker.state.rows.LeaseKeys;
import io.keelmq.broker.state.rows.LeaseRows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.RowWriter;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.table.TableReads;
import io.keelmq.broker.state.topics.Subscriptions;
import io.keelmq.broker.state.topics.WithdrawnOffsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * Queries for leased, ready and outstanding messages. Stateless. Other threads use it while the
 * apply thread changes rows. A row that an index names may be deleted, and is left out.
 */
public final class LeaseQueries {

  private static final int PAGE = 1_000;

  private LeaseQueries() {}

  public static List<Batch> ready(TableReads tables, Subscription at, long fromOffset, int limit) {
    var batches = new ArrayList<Batch>();
    Optional<Cursor> cursor = Subscriptions.cursor(tables, at);
    // Avoids a scan that finds nothing: the store would skip over all rows that were deleted.
    if (cursor.isEmpty() || cursor.get().ready() == 0) {
      return batches;
    }
    int generation = cursor.get().generation();
    byte[] all = LeaseKeys.all(at, LeaseKeys.READY, generation);
    byte[] from = LeaseKeys.readyFrom(at, generation, fromOffset);
    while (batches.size() < limit) {
      int asked = limit - batches.size();
      var rows = tables.range(Table.LEASES, from, Keys.after(all), asked);
      for (var row : rows) {
        LeaseId id = LeaseKeys.readyId(row.key());
        tables
            .get(Table.LEASES, LeaseKeys.batch(at, generation, id))
            .map(value -> LeaseRows.batch(id, value))
            .filter(LeaseBatch::isReady)
            .ifPresent(batch -> batches.add(batch.view()));
      }
      if (rows.size() < asked) {
        break;
      }
      from = behind(rows.get(asked - 1).key());
    }
    return batches;
  }

  public static List<Waiting> waiting(TableReads tables, Subscription at) {
    var waiting = new ArrayList<Waiting>();
    Optional<Cursor> cursor = Subscriptions.cursor(tables, at);
    if (cursor.isPresent() && cursor.get().waitingBatches() > 0) {
      forEach(
          tables,
          LeaseKeys.all(at, LeaseKeys.WAITING_COUNT, cursor.get().generation()),
          row ->
              waiting.add(
                  new Waiting(
                      LeaseKeys.wantedOfCount(row.key()),
                      LeaseRows.waitingCount(row.value()).messages())));
    }
    return waiting;
  }

  public static List<Batch> waitingFor(
      TableReads tables, Subscription at, WantedBy wanted, long fromOffset, int limit) {
    Optional<Cursor> cursor = Subscriptions.cursor(tables, at);
    if (cursor.isEmpty() || cursor.get().waitingBatches() == 0) {
      return List.of();
    }
    int generation = cursor.get().generation();
    var batches = new ArrayList<Batch>();
    byte[] end = Keys.after(LeaseKeys.waitingAll(at, generation, wanted));
    byte[] from = LeaseKeys.waitingFrom(at, generation, wanted, fromOffset);
    while (batches.size() < limit) {
      int asked = limit - batches.size();
      var rows = tables.range(Table.LEASES, from, end, asked);
      for (var row : rows) {
        LeaseId id = LeaseKeys.waitingId(row.key());
        tables
            .get(Table.LEASES, LeaseKeys.waiting(at, generation, id))
            .map(value -> LeaseRows.batch(id, value))
            .ifPresent(batch -> batches.add(batch.view()));
      }
      if (rows.size() < asked) {
        break;
      }
      from = behind(rows.get(asked - 1).key());
    }
    return batches;
  }

  public static List<Batch> leased(
      TableReads tables, Subscription at, Optional<LeaseId> after, int limit) {
    var batches = new ArrayList<Batch>();
    Optional<Cursor> cursor = Subscriptions.cursor(tables, at);
    if (cursor.isEmpty() || cursor.get().leased() == 0) {
      return batches;
    }
    int generation = cursor.get().generation();
    byte[] all = LeaseKeys.all(at, LeaseKeys.BATCH, generation);
    byte[] from = after.map(id -> behind(LeaseKeys.batch(at, generation, id))).orElse(all);
    while (batches.size() < limit) {
      var rows = tables.range(Table.LEASES, from, Keys.after(all), PAGE);
      for (var row : rows) {
        LeaseBatch batch = LeaseRows.batch(LeaseKeys.batchId(row.key()), row.value());
        boolean isHidden =
            batch.state() == LeaseBatch.State.LEASED || batch.state() == LeaseBatch.State.SUSPENDED;
        if (isHidden && batches.size() < limit) {
          batches.add(batch.view());
        }
      }
      if (rows.size() < PAGE) {
        break;
      }
      from = behind(rows.get(PAGE - 1).key());
    }
    return batches;
  }

  public static Optional<Batch> batch(TableReads tables, Subscription at, LeaseId id) {
    return Subscriptions.cursor(tables, at)
        .flatMap(cursor -> tables.get(Table.LEASES, LeaseKeys.batch(at, cursor.generation(), id)))
        .map(row -> LeaseRows.batch(id, row).view());
  }

  public static Optional<StateRecords.OpenBatch> find(
      TableReads tables, Subscription at, int generation, Predicate<Batch> wanted) {
    for (char letter : new char[] {LeaseKeys.BATCH, LeaseKeys.WAITING}) {
      byte[] from = LeaseKeys.all(at, letter, generation);
      byte[] end = Keys.after(from);
      List<TableReads.Row> rows;
      do {
        rows = tables.range(Table.LEASES, from, end, PAGE);
        for (var row : rows) {
          LeaseBatch batch = LeaseRows.batch(LeaseKeys.batchId(row.key()), row.value());
          if (wanted.test(batch.view())) {
            return Optional.of(open(batch));
          }
          from = behind(row.key());
        }
      } while (rows.size() == PAGE);
    }
    return Optional.empty();
  }

  public static boolean isHeld(TableReads tables, Subscription at, long hash) {
    return Subscriptions.cursor(tables, at)
        .flatMap(cursor ->
            tables.get(Table.LEASES, LeaseKeys.messageGroup(at, cursor.generation(), hash)))
        .isPresent();
  }

  public static Optional<List<Long>> unsettledMessageGroups(
      TableReads tables, Subscription at, int generation, int limit) {
    byte[] all = LeaseKeys.all(at, LeaseKeys.MESSAGE_GROUP, generation);
    var rows = tables.range(Table.LEASES, all, Keys.after(all), limit + 1);
    if (rows.size() > limit) {
      return Optional.empty();
    }
    var hashes = new ArrayList<Long>();
    for (var row : rows) {
      var group = LeaseRows.messageGroup(row.value());
      // A message group that waits for an earlier queue may have no message in this one.
      if (group.hasBlocked() || !group.holder().equals(AwaitedMessageGroups.HOLDER)) {
        hashes.add(LeaseKeys.messageGroupHash(row.key()));
      }
    }
    return Optional.of(hashes);
  }

  public static long lowestOutstanding(TableReads tables, Subscription at) {
    Optional<Cursor> cursor = Subscriptions.cursor(tables, at);
    if (cursor.isEmpty()) {
      return 0;
    }
    Optional<LiteProgress> lite = LiteProgress.find(tables, at);
    if (lite.isPresent()) {
      return lite.get().totals().lowestOffset();
    }
    long[] lowest = {cursor.get().nextOffset()};
    int generation = cursor.get().generation();
    if (cursor.get().batches() > 0) {
      forEach(
          tables,
          LeaseKeys.all(at, LeaseKeys.BATCH, generation),
          row -> {
            LeaseBatch batch = LeaseRows.batch(LeaseKeys.batchId(row.key()), row.value());
            lowest[0] = Math.min(lowest[0], batch.offsets().first());
          });
    }
    if (cursor.get().blocked() > 0) {
      forEach(
          tables,
          LeaseKeys.all(at, LeaseKeys.MESSAGE_GROUP, generation),
          row -> {
            var group = LeaseRows.messageGroup(row.value());
            if (group.hasBlocked()) {
              lowest[0] = Math.min(lowest[0], group.firstBlocked());
            }
          });
    }
    // Unclaimed messages do not count as outstanding.
    return Math.min(lowest[0], lowestWaiting(tables, at, wanted -> !wanted.isUnclaimed()));
  }

  /** {@link Long#MAX_VALUE} if no message is unclaimed. */
  public static long lowestUnclaimed(TableReads tables, Subscription at) {
    return lowestWaiting(tables, at, WantedBy::isUnclaimed);
  }

  private static long lowestWaiting(
      TableReads tables, Subscription at, Predicate<WantedBy> counts) {
    return waiting(tables, at).stream()
        .map(Waiting::wanted)
        .filter(counts)
        .flatMap(wanted -> waitingFor(tables, at, wanted, 0, 1).stream())
        .mapToLong(batch -> batch.offsets().first())
        .min()
        .orElse(Long.MAX_VALUE);
  }

  /** See {@code StateView#unorderedBatches}. */
  public static List<StateRecords.OpenBatch> unordered(TableReads tables, Subscription at) {
    Optional<Cursor> cursor = Subscriptions.cursor(tables, at);
    if (cursor.isEmpty() || (cursor.get().batches() == 0 && cursor.get().waiting() == 0)) {
      return List.of();
    }
    var oldest = new TreeMap<Long, StateRecords.OpenBatch>();
    forEachBatch(
        tables,
        at,
        cursor.get(),
        batch -> {
          if (batch.hash() == 0
              && !batch.isUnclaimed()
              && batch.state() != LeaseBatch.State.EXHAUSTED) {
            oldest.put(batch.offsets().first(), open(batch));
            if (oldest.size() > 2) {
              oldest.pollLastEntry();
            }
          }
        });
    return List.copyOf(oldest.values());
  }

  public static OffsetSet outstanding(
      TableReads tables, Subscription at, int generation, OffsetSet wanted) {
    Optional<Cursor> cursor =
        Subscriptions.cursor(tables, at).filter(found -> found.generation() == generation);
    if (cursor.isEmpty() || wanted.isEmpty()) {
      return OffsetSet.EMPTY;
    }
    Optional<LiteProgress> lite = LiteProgress.find(tables, at);
    if (lite.isPresent()) {
      return lite.get().outstanding(wanted);
    }
    OffsetSet unread = wanted.between(cursor.get().nextOffset(), Long.MAX_VALUE);
    return unread
        .minus(WithdrawnOffsets.find(tables, at))
        .plus(unsettled(tables, at, cursor.get(), wanted.last() + 1, wanted::and));
  }

  /** The messages before an offset that are in a batch or blocked. Reads all of them. */
  public static OffsetSet unsettledBefore(TableReads tables, Subscription at, long toOffset) {
    return Subscriptions.cursor(tables, at)
        .map(cursor -> unsettled(tables, at, cursor, toOffset, some -> some.between(0, toOffset)))
        .orElse(OffsetSet.EMPTY);
  }

  /**
   * @param wanted selects offsets, which are all before {@code toOffset}
   */
  private static OffsetSet unsettled(
      TableReads tables,
      Subscription at,
      Cursor cursor,
      long toOffset,
      UnaryOperator<OffsetSet> wanted) {
    OffsetSet[] found = {OffsetSet.EMPTY};
    // Blocked messages are read first: if they are unlocked in the meantime, they become the newest
    // batch.
    forEachBlocked(
        tables,
        at,
        cursor,
        toOffset,
        (_, offsets) -> found[0] = found[0].plus(wanted.apply(offsets)));
    forEachBatch(
        tables, at, cursor, batch -> found[0] = found[0].plus(wanted.apply(batch.offsets())));
    return found[0];
  }

  /** A waiting batch may be leased in the meantime, and the reverse, so some are visited twice. */
  static void forEachBatch(
      TableReads tables, Subscription at, Cursor cursor, Consumer<LeaseBatch> action) {
    for (char letter : new char[] {LeaseKeys.BATCH, LeaseKeys.WAITING, LeaseKeys.BATCH}) {
      if (letter == LeaseKeys.WAITING && cursor.waitingBatches() == 0) {
        break;
      }
      forEach(
          tables,
          LeaseKeys.all(at, letter, cursor.generation()),
          row -> action.accept(LeaseRows.batch(LeaseKeys.batchId(row.key()), row.value())));
    }
  }

  private static StateRecords.OpenBatch open(LeaseBatch batch) {
    return new StateRecords.OpenBatch(
        batch.view(),
        batch.state() == LeaseBatch.State.EXHAUSTED,
        batch.isWaiting() ? Optional.of(batch.wanted()) : Optional.empty());
  }

  /** Visits the rows of blocked messages that begin before an offset, each with its hash. */
  static void forEachBlocked(
      TableReads tables,
      Subscription at,
      Cursor cursor,
      long toOffset,
      BiConsumer<Long, OffsetSet> action) {
    if (cursor.blocked() == 0) {
      return;
    }
    int generation = cursor.generation();
    forEach(
        tables,
        LeaseKeys.all(at, LeaseKeys.MESSAGE_GROUP, generation),
        row -> {
          var group = LeaseRows.messageGroup(row.value());
          if (group.hasBlocked() && group.firstBlocked() < toOffset) {
            long hash = LeaseKeys.messageGroupHash(row.key());
            forEach(
                tables,
                LeaseKeys.blocked(at, generation, hash, group.firstBlocked()),
                LeaseKeys.blocked(at, generation, hash, toOffset),
                one -> action.accept(hash, LeaseRows.blocked(one.value()).offsets()));
          }
        });
  }

  private static void forEach(TableReads tables, byte[] prefix, Consumer<TableReads.Row> action) {
    forEach(tables, prefix, Keys.after(prefix), action);
  }

  private static void forEach(
      TableReads tables, byte[] fromKey, byte[] toKey, Consumer<TableReads.Row> action) {
    byte[] from = fromKey;
    while (true) {
      var rows = tables.range(Table.LEASES, from, toKey, PAGE);
      rows.forEach(action);
      if (rows.size() < PAGE) {
        return;
      }
      from = behind(rows.get(PAGE - 1).key());
    }
  }

  /** The lowest key that is greater than {@code key}. */
  private static byte[] behind(byte[] key) {
    return new RowWriter(key.length + 1).raw(key).int8(0).done();
  }
}
