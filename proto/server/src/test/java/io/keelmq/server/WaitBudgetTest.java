package io.keelmq.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class WaitBudgetTest {

  private static final Duration WAIT = Duration.ofHours(2);

  private long nanos;

  @Test
  void beginsWithTheFirstFailure() {
    WaitBudget budget = budgetOf(Context.ROOT);

    nanos += 2 * WAIT.toNanos();

    assertLasts(WAIT, budget);
  }

  @Test
  void isWholeAgainAfterARenewal() {
    WaitBudget budget = budgetOf(Context.ROOT);
    assertLasts(WAIT, budget);

    budget.renew();

    assertLasts(WAIT, budget);
  }

  @Test
  void endsBeforeTheDeadlineOfTheCaller() {
    var ticker =
        new Deadline.Ticker() {
          @Override
          public long nanoTime() {
            return nanos;
          }
        };
    var timer = Executors.newSingleThreadScheduledExecutor();
    try (var call = Context.ROOT.withDeadline(Deadline.after(1, TimeUnit.HOURS, ticker), timer)) {
      assertLasts(Duration.ofHours(1).minus(WaitBudget.DEADLINE_MARGIN), budgetOf(call));

      nanos++;
      assertEquals(Duration.ZERO, WaitBudget.withinDeadline(call, WAIT));
    } finally {
      timer.shutdownNow();
    }
  }

  private WaitBudget budgetOf(Context call) {
    return new WaitBudget(call, () -> nanos, Timing.DEFAULT.withLeaderWait(WAIT));
  }

  private void assertLasts(Duration time, WaitBudget budget) {
    assertTrue(budget.allowsRetry());
    nanos += time.toNanos() - 1;
    assertTrue(budget.allowsRetry());
    nanos++;
    assertFalse(budget.allowsRetry());
  }
}
