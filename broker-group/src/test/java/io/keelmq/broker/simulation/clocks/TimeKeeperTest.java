package io.keelmq.broker.simulation.clocks;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.clocks.ClockedGroup.Machine;
import io.keelmq.broker.simulation.world.World;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which time a group takes at its start, with some brokers down or at an earlier feature level. */
class TimeKeeperTest {

  private static final Duration YEAR = Duration.ofDays(365);
  private static final Duration RETENTION = Duration.ofMinutes(10);

  private final World world = World.steady(1);
  private final ClockedGroup group = new ClockedGroup(world, 3, ClockedGroup.Fault.NONE);
  private final Machine first = group.machines.get(0);
  private final Machine second = group.machines.get(1);
  private final Machine third = group.machines.get(2);

  @Test
  void aNewGroupBeginsWithTheMajoritysTime() {
    first.setClock(YEAR.toMillis());

    create(LevelRange.NEWEST);

    assertAhead(Duration.ZERO);
    assertNear(world.wallClock().toEpochMilli(), first.clockMillis());
  }

  @Test
  void oneOfTwoRunningClocksMovesNothingUntilTheThirdAgrees() {
    create(LevelRange.NEWEST);
    stopFor(Duration.ofMinutes(5));
    second.setClock(-YEAR.toMillis());

    start(first, second);
    assertAhead(Duration.ofMinutes(-5));

    third.start();
    pass(Duration.ofSeconds(3));
    assertAhead(Duration.ZERO);
  }

  @Test
  void twoRunningClocksMoveLogTimeAsFarAsBothHaveGone() {
    create(LevelRange.NEWEST);
    stopFor(Duration.ofMinutes(5));
    first.setClock(YEAR.toMillis());

    start(first, second);

    assertAhead(Duration.ZERO);
    assertEquals(1, retained());
  }

  @Test
  void aLeaderAmongEarlierVersionsDoesNotJumpToItsOwnClock() {
    create(6);
    stopFor(Duration.ZERO);
    first.setClock(Duration.ofMinutes(30).toMillis());
    List.of(second, third).forEach(Machine::hideClock);

    start(first, second, third);

    assertAhead(Duration.ZERO);
  }

  @Test
  void aShortOutageNeedsNoFeatureLevel() {
    create(6);
    stopFor(Duration.ofMinutes(5));

    start(first, second, third);

    assertAhead(Duration.ZERO);
  }

  @Test
  void aLongOutageWaitsForTheFeatureLevel() {
    create(6);
    stopFor(Duration.ofDays(7));

    assertJumpsOnlyWithTheLevel();
  }

  @Test
  void theTimeSinceAnOldBackupWaitsForItsConfirmation() {
    create(6);
    stopFor(Duration.ofMinutes(30));
    group.restore();

    assertJumpsOnlyWithTheLevel();
  }

  @Test
  void logTimeThatAnEarlierVersionLeftAheadIsTranslated() {
    group.machines.forEach(machine -> machine.setClock(YEAR.toMillis()));
    create(6);
    stopFor(Duration.ZERO);
    group.machines.forEach(machine -> machine.setClock(0));
    start(first, second, third);

    raise(7);
    pass(Duration.ofSeconds(3));

    assertAhead(Duration.ZERO);
  }

  private void assertJumpsOnlyWithTheLevel() {
    start(first, second, third);
    assertEquals(1, retained());

    raise(7);
    pass(Duration.ofMinutes(1));
    assertAhead(Duration.ZERO);
    assertEquals(1, retained());

    apply(TestCommands.confirmTime());
    pass(Duration.ofMinutes(1));
    assertEquals(0, retained());
  }

  private void create(int level) {
    start(first, second, third);
    for (int next = LevelRange.FIRST + 1; next <= level; next++) {
      raise(next);
    }
    apply(TestCommands.createTopic("t", TopicType.NORMAL, 1, RETENTION.toMillis()));
    apply(StateScript.batch("p", 1, StateScript.run("t", 0, 1)).command());
  }

  private void stopFor(Duration time) {
    group.stopAll();
    world.advance(time);
  }

  /** The first of them leads. */
  private void start(Machine... machines) {
    List.of(machines).forEach(Machine::start);
    group.elect(machines[0]);
    pass(Duration.ofMillis(500));
  }

  private void raise(int level) {
    apply(TestCommands.raiseLevel(level, "simulated"));
  }

  private void apply(LogCommand command) {
    group.propose(command, outcome -> {});
    group.work();
  }

  private void pass(Duration time) {
    for (long end = world.nowNanos() + time.toNanos(); world.nowNanos() < end; ) {
      group.work();
    }
  }

  /** Compares the store time of an entry with the true time. */
  private void assertAhead(Duration expected) {
    apply(TestCommands.advanceTime());
    long stored = group.view.timeline().clockMillis(group.view.applied().timeMillis());
    assertNear(expected.toMillis(), stored - world.wallClock().toEpochMilli());
  }

  private static void assertNear(long expectedMillis, long millis) {
    assertTrue(
        Math.abs(millis - expectedMillis) < 1_000, millis + " ms, expected " + expectedMillis);
  }

  private long retained() {
    return group.view.countMessages(group.view.topic("t").orElseThrow().id(), 0, 0, Long.MAX_VALUE);
  }
}
