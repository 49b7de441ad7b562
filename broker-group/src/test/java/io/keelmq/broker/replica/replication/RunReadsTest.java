package io.keelmq.broker.replica.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.replica.FailingDisk;
import io.keelmq.broker.state.codec.LogEntryBytes;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Run;
import io.keelmq.broker.state.model.StateRecords.StoredRun;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.raftlog.CorruptLogException;
import io.keelmq.raftlog.LogRecord;
import io.keelmq.raftlog.SegmentedLog;
import io.keelmq.raftlog.SegmentedLogOptions;
import io.keelmq.testing.Seeds;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What it costs to read a run, from an encoded entry through the rows to the files of the log. */
class RunReadsTest {

  private static final int BYTES = 1_000;

  @TempDir Path folder;

  private final Random random = Seeds.random(20_261_229);
  private final StateScript script = new StateScript();
  private final FailingDisk disk = new FailingDisk();
  private final List<Throwable> reported = new ArrayList<>();
  private SegmentedLog log;
  private CommittedLog served;
  private long sequence;

  @BeforeEach
  void open() {
    log =
        SegmentedLog.open(
            SegmentedLogOptions.in(folder)
                .withSegmentBytes(256 << 10)
                .withSync(SegmentedLogOptions.Sync.OS)
                .withFailureListener(reported::add),
            disk);
    served = new CommittedLog(log.reader(), new AppliedTerms());
  }

  @AfterEach
  void close() {
    log.close();
  }

  @Test
  void readsOnlyTheBytesOfOneTopicAmongAHundred() {
    script.raised();
    IntStream.range(0, 100).forEach(topic -> script.topic("t" + topic, 2));
    for (int entry = 0; entry < 4; entry++) {
      send(
          IntStream.range(0, 200)
              .mapToObj(i -> run("t" + i / 2, i % 2, BYTES))
              .toArray(Run[]::new));
    }

    // The runs of the two queues are adjacent, which must not start a read-ahead.
    for (int offset = 0; offset < 4; offset++) {
      assertEquals(2 * BYTES, cost(stored("t7", 0, offset), stored("t7", 1, offset)));
    }
  }

  @Test
  void runsThatShareARowShareAChecksum() {
    script.raised().topic("t", 1);
    send(
        IntStream.range(0, 18)
            .mapToObj(bits -> run("t", 0, 1 + random.nextInt(1 << bits)))
            .toArray(Run[]::new));

    StoredRun all = stored("t", 0, 0);

    assertEquals(18, all.count());
    assertEquals(all.bytes(), cost(all));
  }

  @Test
  void theChecksumFollowsADelayedMessageIntoItsQueueAndItsRetry() {
    script.raised().topic("t", 1, TopicType.DELAY);
    send(StateScript.held("t", 0, 0, Placing.at(StateScript.time(1_000))));
    script.at(1_000).apply(TestCommands.advanceTime());
    script.apply(TestCommands.sendBack("g", "t", 0, 0, 1, OptionalLong.of(1_000)));
    script.at(2_000).apply(TestCommands.advanceTime());

    StoredRun retry = stored("%RETRY%g", 0, 0);

    assertEquals(retry.bytes(), cost(retry));
  }

  @Test
  void readsOnlyTheStoredBytesOfACompressedRun() {
    script.raised().topic("t", 1);
    // The length, the marks of zstd and of 100 bytes, and the field of the body.
    byte[] record = HexFormat.of().parseHex("10" + "00020064" + "7a0a28b52ffd206423030061");
    send(record, TestCommands.storedAs(run("t", 0, 103), record.length));
    long before = disk.bytesRead();

    ByteBuffer plain = served.records(stored("t", 0, 0)).orElseThrow();

    assertEquals(ByteBuffer.wrap(HexFormat.of().parseHex("667a64" + "61".repeat(100))), plain);
    assertEquals(record.length, disk.bytesRead() - before);
    assertEquals(ByteBuffer.wrap(record), served.stored(stored("t", 0, 0)).orElseThrow());

    served.applied(log.last(), served.entry(log.last()).orElseThrow());
    assertEquals(Optional.empty(), served.recordsInMemory(stored("t", 0, 0)));
  }

