package io.keelmq.broker.replica.jraft;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class HeartbeatPaceTest {

  private static final long USUAL_NANOS = MILLISECONDS.toNanos(100);
  private static final long IDLE_NANOS = MILLISECONDS.toNanos(250);

  private record Scheduled(long atNanos, Runnable task) {}

  private final List<Scheduled> scheduled = new ArrayList<>();
  private long now;
  private int heartbeats;
  private final HeartbeatPace pace = pace();

  @Test
  void keepsTheIntervalWhileEntriesFlow() {
    now += HeartbeatPace.IDLE_AFTER_NANOS;
    pace.busy();
    now += HeartbeatPace.IDLE_AFTER_NANOS - 1;

    assertEquals(now + USUAL_NANOS, answer(pace));
  }

  @Test
  void idleGroupsSendFewerHeartbeatsAtTheSameMoments() {
    HeartbeatPace other = pace();
    now += HeartbeatPace.IDLE_AFTER_NANOS;
    long tick = answer(pace);

    now = tick + 1;
    assertEquals(tick + IDLE_NANOS, answer(pace));
    now += USUAL_NANOS;
    assertEquals(tick + IDLE_NANOS, answer(other));
  }

  @Test
  void entriesBringAPostponedHeartbeatForwardAndItIsSentOnce() {
    now += HeartbeatPace.IDLE_AFTER_NANOS;
    answer(pace);

    pace.busy();
    pace.busy();
    scheduled.forEach(each -> each.task().run());

    assertEquals(2, scheduled.size());
    assertEquals(now + USUAL_NANOS, scheduled.get(1).atNanos());
    assertEquals(1, heartbeats);
    assertTrue(HeartbeatPace.ofThisThread().isEmpty());
  }

  /** Does what JRaft does with an answer, and returns the time of the next heartbeat. */
  private long answer(HeartbeatPace of) {
    of.answered(() ->
        new RaftTimers()
            .getRaftScheduler(true, 1, "test")
            .schedule(() -> heartbeats++, 100, MILLISECONDS));
    return scheduled.getLast().atNanos();
  }

  private HeartbeatPace pace() {
    return new HeartbeatPace(
        1_000,
        (nanos, task) -> {
          scheduled.add(new Scheduled(now + nanos, task));
          return null;
        },
        () -> now);
  }
}
