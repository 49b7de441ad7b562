package io.keelmq.broker.replica.archive;

import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.common.util.concurrent.MoreExecutors;
import io.grpc.Deadline;
import io.keelmq.broker.Proposal;
import io.keelmq.broker.ProposalOutcome;
import io.keelmq.broker.archive.ArchiveException;
import io.keelmq.broker.archive.ArchiveOptions;
import io.keelmq.broker.archive.BufferedUpload;
import io.keelmq.broker.archive.FileStore;
import io.keelmq.broker.archive.ObjectStore;
import io.keelmq.broker.memory.MemoryShare;
import io.keelmq.broker.replica.replication.AppliedTerms;
import io.keelmq.broker.replica.replication.CommittedLog;
import io.keelmq.broker.replica.retention.DeadBytes;
import io.keelmq.broker.replica.retention.LiveBodies;
import io.keelmq.broker.replica.retention.LogRetention;
import io.keelmq.broker.replica.retention.RetentionCounters;
import io.keelmq.broker.replica.retention.RowLedger;
import io.keelmq.broker.replica.retention.SegmentStart;
import io.keelmq.broker.replica.snapshot.SnapshotCounters;
import io.keelmq.broker.replica.snapshot.Snapshots;
import io.keelmq.broker.state.codec.LogEntryBytes;
import io.keelmq.broker.state.machine.BodyAddresses;
import io.keelmq.broker.state.machine.BrokerState;
import io.keelmq.broker.state.machine.StateView;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.LogEntryInfo;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Run;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.store.RocksTables;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.raftlog.LogRecord;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.SegmentedLogOptions;
import io.keelmq.raftlog.disk.RealDisk;
import io.keelmq.server.Scheduler;
import io.keelmq.v1.ArchiveStatus;
import io.keelmq.v1.log.ArchivedObject;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.RaiseFeatureLevel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The real log, rows, retention and archiver of one replica, on one thread and in virtual time.
 * Every command is committed at once.
 */
final class ArchivedGroup implements AutoCloseable {
  static final Duration AFTER = Duration.ofMinutes(10);
  static final Duration GRACE = Duration.ofMinutes(30);
  static final ObjectFolder OWN = new ObjectFolder("cluster", "g0");

  /** Runs before each step of the archiver that leaves its thread, and can fail that step. */
  interface Interference {
    Interference NONE = (step, effect) -> effect.run();

    void at(String step, Archiver.Task effect) throws IOException;
  }

  final Path bucket;
  final SegmentedLog log;
  final RocksTables rows;
  final StateView view;

  Interference interference = Interference.NONE;
  boolean leads = true;
  ArchivedLog messages;
  Archiver archiver;

  private final Path folder;
  private final BrokerState state;
  private final RowLedger ledger;
  private final CommittedLog local;
  private final LogRetention retention;

  /** Every entry that was ever appended. */
  private final Map<Long, ByteBuffer> entries = new HashMap<>();

  private long nowMillis = 1_800_000_000_000L;
  private long sequence;

  ArchivedGroup(Path folder) throws IOException {
    this.folder = folder;
    bucket = Files.createDirectories(folder.resolve("bucket"));
    log =
        SegmentedLog.open(
            SegmentedLogOptions.in(folder.resolve("log"))
                .withSegmentBytes(SegmentedLogOptions.LEAST_SEGMENT_BYTES)
                .withSync(SegmentedLogOptions.Sync.OS),
            new RealDisk());
    rows = RocksTables.open(folder.resolve("store"));
    ledger = RowLedger.observing(rows, log::segmentStart);
    state = new BrokerState(rows);
    view = new StateView(rows.committed());
    local = new CommittedLog(log.reader(), new AppliedTerms());
    var counters = new SnapshotCounters();
    retention =
        new LogRetention(
            log,
            rows,
            ledger,
            () -> archiver.checkedIndex(),
            rows::flush,
            view,
            new Snapshots(null, null, log, null, null, null, counters, Runnable::run),
            Runnable::run,
            () -> Duration.ZERO,
            counters,
            new DeadBytes(log, counters, Duration.ZERO, () -> 0));
    restart(OWN);
    for (int level = LevelRange.FIRST + 1; level <= LevelRange.NEWEST; level++) {
      apply(Commands.of(RaiseFeatureLevel.newBuilder().setLevel(level).setSoftwareVersion("1")));
    }
    retention.check();
  }

