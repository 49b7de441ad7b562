package io.keelmq.broker.simulation.clocks;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.clocks.ClockPlay.Wrong;
import io.keelmq.broker.simulation.clocks.ClockedGroup.Fault;
import io.keelmq.testing.Seeds;
import org.junit.jupiter.api.Test;

/** No clock deletes a message or fires a delay before its time, whatever restarts there are. */
class ClockSimulationTest {

  private static final int SEEDS = Seeds.rounds(12, 500);

  @Test
  void oneWrongClockOfThreeHasNoEffect() {
    play(3, Wrong.ONE, Fault.NONE);
  }

  @Test
  void clocksThatAreAllAheadDeleteNothing() {
    play(3, Wrong.ALL, Fault.NONE);
  }

  @Test
  void theWrongClockOfASingleBrokerDeletesNothing() {
    play(1, Wrong.ALL, Fault.NONE);
  }

  @Test
  void findsALeaderThatBelievesItsOwnClock() {
    assertFinds("a delay fired", Wrong.ONE, Fault.OWN_CLOCK);
  }

  @Test
  void findsAJumpThatCountsAtOnce() {
    assertFinds("a message was deleted", Wrong.ALL, Fault.NO_CONFIRMATION);
  }

  private static void assertFinds(String violation, Wrong wrong, Fault fault) {
    var found = assertThrows(AssertionError.class, () -> play(3, wrong, fault, 1, 2, 3, 4, 5));

    assertTrue(found.getCause().getMessage().startsWith(violation), found::getMessage);
  }

  private static void play(int machines, Wrong wrong, Fault fault) {
    play(machines, wrong, fault, Seeds.series(1, SEEDS));
  }

  private static void play(int machines, Wrong wrong, Fault fault, long... seeds) {
    for (long seed : seeds) {
      var play = new ClockPlay(seed, machines, wrong, fault);
      try {
        play.run();
      } catch (AssertionError e) {
        throw new AssertionError(
            "seed %d: %s%nlast steps:%n%s".formatted(seed, e.getMessage(), play.lastSteps()), e);
      }
    }
  }
}
