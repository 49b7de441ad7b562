package io.keelmq.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Each poll takes a minute. */
class ProgressTest {

  private int polls;

  @Test
  void waitsAsLongAsTheStateChanges() {
    assertEquals(5, Progress.until(() -> ++polls, state -> state == 5, this::nanos));
  }

  @Test
  void showsTheStateThatStandsStillAndTheLastFailure() {
    var failure =
        assertThrows(
            AssertionError.class,
            () ->
                Progress.until(
                    () -> {
                      if (++polls > 2) {
                        throw new IOException("no answer " + polls);
                      }
                      return "15 of 24";
                    },
                    "24 of 24"::equals,
                    this::nanos));

    assertEquals("no progress for 120 s at: 15 of 24", failure.getMessage());
    assertEquals("no answer 4", failure.getCause().getMessage());
  }

  private long nanos() {
    return TimeUnit.MINUTES.toNanos(polls);
  }
}
