package io.keelmq.server;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Test;

class TicksTest {

  @Test
  void allMomentsOfAPeriodHaveTheSameNextTick() {
    long tick = -5_000 + Ticks.nanosToNext(-5_000, 1_000);

    assertEquals(1_000, Ticks.nanosToNext(tick, 1_000));
    assertEquals(1, Ticks.nanosToNext(tick + 999, 1_000));
    assertEquals(700, Ticks.nanosToNext(tick + 9_300, 1_000));
  }

  @Test
  void repeatsUntilTheExecutorIsShutDown() throws InterruptedException {
    var executor = Executors.newSingleThreadScheduledExecutor();
    var runs = new CountDownLatch(3);

    Ticks.repeat(executor, 1, runs::countDown);

    assertTrue(runs.await(30, SECONDS));
    executor.shutdown();
    assertTrue(executor.awaitTermination(30, SECONDS));
  }
}
