package io.keelmq.broker.replica.replication;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.keelmq.broker.state.testing.TestRuns;
import io.keelmq.raftlog.LogRecord;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.SegmentedLogOptions;
import io.keelmq.raftlog.disk.RealDisk;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CommittedLogTest {

  @TempDir Path folder;

  private SegmentedLog log;
  private CommittedLog served;

  @BeforeEach
  void open() {
    log = SegmentedLog.open(SegmentedLogOptions.in(folder), new RealDisk());
    served = new CommittedLog(log.reader(), new AppliedTerms());
  }

  @AfterEach
  void close() {
    log.close();
  }

  private static LogRecord record(long index, long term) {
    return new LogRecord(
        index,
        term,
        LogRecord.Type.DATA,
        ByteBuffer.allocate(16).putLong(index).putLong(term).flip());
  }

  @Test
  void readsAnEntryFromDiskOnlyOnce() {
    log.append(List.of(record(1, 1)));

    // A garbage collection between two reads empties the cache.
    await()
        .untilAsserted(() -> {
          byte[] first = served.entry(1).orElseThrow().array();
          assertSame(first, served.entry(1).orElseThrow().array());
        });
  }

  @Test
  void keepsEntriesApartThatShareAPlaceInTheCache() {
    long other = 1L + CommittedLog.CACHE_SLOTS;
    log.append(LongStream.rangeClosed(1, other).mapToObj(index -> record(index, 1)).toList());

    assertEquals(Optional.of(record(1, 1).data()), served.entry(1));
    assertEquals(Optional.of(record(other, 1).data()), served.entry(other));
  }

  @Test
  void hasAnAppliedEntryInMemoryBeforeItIsOnDisk() {
    ByteBuffer entry = record(1, 7).data();

    await()
        .untilAsserted(() -> {
          served.applied(1, entry);
          assertEquals(
              Optional.of(entry.slice(8, 8)),
              served.recordsInMemory(TestRuns.plain(0, 1, 1, 8, 8, 0)));
        });
    assertEquals(Optional.empty(), served.recordsInMemory(TestRuns.plain(0, 1, 257, 8, 8, 0)));
  }

  @Test
  void forgetsAnEntryThatLeftTheLog() {
    log.append(List.of(record(1, 1)));
    assertEquals(Optional.of(record(1, 1).data()), served.entry(1));

    log.truncateSuffix(0);
    assertEquals(Optional.empty(), served.entry(1));

    log.append(List.of(record(1, 2)));
    assertEquals(Optional.of(record(1, 2).data()), served.entry(1));
  }
}
