package io.keelmq.broker.state.store;

import io.keelmq.broker.state.table.Table;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.BloomFilter;
import org.rocksdb.ChecksumType;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.DataBlockIndexType;
import org.rocksdb.FlushOptions;
import org.rocksdb.IndexType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksObject;
import org.rocksdb.TablePropertiesCollectorFactory;
import org.rocksdb.WriteOptions;

/**
 * The settings of RocksDB, and its memory limits.
 *
 * <p>Memory: the block cache (indexes and filters included), at most two memtable generations of
 * {@link #FLUSH_BYTES} (one filling, one being flushed; each takes up to three times its payload in
 * the skip list), and the buffers of flushes and compactions. All stores of the process share it,
 * see {@link StoreMemory}, and RocksDB's threads.
 *
 * <p>RocksDB must never flush a memtable on its own. Rows would become durable before their log
 * entries are durable here (a leader applies entries that two followers have stored before its own
 * disk has), and a crash would leave a store ahead of its log. So the write buffer is far larger
 * than the limit of {@link RocksTables} for unflushed rows, and nothing is flushed at shutdown.
 * There is no write-ahead log: the Raft log serves as one.
 */
final class RocksOptions implements AutoCloseable {

  /** Row bytes after which the owner should flush. */
  static final long FLUSH_BYTES = 16L << 20;

  /** Row bytes beyond which a commit is refused, because RocksDB might flush by itself. */
  static final long FLUSH_LIMIT_BYTES = 64L << 20;

  /**
   * Never reached: four times the limit of unflushed rows, which covers the skip list's overhead.
   */
  private static final long WRITE_BUFFER_BYTES = 4 * FLUSH_LIMIT_BYTES;

  /** One filling, and up to three waiting to be flushed before writes stall. */
  private static final int GENERATIONS = 4;

  /** RocksDB slows writes down from {@link #GENERATIONS} - 1 on. */
  static final int MOST_UNFLUSHED_GENERATIONS = GENERATIONS - 2;

  /** Number of unmerged files of a table at which RocksDB slows writes down. */
  private static final int SLOWING_FILES = 20;

  static final int MOST_NEW_FILES = SLOWING_FILES - 1;

  /** Releases 1.0.0 and 1.1.0 write this version of RocksDB's table files. */
  private static final int TABLE_FORMAT = 7;

  private static final int BLOOM_BITS_PER_KEY = 10;

  /** A lookup reads one such part of a file's filter, and one of its index. */
  private static final long PARTITION_BYTES = 4L << 10;

  /**
   * A file is compacted early if nine tenths of this many consecutive keys are deletions. For
   * tables whose readers start at a prefix, and step over its deleted rows.
   */
  static final int FEW_DELETIONS = 1 << 10;

  /**
   * The same for tables that grow with the messages. A compaction rewrites whole files, so it has
   * to remove much. At a steady rate half of the new keys are deletions, which must not start one.
   */
  private static final int MANY_DELETIONS = 1 << 16;

  private final StoreMemory memory = StoreMemory.ofProcess();
  private final List<RocksObject> owned = new ArrayList<>();
  private final BloomFilter bloom = own(new BloomFilter(BLOOM_BITS_PER_KEY));

  private <T extends RocksObject> T own(T object) {
    owned.add(object);
    return object;
  }

  DBOptions database() {
    return own(new DBOptions())
        // All tables become durable together or not at all, because their rows refer to each other.
        .setAtomicFlush(true)
        .setAvoidFlushDuringShutdown(true)
        .setParanoidChecks(true)
        .setMaxBackgroundJobs(memory.jobs())
        .setMaxOpenFiles(memory.openFiles())
        .setTableCacheNumshardbits(memory.shardBits())
        // RocksDB's reports and old log files do not help operators. Errors are thrown as
        // exceptions.
        .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
        .setKeepLogFileNum(2)
        .setMaxLogFileSize(4L << 20)
        .setStatsDumpPeriodSec(0)
        .setStatsPersistPeriodSec(0)
        .setMaxManifestFileSize(16L << 20)
        // Spreads the write-back of large files, so that it does not delay the log's forces.
        .setBytesPerSync(1L << 20);
  }

