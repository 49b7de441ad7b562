package io.keelmq.broker.replica.datadir;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class RecentForcesTest {
  private static final Duration FAST = Duration.ofMillis(1);
  private static final Duration SLOW = Duration.ofMillis(300);

  private final RecentForces recent = new RecentForces();
  private long forces;
  private long nanos;

  private void poll(int times, int forcesOfEach, Duration each) {
    for (int i = 0; i < times; i++) {
      forces += forcesOfEach;
      nanos += forcesOfEach * each.toNanos();
      recent.poll(forces, nanos);
    }
  }

  @Test
  void knowsNothingAfterFewForces() {
    poll(RecentForces.SAMPLES - 1, 1, SLOW);

    assertEquals(Duration.ZERO, recent.usual());
  }

  @Test
  void followsADiskThatBecomesSlowAfterALongTimeAndRecovers() {
    poll(100_000, 200, FAST);

    poll(RecentForces.SAMPLES / 2 + 1, 1, SLOW);
    poll(100, 0, FAST);
    assertEquals(SLOW, recent.usual());

    poll(RecentForces.SAMPLES / 2 + 1, 200, FAST);
    assertEquals(FAST, recent.usual());
  }

  @Test
  void ignoresAFewLongForces() {
    poll(RecentForces.SAMPLES, 200, FAST);

    poll(3, 1, Duration.ofSeconds(4));

    assertEquals(FAST, recent.usual());
  }
}
