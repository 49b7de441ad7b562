package io.keelmq.raftlog;

import static io.keelmq.raftlog.TestLogs.appendEach;
import static io.keelmq.raftlog.TestLogs.holds;
import static io.keelmq.raftlog.TestLogs.records;
import static io.keelmq.raftlog.TestLogs.segment;
import static io.keelmq.raftlog.TestLogs.sidecar;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Tells a torn tail from corruption, and checks the error messages. Records are 1,044 bytes long.
 */
class LogRecoveryTest {

  private static final int RECORD_BYTES = 1_044;
  private static final Path BOUNDS = TestLogs.FOLDER.resolve("first.meta");

  private final CrashFs fs = new CrashFs();

  @Test
  void truncatesATornTail() {
    TestLogs.open(fs).append(records(1, 2, 1));
    flip(segment(1), position(2) + 500);

    var log = TestLogs.open(fs.kill());

    assertEquals(1, log.last());
    assertTrue(holds(log, 1, 1));
  }

  @Test
  void keepsATruncatedTailInDoubtThroughACleanClose() throws IOException {
    TestLogs.open(fs).append(records(1, 2, 1));
    flip(segment(1), position(2) + 500);
    var killed = fs.kill();

    TestLogs.open(killed).close();

    assertTrue(TestLogs.open(killed).doubtMark().isPresent());
  }

  @Test
  void doubtsTheTailAfterAPowerLossAtAnyStepOfItsTruncation() throws IOException {
    TestLogs.open(fs).append(records(1, 2, 1));
    flip(segment(1), position(2) + 500);
    var killed = fs.kill();
    var random = new Random(1);
    var images = new ArrayList<CrashFs>();

    TestLogs.open(
        killed.observedBy(
            call -> Stream.generate(() -> killed.crash(random)).limit(20).forEach(images::add)));

    assertTrue(images.size() > 20);
    for (CrashFs image : images) {
      assertTrue(TestLogs.open(image).doubtMark().isPresent());
    }
  }

  @Test
  void doubtsATailWhoseSegmentIsMissing() throws IOException {
    appendEach(TestLogs.open(fs), 1, 5, 1);
    fs.remove(segment(4));

    var log = TestLogs.open(fs.kill());

    assertEquals(3, log.last());
    assertTrue(log.doubtMark().isPresent());
  }

  @Test
  void doesNotDoubtAnIntactTail() throws IOException {
    appendEach(TestLogs.open(fs), 1, 5, 1);

    assertTrue(TestLogs.open(fs.kill()).doubtMark().isEmpty());
  }

  @Test
  void truncatesABatchAtItsFirstDamagedRecord() {
    TestLogs.open(fs).append(records(1, 3, 1));
    flip(segment(1), position(2));

    assertEquals(1, TestLogs.open(fs.kill()).last());
  }

  @Test
  void refusesADamagedRecordThatALaterOneProvesDurable() {
    appendEach(TestLogs.open(fs), 1, 3, 1);
    flip(segment(1), position(2) + 500);

    var refused = refused();

    assertTrue(refused.contains(segment(1) + " at byte " + position(2)), refused);
    assertTrue(refused.contains("record 3 was written when it was durable"), refused);
    assertTrue(refused.contains("rebuild this replica from its peers"), refused);
  }

  @Test
  void refusesADamagedLengthOfAnAcknowledgedRecord() {
    appendEach(TestLogs.open(fs), 1, 3, 1);
    flip(segment(1), position(1) + 12);

    assertTrue(refused().contains("was written when it was durable"));
  }

  @Test
  void refusesADamagedRecordThatTheStateMachineHasApplied() {
    TestLogs.open(fs).append(records(1, 2, 1));
    flip(segment(1), position(2));
    var options = TestLogs.options(TestLogs.FOLDER).withDurableAppliedFloor(2);

    var refused =
        assertThrows(CorruptLogException.class, () -> SegmentedLog.open(options, fs.kill()));

    assertTrue(refused.getMessage().contains("entries to 2 are durable"), refused.getMessage());
  }

