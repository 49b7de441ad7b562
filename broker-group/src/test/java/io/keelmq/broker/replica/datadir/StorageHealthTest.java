package io.keelmq.broker.replica.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.replica.datadir.StorageHealth.Sample;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StorageHealthTest {

  private static final long DISK = 100L << 20;
  private static final long FREE_BYTES = 50L << 20;

  private final List<String> done = new ArrayList<>();
  private final StorageLimits limits =
      new StorageLimits(Duration.ofSeconds(5), 10L << 20, 0, Duration.ZERO);
  private long seconds;
  private boolean stands = true;
  private StorageHealth health = health(limits);

  private StorageHealth health(StorageLimits of) {
    return new StorageHealth(
        of,
        () -> Duration.ofSeconds(seconds).toNanos(),
        new StorageHealth.Remedies() {
          @Override
          public void transferLeadership() {
            done.add("hand over");
          }

          @Override
          public void stand(boolean may) {
            stands = may;
          }
        });
  }

  private void probe(boolean leads, long forceSeconds, long free) {
    probe(leads, true, forceSeconds, free);
  }

  private void probe(boolean leads, boolean hasLeader, long forceSeconds, long free) {
    seconds++;
    health.evaluate(
        new Sample(leads, hasLeader, Duration.ofSeconds(forceSeconds).toNanos(), free, DISK));
  }

  @Test
  void transfersLeadershipWhenAForceStallsAndStandsWhenItWasSoundForAsLong() {
    probe(true, 5, FREE_BYTES);
    assertEquals(List.of(), done);
    assertTrue(stands);

    probe(true, 6, FREE_BYTES);
    assertEquals(List.of("hand over"), done);
    assertFalse(stands);
    assertFalse(health.mayStand());

    for (int i = 0; i < 4; i++) {
      probe(false, 0, FREE_BYTES);
      assertFalse(stands);
    }
    probe(false, 0, FREE_BYTES);
    assertTrue(stands);
    assertEquals(1, health.stalls());
  }

  @Test
  void takesOverAsSoonAsTheDiskAnswers() {
    probe(false, 6, FREE_BYTES);
    assertFalse(health.mayTakeOver());

    probe(false, 0, FREE_BYTES);
    assertTrue(health.mayTakeOver());
    assertFalse(health.mayStand());
  }

  @Test
  void standsOnProbationWhenTheGroupHasNoLeaderUnlessItsDiskStalls() {
    probe(false, 6, FREE_BYTES);
    probe(false, false, 6, FREE_BYTES);
    probe(false, false, 7, FREE_BYTES);
    assertFalse(stands);

    probe(false, false, 0, FREE_BYTES);
    assertTrue(stands);
    probe(false, 0, FREE_BYTES);
    assertFalse(stands);
    probe(false, false, 0, FREE_BYTES);
    assertFalse(stands);
  }

  @Test
  void asksAgainWhileNobodyTakesOver() {
    for (int i = 0; i < 5; i++) {
      probe(true, 6 + i, FREE_BYTES);
    }

    assertEquals(List.of("hand over", "hand over", "hand over"), done);
  }

  @Test
  void isLowUntilThereIsAQuarterMore() {
    probe(true, 0, 10L << 20);
    assertFalse(health.isLow());

    probe(true, 0, (10L << 20) - 1);
    assertTrue(health.isLow());
    probe(true, 0, 12L << 20);
    assertTrue(health.isLow());

    probe(true, 0, (12L << 20) + (512 << 10));
    assertFalse(health.isLow());
    probe(true, 0, 10L << 20);
    assertFalse(health.isLow());
  }

  @Test
  void aPercentageOfALargeDiskIsAGibibyteOrAHundredth() {
    assertEquals(5L << 20, StorageLimits.DEFAULT.lowBelow(100L << 20));
    assertEquals(1L << 30, StorageLimits.DEFAULT.lowBelow(50L << 30));
    assertEquals(40L << 30, StorageLimits.DEFAULT.lowBelow(4_000L << 30));
  }

  @Test
  void doesNotStandForSomeTimeAfterAnError() {
    health = health(limits.withStandAfter(Duration.ofSeconds(3)));
    assertFalse(health.mayStand());

    probe(false, 0, FREE_BYTES);
    probe(false, 0, FREE_BYTES);
    assertFalse(stands);
    probe(false, 0, FREE_BYTES);
    assertTrue(stands);
  }

  @Test
  void refusesForTheLeaderAndForAMajorityButNotForOneFollower() {
    var disks =
        new BrokerGroupDisks(health, () -> List.of("n2", "n3"), () -> seconds * 1_000_000_000);
    probe(true, 0, FREE_BYTES);
    assertTrue(disks.refusal(0).isEmpty());

    disks.isLow("n2");
    disks.isLow("stranger");
    assertTrue(disks.refusal(0).isEmpty());
    disks.isLow("n3");
    assertTrue(disks.refusal(0).orElseThrow().contains("2 of 3 replicas"));

    seconds += 3;
    disks.isLow("n3");
    assertTrue(disks.refusal(0).isEmpty());
    probe(true, 0, 1);
    assertTrue(disks.refusal(0).orElseThrow().contains("the disk of the leader"));
  }

  @Test
  void refusesABurstBeforeTheDiskIsMeasuredAgain() {
    var disks = new BrokerGroupDisks(health, List::of, () -> 0);
    probe(true, 0, FREE_BYTES);
    long room = FREE_BYTES - health.lowBelow();

    assertTrue(disks.refusal(room).isEmpty());
    assertTrue(disks.refusal(room + 1).orElseThrow().contains("the disk of the leader"));
  }
}