  @Test
  void aCompressedRunSharesNoRow() {
    script.raised().topic("t", 1);
    Run compressed = TestCommands.storedAs(run("t", 0, 4 << 20), BYTES);
    send(run("t", 0, BYTES), compressed, compressed, run("t", 0, BYTES));

    for (int offset = 0; offset < 4; offset++) {
      assertEquals(BYTES, stored("t", 0, offset).storedBytes());
    }
  }

  @Test
  void readsARunOfAnEarlierLevelWithItsEntry() {
    script.raisedTo(5).topic("t", 2);
    send(run("t", 0, BYTES), run("t", 1, BYTES));

    assertTrue(stored("t", 0, 0).checksum().isEmpty());
    assertTrue(cost(stored("t", 0, 0)) > 2 * BYTES);
  }

  @Test
  void reportsAFlippedBitInsteadOfReturningIt() throws IOException {
    script.raised().topic("t", 2);
    send(run("t", 0, BYTES), run("t", 1, BYTES));
    Path segment = folder.resolve("%020d.seg".formatted(1));
    byte[] bytes = Files.readAllBytes(segment);
    bytes[bytes.length - 1] ^= 1;
    Files.write(segment, bytes);

    assertTrue(served.records(stored("t", 0, 0)).isPresent());
    var damage = assertThrows(CorruptLogException.class, () -> served.records(stored("t", 1, 0)));
    assertEquals(List.of(damage), reported);
  }

  @Test
  void doesNotTakeTheEntryOfAnotherTermForDamage() {
    script.raised().topic("t", 1);
    send(run("t", 0, BYTES));
    StoredRun run = stored("t", 0, 0);
    var terms = new AppliedTerms();
    terms.applied(run.logIndex(), 2);

    for (int bytes : new int[] {1, 2 * BYTES}) {
      log.truncateSuffix(run.logIndex() - 1);
      append(ByteBuffer.allocate(bytes));
      assertEquals(Optional.empty(), new CommittedLog(log.reader(), terms).records(run));
    }
    assertEquals(List.of(), reported);
  }

  private static Run run(String topic, int queue, int bytes) {
    return TestCommands.run(topic, queue, 1, 0, bytes, List.of());
  }

  private void send(Run... runs) {
    byte[] records = new byte[Arrays.stream(runs).mapToInt(Run::storedBytes).sum()];
    random.nextBytes(records);
    send(records, runs);
  }

  private void send(byte[] records, Run... runs) {
    while (log.last() < script.log.size()) {
      append(ByteBuffer.allocate(1));
    }
    var send = StateScript.batch("p", ++sequence, runs);
    ByteBuffer entry =
        LogEntryBytes.encode(
            1,
            List.of(LogEntryBytes.logged(Optional.empty(), send.command())),
            List.of(ByteBuffer.wrap(records)));
    append(entry);
    StateScript.expect(
        Reply.Stored.class,
        script.apply(LogEntryBytes.decode(log.last(), entry).commands().get(0)));
  }

  private void append(ByteBuffer data) {
    log.append(List.of(new LogRecord(log.last() + 1, 1, LogRecord.Type.DATA, data)));
  }

  private StoredRun stored(String topic, int queue, long offset) {
    return script.view.runs(script.view.topic(topic).orElseThrow().id(), queue, offset, 1).get(0);
  }

  /** The bytes that are read from files for these runs. Checks the result too. */
  private long cost(StoredRun... runs) {
    long before = disk.bytesRead();
    var found = new ArrayList<ByteBuffer>();
    for (StoredRun run : runs) {
      found.add(served.records(run).orElseThrow());
    }
    long bytes = disk.bytesRead() - before;
    for (int i = 0; i < runs.length; i++) {
      assertEquals(
          runs[i].storedIn(log.reader().read(runs[i].logIndex()).orElseThrow().data()),
          found.get(i));
    }
    return bytes;
  }
}
