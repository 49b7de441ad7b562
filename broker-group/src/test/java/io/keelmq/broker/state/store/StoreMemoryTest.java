package io.keelmq.broker.state.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StoreMemoryTest {

  private static final long LIMIT = 1_000;

  private static StoreMemory memory;

  @BeforeAll
  static void create() {
    RocksLibrary.load();
    memory = new StoreMemory(StoreMemory.DEFAULT_CACHE_BYTES, 2);
  }

  private static void open(int stores, long unflushedBytes) {
    for (int i = 0; i < stores; i++) {
      memory.opened();
    }
    memory.unflushedChanged(unflushedBytes);
  }

  private static void close(int stores, long unflushedBytes) {
    memory.unflushedChanged(-unflushedBytes);
    for (int i = 0; i < stores; i++) {
      memory.closed();
    }
  }

  @Test
  void aSingleStoreHasTheWholeLimit() {
    open(1, LIMIT - 1);
    assertFalse(memory.isReached(LIMIT, LIMIT - 1));
    close(1, LIMIT - 1);

    open(1, LIMIT);
    assertTrue(memory.isReached(LIMIT, LIMIT));
    close(1, LIMIT);
  }

  @Test
  void aStoreWithItsPartFlushesWhenAllTogetherReachTheLimit() {
    open(10, LIMIT - 1);
    assertFalse(memory.isReached(LIMIT, LIMIT / 2));
    close(10, LIMIT - 1);

    open(10, LIMIT);
    assertTrue(memory.isReached(LIMIT, LIMIT / 10));
    assertFalse(memory.isReached(LIMIT, LIMIT / 10 - 1), "others have more to flush");
    close(10, LIMIT);
  }

  @Test
  void storesReportTheirCacheOnce(@TempDir Path folder) {
    try (var one = RocksTables.open(folder.resolve("one"));
        var other = RocksTables.open(folder.resolve("other"))) {
      long usage = StoreMemory.ofProcess().cache().getUsage();

      assertEquals(one.stats().blockCacheBytes(), other.stats().blockCacheBytes());
      assertTrue(one.stats().blockCacheBytes() + other.stats().blockCacheBytes() <= usage);
    }
  }

  @Test
  void shardsFilesAndJobsFollowTheCacheAndTheCores() {
    assertEquals(List.of(4, 256, 2), shardsFilesAndJobs(32, 2));
    assertEquals(List.of(4, 256, 4), shardsFilesAndJobs(32, 64));
    assertEquals(List.of(8, 1_536, 2), shardsFilesAndJobs(192, 2));
    assertEquals(List.of(64, 2_048, 4), shardsFilesAndJobs(960, 64));
  }

  private static List<Integer> shardsFilesAndJobs(long cacheMebibytes, int cores) {
    var sized = new StoreMemory(cacheMebibytes << 20, cores);
    sized.cache().close();
    return List.of(1 << sized.shardBits(), sized.openFiles(), sized.jobs());
  }
}
