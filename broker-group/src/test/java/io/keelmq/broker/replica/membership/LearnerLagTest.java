package io.keelmq.broker.replica.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LearnerLagTest {

  private long seconds;
  private final LearnerLag lag = new LearnerLag(() -> Duration.ofSeconds(seconds).toNanos());

  /** Takes a second. */
  private void hear(long leaderIndex, long ownIndex) {
    lag.asks();
    seconds++;
    lag.answered(leaderIndex, ownIndex);
  }

  private void assertLag(long expectedSeconds, long ownIndex) {
    assertEquals(Optional.of(Duration.ofSeconds(expectedSeconds)), lag.at(ownIndex));
  }

  @Test
  void countsFromTheLastQuestionWhoseAnswerIsReached() {
    hear(10, 0);
    hear(20, 0);
    hear(30, 0);

    assertEquals(Optional.empty(), lag.at(9));
    assertLag(3, 19);
    assertLag(1, 30);
  }

  @Test
  void staysLowInAnIdleGroupAndGrowsWithoutAnswers() {
    for (int i = 0; i < 2 * LearnerLag.MAX_MARKS; i++) {
      hear(10, 10);
    }
    assertLag(1, 10);

    seconds += 60;

    assertLag(61, 10);
  }

  @Test
  void learnsNothingFromALeaderThatDoesNotTell() {
    hear(0, 10);

    assertEquals(Optional.empty(), lag.at(10));
  }

  @Test
  void isRatherTooHighWhenItHasDroppedAnswers() {
    for (int i = 1; i <= LearnerLag.MAX_MARKS + 5; i++) {
      hear(i, 0);
    }

    assertLag(6, Long.MAX_VALUE);
  }
}
