package io.keelmq.broker.state.store;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.TestRuns;
import io.keelmq.testing.Progress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.DBOptions;
import org.rocksdb.Env;
import org.rocksdb.EnvOptions;
import org.rocksdb.IngestExternalFileOptions;
import org.rocksdb.LRUCache;
import org.rocksdb.Options;
import org.rocksdb.PerfContext;
import org.rocksdb.PerfLevel;
import org.rocksdb.Priority;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileWriter;

/** The cost of reads beside many rows or many deleted ones, as RocksDB itself counts it. */
class LargeTablesTest {

  private static final byte[] EMPTY = new byte[0];
  private static final int DELETED = 2 * RocksOptions.FEW_DELETIONS;

  @TempDir Path folder;
  private RocksTables tables;

  @BeforeEach
  void open() {
    tables = RocksTables.open(folder.resolve("store"));
  }

  @AfterEach
  void close() {
    tables.close();
  }

  /** The gaps of a million queues are more than a store may leave unflushed. */
  @Test
  void aToolWithoutALogWritesAnyNumberOfRows() {
    int rows = 1 + (int) (RocksOptions.FLUSH_LIMIT_BYTES >> 20);

    for (int queue = 0; queue < rows; queue++) {
      tables.put(Table.CATALOG, Keys.queue(9, queue), new byte[1 << 20]);
      tables.commitWithoutLog();
    }

    assertEquals(1 << 20, tables.get(Table.CATALOG, Keys.queue(9, 0)).orElseThrow().length);
  }

  @Test
  void aReadOfAQueueStepsOverNoTrimmedRun() {
    // Queues 0 and 2 have one run left, queue 1 has none.
    for (int queue = 0; queue < 3; queue++) {
      int end = queue == 1 ? DELETED : DELETED + 1;
      for (int offset = 0; offset < end; offset++) {
        tables.put(
            Table.RUNS,
            Keys.run(1, queue, offset),
            Rows.run(TestRuns.plain(offset, 1, 1, 0, 1, 0)));
        if (offset < DELETED) {
          tables.delete(Table.RUNS, Keys.run(1, queue, offset));
        }
      }
      tables.put(
          Table.CATALOG,
          Keys.queue(1, queue),
          Rows.queue(new Rows.QueueRow(DELETED, end, 0, 0, 0)));
    }
    tables.commit();
    var state = new StateView(tables.committed());

    assertEquals(0, steps(() -> assertEquals(1, state.runs(1, 0, DELETED, 32).size())));
    assertEquals(0, steps(() -> assertEquals(List.of(), state.runs(1, 1, DELETED + 1, 32))));
    assertEquals(0, steps(() -> assertEquals(1, state.runs(1, 2, 5, 32).size())));
    byte[] last = Keys.run(1, 0, DELETED);
    assertEquals(0, steps(() -> tables.committed().range(Table.RUNS, last, Keys.runs(2, 0), 1)));
    assertEquals(
        2 * DELETED,
        steps(() -> tables.committed().range(Table.RUNS, last, Keys.runs(2, 0), 2)),
        "what a step beyond the queue costs");
  }

  @Test
  void aSweepStepsOverEachDeletedRowOnce() {
    fill(Table.HELD, DELETED);

    long steps = steps(() -> sweep(Table.HELD, 16));

    assertTrue(steps <= DELETED, steps + " steps");
  }

  @Test
  void findsRestoredRowsInARangeThatWasEmpty() {
    fill(Table.HELD, 3);
    tables.checkpoint(folder.resolve("checkpoint"));
    sweep(Table.HELD, 3);

    tables.restore(folder.resolve("checkpoint"));

    assertEquals(3, tables.range(Table.HELD, key(0), key(9), 9).size());
  }

  @Test
  void compactsADeletedRangeWithoutFurtherWrites() {
    fill(Table.LEASES, DELETED);
    tables.flushAndWait();
    sweep(Table.LEASES, DELETED);
    Action read = () -> tables.committed().range(Table.LEASES, key(0), key(Long.MAX_VALUE), 1);
    assertEquals(DELETED, steps(read));

    tables.flushAndWait();

    Progress.until(() -> steps(read), steps -> steps == 0);
  }

