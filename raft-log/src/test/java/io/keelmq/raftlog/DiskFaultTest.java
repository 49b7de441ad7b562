package io.keelmq.raftlog;

import static io.keelmq.raftlog.TestLogs.holds;
import static io.keelmq.raftlog.TestLogs.records;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.raftlog.disk.DiskException;
import java.time.Duration;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * After a disk error the log is poisoned: it refuses changes but can be read. When it is opened
 * again it has all acknowledged entries.
 */
class DiskFaultTest {

  /**
   * More calls than any change here makes. A loop ends when the change succeeds before the error.
   */
  private static final int MOST_CALLS = 100;

  interface Change {
    void on(SegmentedLog log);
  }

  @Test
  void anAppendIsAcknowledgedCompletelyOrNotAtAll() {
    failEverywhere(log -> log.append(records(9, 20, 1)), 8);
  }

  @Test
  void survivesAnErrorAtAnyCallOfTruncateSuffix() {
    failEverywhere(log -> log.truncateSuffix(2), 2);
  }

  @Test
  void survivesAnErrorAtAnyCallOfTruncatePrefix() {
    failEverywhere(log -> log.truncatePrefix(5), 8);
  }

  @Test
  void survivesAnErrorAtAnyCallOfRetain() {
    failEverywhere(
        log -> {
          log.truncatePrefix(8);
          log.retain(8);
        },
        8);
  }

  @Test
  void theErrorNamesTheFailureAndTheRemedy() {
    var fs = new CrashFs();
    var log = TestLogs.open(fs);
    fs.failAfter(1, "No space left on device");

    var failure = assertThrows(PoisonedLogException.class, () -> log.append(records(1, 1, 1)));

    assertTrue(failure.getMessage().startsWith("append to 1 failed"), failure.getMessage());
    assertTrue(failure.getMessage().contains("No space left on device"), failure.getMessage());
    assertTrue(failure.getMessage().contains("start again"), failure.getMessage());
    assertSame(failure, log.poison().orElseThrow());
    assertSame(
        failure,
        assertThrows(PoisonedLogException.class, () -> log.awaitDurable(1, Duration.ofSeconds(1))));
  }

  @Test
  void neverForcesAgainAfterAFailedForce() {
    var fs = new CrashFs();
    var log = TestLogs.open(fs);
    log.append(records(1, 1, 1));
    fs.failAfter(1, "Input/output error");
    assertThrows(PoisonedLogException.class, () -> log.append(records(2, 2, 1)));
    fs.heal();
    fs.observedBy(call -> {
      throw new AssertionError(call);
    });

    assertThrows(PoisonedLogException.class, () -> log.append(records(2, 2, 1)));
    assertThrows(PoisonedLogException.class, () -> log.awaitDurable(2, Duration.ZERO));
    log.close();
  }

  @Test
  void writesOfAFailedForceDoNotCountAsDurable() throws Exception {
    for (int calls = 0; calls < MOST_CALLS; calls++) {
      var fs = new CrashFs();
      var log = TestLogs.open(fs);
      log.append(records(1, 6, 1));
      fs.failAfter(calls, "Input/output error");
      boolean failed = false;
      try {
        log.append(records(7, 12, 1));
      } catch (PoisonedLogException e) {
        failed = true;
      }
      fs.heal();
      log.close();
      if (!failed) {
        assertTrue(calls > 5, "a new segment and a force take more than five calls");
        return;
      }

      long promised;
      try (var again = TestLogs.open(fs)) {
        promised = again.last();
      }

      try (var afterPowerLoss = TestLogs.open(fs.crashLosingAll(new Random(calls)))) {
        assertEquals(promised, afterPowerLoss.last(), "after " + calls + " calls");
        assertTrue(promised >= 6 && holds(afterPowerLoss, promised, 1));
      }
    }
  }

  @Test
  void opensWhenDiskSpaceIsFreeAgain() {
    var fs = new CrashFs();
    fs.failAfter(0, "No space left on device");
    assertThrows(DiskException.class, () -> TestLogs.open(fs));

    fs.heal();

    TestLogs.open(fs).append(records(1, 1, 1));
  }

  private static void failEverywhere(Change change, long leastLast) {
    for (int calls = 0; calls < MOST_CALLS; calls++) {
      var fs = new CrashFs();
      var log = TestLogs.open(fs);
      log.append(records(1, 8, 1));
      fs.failAfter(calls, "Input/output error");
      try {
        change.on(log);
        assertTrue(calls > 0);
        return;
      } catch (PoisonedLogException e) {
        fs.heal();
        requireSound(log, leastLast);
        log.close();
        assertFalse(TestLogs.open(fs.kill()).last() < leastLast);
      }
    }
    throw new AssertionError("still failing after " + MOST_CALLS + " calls");
  }

  private static void requireSound(SegmentedLog log, long leastLast) {
    assertThrows(PoisonedLogException.class, () -> log.append(records(9, 9, 1)));
    assertTrue(log.last() >= leastLast && log.last() <= 8, "last " + log.last());
    assertEquals(
        log.last() - log.physicalFirst() + 1,
        LongStream.rangeClosed(log.physicalFirst(), log.last())
            .filter(i -> holds(log, i, 1))
            .count());
  }
}