  /** Loses all that the archiver and the reader have in memory. */
  void restart(ObjectFolder own) {
    messages = newLog();
    archiver = newArchiver(own, messages);
  }

  ArchivedLog newLog() {
    var options = new ArchiveOptions("file://" + bucket, Optional.of(AFTER), GRACE, Store::new);
    var access = new ArchiveAccess(options, new OneThread(), new MemoryShare(1 << 20));
    return new ArchivedLog(local, log::physicalFirst, rows.committed(), Optional.of(access));
  }

  Archiver newArchiver(ObjectFolder own, ArchivedLog reads) {
    return new Archiver(new Leader(), own, reads, log, view, bodies());
  }

  LiveBodies bodies() {
    return new LiveBodies(rows, ledger, local, new RetentionCounters());
  }

  void createTopic(String name, long retentionMillis) {
    apply(TestCommands.createTopic(name, TopicType.MIXED, 2, retentionMillis));
  }

  void send(String topic, int queue, int bytes) {
    send(topic, queue, bytes, Placing.AT_ONCE);
  }

  void sendDelayed(String topic, int queue, Duration delay) {
    send(topic, queue, 100, Placing.at(nowMillis + delay.toMillis()));
  }

  private void send(String topic, int queue, int bytes, Placing placing) {
    var records = new byte[bytes];
    new Random(++sequence).nextBytes(records);
    Run run = TestCommands.run(topic, queue, 2, 0, bytes, List.of(), placing);
    var first = TestCommands.producerSequence("p" + sequence, 1, 1);
    Reply reply = apply(TestCommands.sendMessages(first, List.of(run)), ByteBuffer.wrap(records));
    assertTrue(reply instanceof Reply.Stored, reply.toString());
  }

  void purge(String topic, int queue, long toOffset) {
    long id = view.topic(topic).orElseThrow().id();
    apply(
        TestCommands.trimQueues(
            List.of(TestCommands.trim(id, queue, toOffset, TestCommands.byPurge()))));
  }

  Reply apply(LogCommand command, ByteBuffer... records) {
    long index = log.last() + 1;
    ByteBuffer entry = LogEntryBytes.encode(nowMillis, List.of(command), List.of(records));
    entries.put(index, entry.duplicate());
    log.append(
        List.of(new LogRecord(index, 1, LogRecord.Type.DATA, entry.duplicate())), SegmentStart::is);
    var info = new LogEntryInfo(index, 1, nowMillis);
    PlacedCommand placed = LogEntryBytes.decode(index, entry).commands().get(0);
    Outcome outcome = state.apply(info, Optional.empty(), placed);
    state.finish(info);
    rows.commit();
    return outcome.reply();
  }

  void pass(Duration time) {
    nowMillis += time.toMillis();
    apply(TestCommands.advanceTime());
  }

  /** A round of the archiver. Then the log deletes what it may, as after snapshots. */
  void round() {
    archiver.run();
    log.truncatePrefix(log.last());
    retention.check();
  }

  /** Enough time and rounds for all messages to reach the archive, and for a cleanup to end. */
  void settle() {
    for (int step = 0; step < 8; step++) {
      pass(GRACE);
      for (int round = 0; round < 6; round++) {
        round();
      }
    }
  }

  ArchiveStatus status() {
    return Archiver.status(messages, Optional.of(archiver)).orElseThrow();
  }

  /** The runs of all rows, read without the ledger. */
  List<StoredRun> runs(Table table) {
    return rows.committed().range(table, new byte[0], new byte[] {127}, Integer.MAX_VALUE).stream()
        .map(row ->
            table == Table.HELD
                ? BodyAddresses.held(row.key(), row.value()).run()
                : BodyAddresses.run(row.key(), row.value()).run())
        .toList();
  }