  @Test
  void aLookupReadsOnlyAPartOfTheFilterAndTheIndex() throws RocksDBException {
    // The whole filter has 10 bits for each row: 62,500 bytes.
    fill(Table.HELD, 50_000);
    tables.flushAndWait();

    // A cache that keeps nothing shows the cost of a miss.
    try (var cache = new LRUCache(1);
        var bloom = new BloomFilter();
        var options = options(cache, bloom);
        var family = new ColumnFamilyOptions(options);
        var database = new DBOptions()) {
      var handles = new ArrayList<ColumnFamilyHandle>();
      var families =
          List.of(
              new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY, family),
              new ColumnFamilyDescriptor(
                  Table.HELD.storedName().getBytes(StandardCharsets.UTF_8), family));
      try (var cold =
          RocksDB.openReadOnly(database, folder.resolve("store").toString(), families, handles)) {
        long bytes = bytes(() -> assertArrayEquals(EMPTY, cold.get(handles.get(1), key(50_000))));

        assertTrue(bytes > 0 && bytes < 20_000, bytes + " bytes");
      }
    }
  }

  /** The apply thread would wait with it, and the leader would seem to be stuck. */
  @Test
  void aFlushDoesNotWaitForCompactionsThatAreBehind() {
    int threads = Env.getDefault().getBackgroundThreads(Priority.LOW);
    Env.getDefault().setBackgroundThreads(0, Priority.LOW);
    try {
      assertTimeoutPreemptively(
          Duration.ofMinutes(2),
          () -> {
            for (int file = 0; file < RocksOptions.MOST_NEW_FILES + 3; file++) {
              fill(Table.HELD, 2);
              tables.flushAndWait();
            }
          });
      long delayedRate =
          rocks(rocks -> rocks.db().getLongProperty("rocksdb.actual-delayed-write-rate"));
      assertTrue(delayedRate > 0, "writes are slowed down instead");
    } finally {
      Env.getDefault().setBackgroundThreads(threads, Priority.LOW);
    }
  }

  /** Earlier versions wrote such files, and had RocksDB's default of 64 shards for 32 MiB. */
  @Test
  void cachesAWholeFilterThatFitsNoShardOfTheDefaultSize() throws RocksDBException {
    List<String> file = List.of(folder.resolve("whole.sst").toString());
    try (var cache = new LRUCache(StoreMemory.DEFAULT_CACHE_BYTES);
        // As large as the filter of 500,000 rows, with a tenth of them.
        var bloom = new BloomFilter(100);
        var options = options(cache, bloom);
        var environment = new EnvOptions();
        var writer = new SstFileWriter(environment, options);
        var ingest = new IngestExternalFileOptions();
        var earlier = RocksDB.open(options, folder.resolve("earlier").toString())) {
      writer.open(file.get(0));
      for (long row = 0; row < 50_000; row++) {
        writer.put(key(2 * row), EMPTY);
      }
      writer.finish();
      earlier.ingestExternalFile(file, ingest);
      rocks(rocks -> {
        rocks.db().ingestExternalFile(rocks.family(Table.HELD), file, ingest);
        return null;
      });
      assertNull(earlier.get(key(1)));
      assertTrue(tables.get(Table.HELD, key(2)).isPresent());

      assertTrue(bytes(() -> assertNull(earlier.get(key(3)))) > 512 << 10);
      assertEquals(0, bytes(() -> assertTrue(tables.get(Table.HELD, key(3)).isEmpty())));
    }
  }

  /** As in earlier versions, which know nothing of partitions. */
  private static Options options(LRUCache cache, BloomFilter bloom) {
    return new Options()
        .setCreateIfMissing(true)
        .setTableFormatConfig(
            new BlockBasedTableConfig()
                .setBlockCache(cache)
                .setFilterPolicy(bloom)
                .setCacheIndexAndFilterBlocks(true));
  }

  private void fill(Table table, int rows) {
    for (long row = 0; row < rows; row++) {
      tables.put(table, key(2 * row), EMPTY);
    }
    tables.commit();
  }

  private void sweep(Table table, int rowsPerStep) {
    for (boolean more = true; more; tables.commit()) {
      var rows = tables.range(table, key(0), key(Long.MAX_VALUE), rowsPerStep);
      rows.forEach(row -> tables.delete(table, row.key()));
      more = !rows.isEmpty();
    }
  }

  private static byte[] key(long number) {
    return Rows.int64(number);
  }

  private interface Action {
    void run() throws RocksDBException;
  }

  private long steps(Action action) {
    return count(action, PerfContext::getInternalDeleteSkippedCount);
  }

  private long bytes(Action action) {
    return count(action, PerfContext::getBlockReadByte);
  }

  /** The counters belong to the thread, whichever database it reads. */
  private long count(Action action, ToLongFunction<PerfContext> counter) {
    return rocks(rocks -> {
      rocks.db().setPerfLevel(PerfLevel.ENABLE_COUNT);
      try (PerfContext counts = rocks.db().getPerfContext()) {
        counts.reset();
        action.run();
        return counter.applyAsLong(counts);
      } finally {
        rocks.db().setPerfLevel(PerfLevel.DISABLE);
      }
    });
  }

  private <T> T rocks(CommittedRows.Access<T> access) {
    return ((CommittedRows) tables.committed()).reading(access);
  }
}
