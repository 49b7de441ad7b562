package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.cluster.Tampering;
import io.keelmq.broker.simulation.oracle.Promise;
import io.keelmq.common.Misses;
import io.keelmq.v1.ConsumerGroupDescription;
import io.keelmq.v1.MissedMessages;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** The check of missed messages finds counts that are too low and too high. */
class WrongCountsTest {

  @Test
  void findsALossThatIsNotCounted() {
    assertFinds(
        "UNCOUNTED_LOSS", missed -> missed.toBuilder().clearRetention().build(), "are counted");
  }

  @Test
  void findsMessagesThatAreCountedTwice() {
    assertFinds("DOUBLE_COUNT", missed -> Misses.plus(missed, missed), "were not consumed");
  }

  private static void assertFinds(String fault, UnaryOperator<MissedMessages> change, String text) {
    Tampering wrongCounts =
        PlantedFaultsTest.messages(
            ConsumerGroupDescription.class,
            group -> {
              ConsumerGroupDescription.Builder changed = group.toBuilder();
              group
                  .getMissedMap()
                  .forEach((topic, its) -> changed.putMissed(topic, change.apply(its)));
              return changed.build();
            });

    assertTrue(
        Runs.find(
                fault,
                Scenario.losses().with(wrongCounts),
                Promise.MISSED_IS_COUNTED,
                SimulationTest.MANY_SEEDS,
                text)
            .isPresent());
  }
}