  ColumnFamilyOptions table(Table table) {
    var blocks =
        releasedFormat()
            .setBlockCache(memory.cache())
            .setBlockSize(8L << 10)
            .setMetadataBlockSize(PARTITION_BYTES)
            .setPinTopLevelIndexAndFilter(true)
            .setCacheIndexAndFilterBlocks(true)
            .setCacheIndexAndFilterBlocksWithHighPriority(true)
            .setPinL0FilterAndIndexBlocksInCache(true);
    if (table != Table.RUNS) {
      // Most ids that are looked up in DEDUP do not exist. RUNS is read by floor and range only,
      // for which a filter on whole keys is useless.
      blocks.setFilterPolicy(bloom).setWholeKeyFiltering(true).setPartitionFilters(true);
    }
    int deletions =
        switch (table) {
          case RUNS, HELD, DEADLINES, DEDUP -> MANY_DELETIONS;
          default -> FEW_DELETIONS;
        };
    return family(deletions)
        .setCompressionType(CompressionType.LZ4_COMPRESSION)
        .setTableFormatConfig(blocks);
  }

  /**
   * A broker of the last release must be able to read our snapshots, and our folder after a
   * downgrade. A new RocksDB may have other defaults, so no default decides the layout of a file. A
   * change of this layout, or of the compression, has to wait for a feature level.
   */
  private static BlockBasedTableConfig releasedFormat() {
    return new BlockBasedTableConfig()
        .setFormatVersion(TABLE_FORMAT)
        .setChecksumType(ChecksumType.kXXH3)
        .setIndexType(IndexType.kTwoLevelIndexSearch)
        .setDataBlockIndexType(DataBlockIndexType.kDataBlockBinarySearch)
        .setSeparateKeyValueInDataBlock(false);
  }

  /** RocksDB requires a family named "default". It contains the store's own format row. */
  ColumnFamilyOptions family() {
    return table(Table.CATALOG);
  }

  private ColumnFamilyOptions family(int deletions) {
    return own(compactingAfter(deletions))
        .setWriteBufferSize(WRITE_BUFFER_BYTES)
        .setArenaBlockSize(256L << 10)
        .setMaxWriteBufferNumber(GENERATIONS)
        .setLevel0SlowdownWritesTrigger(SLOWING_FILES)
        .setTargetFileSizeBase(16L << 20)
        .setMaxBytesForLevelBase(64L << 20)
        .setForceConsistencyChecks(true);
  }

  /** In RocksDB's Java API only {@link Options} takes a collector. The copy shares it. */
  private static ColumnFamilyOptions compactingAfter(int deletions) {
    try (var options = new Options();
        var collector =
            TablePropertiesCollectorFactory.NewCompactOnDeletionCollectorFactory(
                deletions, deletions * 9L / 10, 0)) {
      options.setTablePropertiesCollectorFactory(List.of(collector));
      return new ColumnFamilyOptions(options);
    }
  }

  WriteOptions write() {
    return own(new WriteOptions()).setDisableWAL(true);
  }

  ReadOptions read() {
    return own(new ReadOptions()).setVerifyChecksums(true);
  }

  /** For rows that will not be read again soon. The caller closes it. */
  ReadOptions readOnce() {
    return new ReadOptions().setVerifyChecksums(true).setFillCache(false);
  }

  /**
   * If compactions are behind, RocksDB slows the following writes down. The alternative is to stop
   * the flush, and so the apply thread, until a whole compaction has ended.
   */
  FlushOptions flush(boolean wait) {
    return own(new FlushOptions()).setWaitForFlush(wait).setAllowWriteStall(true);
  }

  @Override
  public void close() {
    for (int i = owned.size() - 1; i >= 0; i--) {
      owned.get(i).close();
    }
    owned.clear();
  }
}
