package io.keelmq.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;

/** Each poll takes a minute. */
class ProgressTest {

  private int polls;

  @Test
  void waitsAsLongAsTheStateChanges() {
    assertEquals(5, until(() -> ++polls, state -> state == 5));
  }

  @Test
  void showsTheStateThatStandsStillAndTheLastFailure() {
    var failure =
        assertThrows(
            AssertionError.class,
            () ->
                until(
                    () -> {
                      if (++polls > 2) {
                        throw new IOException("no answer " + polls);
                      }
                      return "15 of 24";
                    },
                    "24 of 24"::equals));

    assertEquals("no progress for 120 s at: 15 of 24", failure.getMessage());
    assertEquals("no answer 4", failure.getCause().getMessage());
  }

  @Test
  void failsAtTheFirstException() {
    var failure =
        assertThrows(AssertionError.class, () -> Progress.until(this::failOnce, any -> true));

    assertEquals("no answer", failure.getCause().getMessage());
  }

  @Test
  void pollsAgainAfterTheExpectedException() {
    assertEquals(2, Progress.untilDespite(IOException.class, this::failOnce, any -> true));
  }

  @Test
  void failsAtAnotherException() {
    assertThrows(
        AssertionError.class,
        () -> Progress.untilDespite(IllegalStateException.class, this::failOnce, any -> true));
  }

  @Test
  void comparesIntsAndLongsByValue() {
    Progress.untilEquals(2L, () -> ++polls);
    Progress.untilEquals(4, () -> (long) ++polls);

    assertEquals(4, polls);
  }

  @Test
  void showsTheStateOfAConditionThatFails() {
    var failure =
        assertThrows(
            AssertionError.class,
            () -> Progress.untilTrue(() -> failOnce() > 0, () -> "no leader"));

    assertEquals("a poll failed at: no leader", failure.getMessage());
  }

  private int failOnce() throws IOException {
    if (++polls == 1) {
      throw new IOException("no answer");
    }
    return polls;
  }

  private <T> T until(Callable<T> poll, Predicate<T> isDone) {
    return new Progress(any -> true, Duration.ZERO, this::nanos)
        .await(poll, isDone, state -> state);
  }

  private long nanos() {
    return TimeUnit.MINUTES.toNanos(polls);
  }
}
