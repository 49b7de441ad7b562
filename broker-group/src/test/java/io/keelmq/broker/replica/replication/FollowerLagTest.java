package io.keelmq.broker.replica.replication;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class FollowerLagTest {
  private static final long END = 1L << 30;

  private final FollowerLag lag = new FollowerLag();

  /** Each entry has one byte. */
  private boolean slowsAt(long lagBytes) {
    lag.stored("fast", END);
    lag.stored("slow", END - lagBytes);
    return lag.isAnyBehind(index -> END - index);
  }

  @Test
  void slowsDownUntilTheFollowerHasCaughtUp() {
    assertFalse(slowsAt(FollowerLag.BEHIND_BYTES));
    assertTrue(slowsAt(FollowerLag.BEHIND_BYTES + 1));
    assertTrue(slowsAt(FollowerLag.CAUGHT_UP_BYTES + 1));
    assertFalse(slowsAt(FollowerLag.CAUGHT_UP_BYTES));
  }

  @Test
  void doesNotWaitForAFollowerThatStoresNothing() {
    assertTrue(slowsAt(END));
    assertFalse(lag.isAnyBehind(index -> END - index));
  }

  @Test
  void namesTheEntryAfterWhichTheSlowestFollowerContinues() {
    slowsAt(1);
    assertTrue(lag.catchingUpAfter().isEmpty());
    slowsAt(END - 7);
    assertEquals(7, lag.catchingUpAfter().orElseThrow());
  }
}