  /** The runs that a new reader cannot read as they were sent. */
  List<StoredRun> unreadable() {
    Interference before = interference;
    interference = Interference.NONE;
    ArchivedLog reader = newLog();
    List<StoredRun> found =
        Stream.concat(runs(Table.RUNS).stream(), runs(Table.HELD).stream())
            .filter(run ->
                !reader.stored(run).equals(Optional.of(run.storedIn(entries.get(run.logIndex())))))
            .toList();
    interference = before;
    return found;
  }

  Set<String> namesInStore() throws IOException {
    try (Stream<Path> files = Files.walk(bucket)) {
      return files
          .filter(Files::isRegularFile)
          .map(file -> bucket.relativize(file).toString())
          .collect(Collectors.toSet());
    }
  }

  Set<String> namesInRows() {
    return messages.list().objects().stream()
        .map(ArchivedObject::getName)
        .collect(Collectors.toSet());
  }

  @Override
  public void close() {
    rows.close();
    log.close();
  }

  private final class Leader implements Archiver.Host {
    @Override
    public boolean leads() {
      try {
        interference.at("lead", () -> {});
        return leads;
      } catch (IOException e) {
        return false;
      }
    }

    @Override
    public boolean isUrgent() {
      return false;
    }

    @Override
    public long logTimeMillis() {
      return nowMillis;
    }

    @Override
    public ProposalOutcome propose(Proposal proposal) {
      var reply = new AtomicReference<Reply>();
      ByteBuffer[] records = proposal.records().toArray(ByteBuffer[]::new);
      try {
        interference.at("propose", () -> reply.set(apply(proposal.command(), records)));
        return new ProposalOutcome.Applied(log.last(), reply.get());
      } catch (IOException e) {
        return new ProposalOutcome.Unknown(e.getMessage());
      }
    }
  }

  private final class Store implements ObjectStore {
    @Override
    public Upload upload(String name) {
      return new BufferedUpload(content ->
          call(
              "put",
              () -> {
                Files.createDirectories(bucket.resolve(name).getParent());
                Files.write(bucket.resolve(name), content);
              }));
    }

    @Override
    public long size(String name) throws ArchiveException {
      call("get", () -> {});
      return new FileStore(bucket).size(name);
    }

    @Override
    public byte[] get(String name, long position, int bytes) throws ArchiveException {
      call("get", () -> {});
      return new FileStore(bucket).get(name, position, bytes);
    }

    @Override
    public List<String> list(String folder, String after) throws ArchiveException {
      call("list", () -> {});
      return new FileStore(bucket).list(folder, after);
    }

    @Override
    public void delete(String name) throws ArchiveException {
      call("delete", () -> Files.deleteIfExists(bucket.resolve(name)));
    }

    private void call(String step, Archiver.Task effect) throws ArchiveException {
      try {
        interference.at(step, effect);
      } catch (IOException e) {
        throw ArchiveException.unavailable(e.getMessage());
      }
    }
  }

  private final class OneThread implements Scheduler {
    @Override
    public long nanoTime() {
      return TimeUnit.MILLISECONDS.toNanos(nowMillis);
    }

    @Override
    public ExecutorService pool(String name, int threads, int queued) {
      return MoreExecutors.newDirectExecutorService();
    }

    @Override
    public InstantSource wall() {
      return () -> Instant.ofEpochMilli(nowMillis);
    }

    @Override
    public Deadline.Ticker ticker() {
      return Scheduler.SYSTEM.ticker();
    }

    @Override
    public ScheduledExecutorService timer(String name) {
      throw new UnsupportedOperationException("the reader has no timer");
    }

    @Override
    public Thread thread(String name, Runnable task) {
      throw new UnsupportedOperationException("the reader has only a pool");
    }

    @Override
    public void sleep(Duration time) {
      nowMillis += time.toMillis();
    }

    @Override
    public void repeat(ScheduledExecutorService timer, Duration period, Runnable task) {
      throw new UnsupportedOperationException("the reader has no timer");
    }
  }
}
