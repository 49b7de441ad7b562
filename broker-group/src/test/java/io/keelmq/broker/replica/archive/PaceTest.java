package io.keelmq.broker.replica.archive;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class PaceTest {
  private static final int BODY_BYTES = 1_000;
  private static final Duration BODY_TIME = Duration.ofNanos(10_000);

  private long nanos;
  private long appendedPerSecond;
  private long appendedAtOnce;
  private boolean isUrgent;

  private final Pace pace =
      new Pace(() -> nanos, time -> nanos += time.toNanos(), this::appended, () -> isUrgent);

  @Test
  void aBacklogTakesAnEighthOfTheTime() {
    assertEquals(8, secondsOfStep(), 0.01);
  }

  @Test
  void urgentWorkTakesNoRest() {
    isUrgent = true;

    assertEquals(1, secondsOfStep(), 0.01);
  }

  @Test
  void whatWasAppendedBeforeAStepDoesNotHurryIt() {
    appendedAtOnce = 1L << 30;

    assertEquals(8, secondsOfStep(), 0.01);
  }

  @Test
  void restsLeaveTheArchiveTwiceAsFastAsTheLog() {
    for (int megabytes = 1; megabytes <= 12; megabytes++) {
      appendedPerSecond = megabytes * 1_000_000L;

      double archivedPerSecond = 25 / secondsOfStep();

      assertTrue(archivedPerSecond >= 1.99 * megabytes, archivedPerSecond + " for " + megabytes);
    }
  }

  @Test
  void aLogThatGrowsFasterLeavesNoRest() {
    appendedPerSecond = 13_000_000;

    assertEquals(1, secondsOfStep(), 0.01);
  }

  /** Goes four times over an object of 25 MB, which is a second of work. */
  private double secondsOfStep() {
    long began = nanos;
    pace.beginStep();
    for (int body = 0; body < 4 * 25_000; body++) {
      nanos += BODY_TIME.toNanos();
      pace.passed(BODY_BYTES);
    }
    return (nanos - began) / 1e9;
  }

  private long appended() {
    return appendedAtOnce + (long) (nanos / 1e9 * appendedPerSecond);
  }
}
