package io.keelmq.broker.replica.snapshot;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.alipay.sofa.jraft.entity.RaftOutter.SnapshotMeta;
import com.alipay.sofa.jraft.storage.snapshot.SnapshotReader;
import com.google.protobuf.Message;
import io.keelmq.broker.memory.MemoryBudget;
import io.keelmq.broker.replica.FailingDisk;
import io.keelmq.broker.replica.datadir.SnapshotFile;
import io.keelmq.broker.replica.datadir.SnapshotFiles;
import io.keelmq.broker.replica.datadir.SnapshotListing;
import io.keelmq.broker.replica.jraft.RaftMemory;
import io.keelmq.broker.replica.retention.DeadBytes;
import io.keelmq.broker.replica.retention.LogRetention;
import io.keelmq.broker.replica.retention.RowLedger;
import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.rows.Rows;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.broker.state.store.RowObserver;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.broker.state.testing.TestRuns;
import io.keelmq.raftlog.LinkedSegment;
import io.keelmq.raftlog.LogRecord;
import io.keelmq.raftlog.SegmentSummary;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.SegmentedLogOptions;
import io.keelmq.server.Scheduler;
import io.keelmq.server.Timing;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Concurrent operations at the moments when they could make log retention do harm. */
class LogRetentionRacesTest {

  private static final int ENTRIES = 20;
  private static final int RAFTS_FIRST = 15;

  @TempDir Path folder;

  private final FailingDisk disk = new FailingDisk();
  private final SnapshotCounters counters = new SnapshotCounters();
  private SegmentedLog log;
  private RocksTables store;
  private RowLedger ledger;
  private BrokerState state;
  private Snapshots snapshots;
  private LogRetention retention;

  /** Creates a log that no row refers to. Its last entries are not forced. */
  @BeforeEach
  void open() throws IOException {
    log =
        SegmentedLog.open(
            SegmentedLogOptions.in(folder.resolve("log"))
                .withSegmentBytes(SegmentedLogOptions.LEAST_SEGMENT_BYTES)
                .withSync(SegmentedLogOptions.Sync.OS),
            disk);
    store = RocksTables.open(folder.resolve("store"));
    ledger = RowLedger.observing(store, log::segmentStart);
    state = new BrokerState(store);
    snapshots = new Snapshots(null, null, log, null, null, null, counters, Runnable::run);
    retention =
        new LogRetention(
            log,
            store,
            ledger,
            () -> 0,
            store::flush,
            new StateView(store.committed()),
            snapshots,
            Runnable::run,
            () -> Duration.ofHours(1),
            counters,
            new DeadBytes(log, counters, Duration.ZERO, () -> 0));
    for (int index = 1; index <= ENTRIES; index++) {
      apply(index);
    }
    log.truncatePrefix(RAFTS_FIRST);
    apply(ENTRIES + 1);
    assertEquals(1, log.physicalFirst());
    assertEquals(ENTRIES, log.durableLast());
  }

  @AfterEach
  void close() {
    store.close();
    log.close();
  }

  private void apply(int index) {
    apply(index, 1);
  }

  private void apply(int index, int appliedTerm) {
    log.append(List.of(new LogRecord(index, 1, LogRecord.Type.DATA, ByteBuffer.allocate(1_000))));
    var entry = new LogEntryInfo(index, appliedTerm, index);
    state.apply(entry, Optional.empty(), new PlacedCommand(TestCommands.advanceTime()));
    state.finish(entry);
    store.commit();
  }

  @Test
  void forcesWhatMadeEntriesNeedlessBeforeTheyGo() {
    retention.check();

    assertEquals(ENTRIES + 1, log.durableLast());
    assertTrue(log.physicalFirst() > 1);
  }

  @Test
  void freesNothingIfARowContradictsTheLedger() {
    retention.check();
    long first = log.physicalFirst();
    store.observe(new RowObserver() {});
    store.put(Table.RUNS, Keys.run(1, 0, 0), Rows.run(TestRuns.plain(0, 1, first, 0, 10, 0)));
    store.commit();
    store.observe(ledger);
    log.truncatePrefix(ENTRIES);

    retention.check();
    assertEquals(Optional.empty(), ledger.queueBytes(1, 0));
    retention.check();

    assertEquals(Optional.of(10L), ledger.queueBytes(1, 0));
    assertEquals(first, log.physicalFirst());
  }

