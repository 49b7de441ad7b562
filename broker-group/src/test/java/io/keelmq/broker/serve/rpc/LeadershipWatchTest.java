package io.keelmq.broker.serve.rpc;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.serve.api.testing.FakeGroup;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.atomic.AtomicInteger;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class LeadershipWatchTest {

  private final FakeGroup group = new FakeGroup(1, 2);
  private final ScheduledThreadPoolExecutor timer = new ScheduledThreadPoolExecutor(1);
  private final AtomicInteger refusals = new AtomicInteger();
  private final AtomicInteger reported = new AtomicInteger();
  private final Executor calls =
      task -> {
        if (refusals.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
          throw new RejectedExecutionException("full");
        }
        task.run();
      };
  private final LeadershipWatch watch = new LeadershipWatch(group.replica(0), calls, timer);

  @AfterEach
  void stop() {
    timer.shutdownNow();
    group.close();
  }

  @Test
  void reportsALeadThatWasTakenBefore() {
    group.elect(0);
    var late = new LeadershipWatch(group.replica(0), calls, timer);
    late.add(reported::incrementAndGet);

    late.changed();
    late.changed();

    assertEquals(1, reported.get());
  }

  @Test
  void reportsWhatCouldNotBeReportedAtOnce() {
    watch.add(reported::incrementAndGet);
    refusals.set(3);
    // The timer repeats the refused notification only after both changes.
    var changesMade = new CompletableFuture<Void>();
    timer.execute(changesMade::join);

    group.elect(0);
    watch.changed();
    group.elect(1);
    watch.changed();
    changesMade.complete(null);

    Awaitility.await().atMost(Duration.ofSeconds(60)).until(() -> reported.get() > 0);
    assertEquals(0, refusals.get());
    group.elect(0);
    watch.changed();
    Awaitility.await().atMost(Duration.ofSeconds(60)).until(() -> reported.get() > 1);
    assertEquals(2, reported.get(), "changes that came while one waited are told together");
  }
}
