package io.keelmq.broker.operate.inspect;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.v1.Backlog;
import io.keelmq.v1.Problem;
import io.keelmq.v1.Problem.Cause;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConsumerHealthTest {
  private static final long AGE = 1_000;

  private final ConsumerHealth health = new ConsumerHealth();

  private List<Cause> causes(long nowMillis) {
    return health
        .problems(
            Backlog.newBuilder()
                .setMembers(1)
                .setLag(9)
                .setInFlight(1)
                .setLagMillis(2 * AGE)
                .build(),
            1,
            0,
            nowMillis,
            AGE)
        .stream()
        .map(Problem::getCause)
        .toList();
  }

  @Test
  void consumerWithAnOldBacklogIsStuckOnlyWithoutAcknowledgements() {
    health.saw(Effect.Step.DELIVERED, 1, 10_000);
    assertEquals(List.of(), causes(10_500));
    health.saw(Effect.Step.DELIVERED, 1, 11_400);
    assertEquals(List.of(Cause.CONSUMER_STUCK), causes(11_500));
    health.saw(Effect.Step.ACKNOWLEDGED, 1, 11_600);
    assertEquals(List.of(), causes(11_700));
  }

  @Test
  void consumerThatFailsEveryDeliveryHasOneLastingProblem() {
    for (long millis = 10_000; millis < 20_000; millis += 500) {
      health.saw(Effect.Step.DELIVERED, 1, millis);
      health.saw(Effect.Step.RETURNED, 1, millis);
      assertEquals(millis > 11_000 ? List.of(Cause.DELIVERIES_FAIL) : List.of(), causes(millis));
    }
    assertEquals(List.of(Cause.DELIVERIES_FAIL), causes(600_000));

    health.saw(Effect.Step.ACKNOWLEDGED, 1, 600_000);
    assertEquals(List.of(), causes(600_100));
  }

  @Test
  void filterThatHasMatchedIsSuspectOnlyIfItKeepsMissing() {
    health.saw(Effect.Step.DELIVERED, 99, 1_000);
    health.saw(Effect.Step.FILTERED, 1, 1_000);
    assertFalse(causes(9_000).contains(Cause.FILTER_MATCHES_NOTHING));
    health.saw(Effect.Step.FILTERED, 1, 9_000);
    assertTrue(causes(9_000).contains(Cause.FILTER_MATCHES_NOTHING));
  }

  @Test
  void namesOnlyTheReasonsOfRecentDeadLetters() {
    health.sawReason(DeadLetterReason.REJECTED, 1_000);
    health.sawReason(DeadLetterReason.CONSUMER_DIED, 700_000);
    health.saw(Effect.Step.DEAD_LETTERED, 1, 700_000);

    Problem found = health.problems(Backlog.getDefaultInstance(), 0, 0, 700_000, AGE).get(0);

    assertEquals(
        List.of(io.keelmq.v1.DeadLetterReason.DEAD_LETTER_REASON_CONSUMER_DIED),
        found.getReasonsList());
  }

  @Test
  void problemsEnd() {
    health.saw(Effect.Step.FILTERED, 5, 1_000);
    health.saw(Effect.Step.DEAD_LETTERED, 1, 1_000);
    assertTrue(
        causes(3_000).containsAll(List.of(Cause.FILTER_MATCHES_NOTHING, Cause.DEAD_LETTERS_GROW)));

    health.saw(Effect.Step.DELIVERED, 1, 700_000);

    assertEquals(List.of(), causes(700_000));
  }
}