  @Test
  void refusesALogThatEndsBeforeTheLastAppliedEntry() {
    TestLogs.open(fs).append(records(1, 2, 1));
    var options = TestLogs.options(TestLogs.FOLDER).withDurableAppliedFloor(3);

    var refused =
        assertThrows(CorruptLogException.class, () -> SegmentedLog.open(options, fs.kill()));

    assertTrue(refused.getMessage().contains("at least 3"), refused.getMessage());
  }

  @Test
  void refusesADamagedLastRecordAfterACleanClose() {
    var log = TestLogs.open(fs);
    log.append(records(1, 2, 1));
    log.close();
    flip(segment(1), position(2) + 50);

    assertTrue(refused().contains("entries to 2 are durable"));
  }

  @Test
  void aRefusedLogIsNotChanged() {
    appendEach(TestLogs.open(fs), 1, 3, 1);
    flip(segment(1), position(2));
    byte[] before = fs.bytes(segment(1));
    var killed = fs.kill();

    assertThrows(CorruptLogException.class, () -> TestLogs.open(killed));

    assertArrayEquals(before, killed.bytes(segment(1)));
  }

  @Test
  void refusesATruncatedSealedSegment() {
    TestLogs.open(fs).append(records(1, 8, 1));
    fs.put(segment(4), Arrays.copyOf(fs.bytes(segment(4)), 2_000));

    assertTrue(refused().contains(segment(4) + " at byte 2000: expected a sealed segment of 3164"));
  }

  @Test
  void refusesAMissingSegment() {
    TestLogs.open(fs).append(records(1, 8, 1));
    fs.remove(segment(4));

    assertTrue(refused().contains("expected entries to 6, since the next segment is"));
  }

  @Test
  void refusesAMissingFirstSegment() {
    TestLogs.open(fs).append(records(1, 8, 1));
    fs.remove(segment(1));

    assertTrue(refused().contains("expected the logical first index 1"));
  }

  @Test
  void refusesAMissingLastSegmentAfterACleanClose() {
    var log = TestLogs.open(fs);
    log.append(records(1, 8, 1));
    log.close();
    fs.remove(segment(7));

    assertTrue(refused().contains("at least 8"));
  }

  @Test
  void refusesAMissingOrDamagedFirstMeta() {
    TestLogs.open(fs).append(records(1, 8, 1));
    byte[] bounds = fs.bytes(BOUNDS);
    flip(BOUNDS, 20);
    assertTrue(refused().contains("first.meta at byte 12: expected checksum"));

    fs.put(BOUNDS, Arrays.copyOf(bounds, 3));
    assertTrue(refused().contains("at least 16 bytes"));

    fs.remove(BOUNDS);
    assertTrue(refused().contains("found no file"));
  }

  @Test
  void recreatesAMissingOrDamagedSidecar() {
    TestLogs.open(fs).append(records(1, 8, 1));
    byte[] sound = fs.bytes(sidecar(1));
    flip(sidecar(1), 70);
    fs.remove(sidecar(4));

    var killed = fs.kill();
    var log = TestLogs.open(killed);

    assertTrue(holds(log, 2, 1));
    assertTrue(holds(log, 5, 1));
    assertArrayEquals(sound, killed.bytes(sidecar(1)));
  }

  @Test
  void refusesAMissingSidecarOfADamagedSegment() {
    TestLogs.open(fs).append(records(1, 8, 1));
    fs.remove(sidecar(1));
    flip(segment(1), position(3) + 60);

    assertTrue(refused().contains("expected record 3 with checksum"));
  }

  @Test
  void reportsAFlippedByteOfASealedSegmentWhenItIsRead() {
    TestLogs.open(fs).append(records(1, 8, 1));
    flip(segment(1), position(2) + 700);

    var log = TestLogs.open(fs.kill());

    assertTrue(holds(log, 1, 1));
    var refused = assertThrows(CorruptLogException.class, () -> log.reader().read(2));
    assertTrue(refused.getMessage().contains(segment(1) + " at byte " + position(2)));
    assertTrue(holds(log, 3, 1));
  }

  @Test
  void refusesADamagedSegmentHeader() {
    TestLogs.open(fs).append(records(1, 2, 1));
    flip(segment(1), 25);

    assertTrue(refused().contains(segment(1) + " at byte 12: expected checksum"));
  }