  @Test
  void freesNothingWhileTheDiskHasAnotherEntryThanTheAppliedOne() {
    apply(ENTRIES + 2, 2);

    retention.check();

    assertEquals(1, log.physicalFirst());
  }

  @Test
  void freesNothingIfThatCannotBeForced() {
    List<SegmentSummary> before = log.sealedSegments();
    disk.failForces();

    retention.check();

    assertEquals(1, log.physicalFirst());
    assertTrue(before.stream().allMatch(segment -> Files.exists(segment.file())));
  }

  /** The rows that were read belong to the old log, even if loading the snapshot failed. */
  @Test
  void freesNothingIfASnapshotWasBroughtInSinceTheRowsWereRead() {
    disk.beforeNextForce(() -> assertFalse(snapshots.load(new UnreadableSnapshot(folder))));

    retention.check();
    assertEquals(1, log.physicalFirst());

    apply(ENTRIES + 2);
    retention.check();
    assertTrue(log.physicalFirst() > 1);
  }

  @Test
  void aSnapshotKeepsWhatIsFreedWhileItIsSent() throws IOException {
    List<LinkedSegment> linked = log.linkUpTo(ENTRIES, folder.resolve("sent"));

    retention.check();

    assertTrue(log.physicalFirst() > 1);
    for (LinkedSegment segment : linked) {
      if (segment.sealed().isPresent()) {
        assertEquals(
            segment.sealed().get().checksum(),
            SnapshotFiles.checksum(segment.file(), segment.bytes(), () -> false));
      }
    }
  }

  /** The receiver of a snapshot frees a segment that it was about to link from its own log. */
  @Test
  void aSegmentThatIsFreedWhileADownloadLinksItIsCopiedInstead() throws IOException {
    var storage =
        new RaftSnapshotStorage(
            folder.resolve("snapshot"),
            new RaftMemory(MemoryBudget.standard()),
            log,
            disk,
            counters,
            Scheduler.SYSTEM,
            Timing.DEFAULT,
            "n1");
    assertTrue(storage.init(null));
    Map<String, SnapshotFile> wanted = filesOf(log.sealedSegments());
    var staging = SnapshotStaging.open(storage, counters, () -> false);
    staging.keepWhatFits(SnapshotListing.of(wanted.keySet(), name -> wanted.get(name).listed()));
    SegmentSummary first = log.sealedSegments().get(0);
    Files.delete(first.sidecar());

    staging.linkSegmentsOf(log);

    SnapshotFile segment = wanted.get(SnapshotFile.LOG + "/" + first.file().getFileName());
    SnapshotFile sidecar = wanted.get(SnapshotFile.sidecarOf(segment.name()));
    assertEquals(List.of(sidecar, segment), staging.missing());
    assertFalse(Files.exists(staging.path(segment)));
    assertTrue(Files.exists(first.file()));
  }

  private static Map<String, SnapshotFile> filesOf(List<SegmentSummary> segments)
      throws IOException {
    var files = new HashMap<String, SnapshotFile>();
    for (SegmentSummary each : segments) {
      String name = SnapshotFile.LOG + "/" + each.file().getFileName();
      files.put(
          name,
          new SnapshotFile(
              name, each.bytes(), each.checksum(), Optional.of(SnapshotFile.Content.of(each))));
      String index = SnapshotFile.sidecarOf(name);
      long bytes = Files.size(each.sidecar());
      int checksum = SnapshotFiles.checksum(each.sidecar(), bytes, () -> false);
      files.put(index, new SnapshotFile(index, bytes, checksum, Optional.empty()));
    }
    return files;
  }

  /** A snapshot without a listing. */
  private static final class UnreadableSnapshot extends SnapshotReader {

    private final Path path;

    UnreadableSnapshot(Path path) {
      this.path = path;
    }

    @Override
    public SnapshotMeta load() {
      throw new IllegalStateException("no listing");
    }

    @Override
    public String generateURIForCopy() {
      return null;
    }

    @Override
    public String getPath() {
      return path.toString();
    }

    @Override
    public Set<String> listFiles() {
      return Set.of();
    }

    @Override
    public Message getFileMeta(String name) {
      return null;
    }

    @Override
    public boolean init(Void nothing) {
      return true;
    }

    @Override
    public void shutdown() {}

    @Override
    public void close() {}
  }
}