  @Test
  void refusesANewerFormat() {
    TestLogs.open(fs).append(records(1, 2, 1));
    var newer = java.nio.ByteBuffer.wrap(fs.bytes(segment(1)).clone()).limit(SegmentHeader.BYTES);
    newer.putInt(8, 2).putInt(12, Crc.aroundItself(newer.slice()));
    fs.put(segment(1), newer.array());

    var refused = assertThrows(UnsupportedFormatException.class, () -> TestLogs.open(fs.kill()));

    assertEquals(
        segment(1)
            + " has format 2, this build reads up to 1:"
            + " upgrade this replica to the build that wrote it",
        refused.getMessage());
  }

  @Test
  void doesNotMistakeAPayloadForALaterRecord() {
    // The payload is a complete record of another segment. According to this record, all earlier
    // entries are durable.
    var other = new CrashFs();
    appendEach(
        SegmentedLog.open(TestLogs.options(TestLogs.FOLDER).withMarks(() -> 99), other), 1, 3, 1);
    byte[] lookalike = Arrays.copyOfRange(other.bytes(segment(1)), position(3), position(4));
    var log = TestLogs.open(fs);
    log.append(records(1, 1, 1));
    log.append(
        java.util.List.of(
            new LogRecord(2, 1, LogRecord.Type.DATA, java.nio.ByteBuffer.wrap(lookalike))));
    flip(segment(1), position(2));

    assertEquals(1, TestLogs.open(fs.kill()).last());
  }

  @Test
  void treatsZerosAfterTheLastRecordAsATornTail() {
    TestLogs.open(fs).append(records(1, 2, 1));
    byte[] bytes = fs.bytes(segment(1));
    fs.put(segment(1), Arrays.copyOf(bytes, bytes.length + 4_096));

    assertEquals(2, TestLogs.open(fs.kill()).last());
  }

  private String refused() {
    return assertThrows(CorruptLogException.class, () -> TestLogs.open(fs.kill())).getMessage();
  }

  private void flip(Path file, int position) {
    byte[] bytes = fs.bytes(file).clone();
    bytes[position] ^= 0x10;
    fs.put(file, bytes);
  }

  /** The position of a record in the first segment. */
  private static int position(long index) {
    return (int) (SegmentHeader.BYTES + (index - 1) * RECORD_BYTES);
  }

  @Test
  void readsAnOldSidecarAtItsFirstUseAndRebuildsIt() {
    var written = TestLogs.open(fs);
    written.append(records(1, 11, 1));
    written.truncatePrefix(9);
    byte[] sound = fs.bytes(sidecar(1)).clone();
    int foundAtOpen = 0;
    for (int at = 0; at < sound.length; at++) {
      fs.put(sidecar(1), sound.clone());
      flip(sidecar(1), at);
      var killed = fs.kill();

      var log = TestLogs.open(killed);
      assertEquals(0, log.configurations().count());
      assertEquals(written.bytesAfter(0), log.bytesAfter(0));
      assertEquals(3, log.sealedSegments().size());
      foundAtOpen += (int) log.stats().rebuiltSidecars();

      assertTrue(holds(log, 2, 1));
      assertEquals(1, log.stats().rebuiltSidecars());
      assertArrayEquals(sound, killed.bytes(sidecar(1)));
      assertEquals(written.sealedSegments(), log.sealedSegments());
    }
    assertEquals(40, foundAtOpen, "the bytes of format, base index, counts and length");
  }

  @Test
  void reportsAnOldSegmentThatIsDamagedLikeItsSidecar() throws InterruptedException {
    var written = TestLogs.open(fs);
    written.append(records(1, 11, 1));
    written.truncatePrefix(9);
    flip(sidecar(1), 70);
    flip(segment(1), position(3) + 60);
    var log = TestLogs.open(fs.kill());
    var found = new ArrayList<CorruptLogException>();

    log.scrub(found::add).next(0, bytes -> {});

    assertEquals(1, found.size());
    assertThrows(CorruptLogException.class, () -> log.reader().read(1));
  }
}
