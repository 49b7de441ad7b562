package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Outcome;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Pauses of the group "g" by an operator, and by an update such as RocketMQ's tools send. */
class PausedGroupsTest {
  private static final LogCommand PAUSE = TestCommands.pauseConsumerGroup("g", true);
  private static final LogCommand RESUME = TestCommands.pauseConsumerGroup("g", false);
  private static final LogCommand DISABLE = TestCommands.pauseConsumerGroup("g", true, true);
  private static final LogCommand ENABLE = TestCommands.pauseConsumerGroup("g", false, true);

  private final StateScript script = new StateScript();

  @ParameterizedTest
  @CsvSource({
    "disable enable, false",
    "disable disable enable, false",
    "disable resume, false",
    "pause enable, true",
    "pause disable enable, true",
    "disable pause enable, true",
    "pause enable resume, false",
    "pause resume disable enable, false",
    "enable, false"
  })
  void anUpdateEndsOnlyAPauseThatAnUpdateHasBegun(String steps, boolean staysPaused) {
    create(script.raised(), ConsumptionKind.LEASE);

    for (String step : steps.split(" ", -1)) {
      apply(
          switch (step) {
            case "pause" -> PAUSE;
            case "resume" -> RESUME;
            case "disable" -> DISABLE;
            default -> ENABLE;
          });
      script.restart();
    }

    assertEquals(staysPaused, isPaused());
  }

  @Test
  void onlyAnUpdateThatEndsThePauseWakesTheConsumers() {
    create(script.raised(), ConsumptionKind.LEASE);
    long id = script.view.consumerGroup("g").orElseThrow().id();

    apply(DISABLE);
    assertEquals(List.of(new Effect.GroupResumed(id)), apply(ENABLE).effects());
    apply(PAUSE);
    assertEquals(List.of(), apply(ENABLE).effects());
  }

  @ParameterizedTest
  @EnumSource(names = {"LEASE", "OFFSET"})
  void thePauseOfAnUpdateLeavesTheSettingsAlone(ConsumptionKind kind) {
    create(script.raised(), kind);

    apply(DISABLE);

    assertTrue(isPaused());
    assertEquals(
        ConsumerGroupSettings.of(kind), script.view.consumerGroup("g").orElseThrow().settings());
  }

  @ParameterizedTest
  @CsvSource({"true", "false"})
  void aConversionKeepsWhatHasPausedTheGroup(boolean byOperator) {
    create(script.raised(), ConsumptionKind.OFFSET);
    apply(byOperator ? PAUSE : DISABLE);

    script.apply(
        TestCommands.convertConsumerGroup(
            "g", ConsumerGroupSettings.of(ConsumptionKind.LEASE), List.of()));
    assertEquals(
        ConsumptionKind.LEASE, script.view.consumerGroup("g").orElseThrow().settings().kind());
    assertTrue(isPaused());
    apply(ENABLE);

    assertEquals(byOperator, isPaused());
  }

  @Test
  void belowItsLevelThePauseOfAnUpdateIsRejected() {
    create(script.raisedTo(6), ConsumptionKind.LEASE);

    expectRejected(Rejection.FEATURE_LEVEL, script.apply(DISABLE));
    assertFalse(isPaused());
    apply(PAUSE);
    expectRejected(Rejection.FEATURE_LEVEL, script.apply(ENABLE));
    assertTrue(isPaused());
    apply(RESUME);
    assertFalse(isPaused());
  }

  @Test
  void aPauseFromBeforeTheLevelCountsAsAnOperators() {
    create(script.raisedTo(6), ConsumptionKind.LEASE);
    apply(PAUSE);
    script.raised();

    apply(ENABLE);
    assertTrue(isPaused());
    apply(RESUME);
    assertFalse(isPaused());
  }

  private static void create(StateScript script, ConsumptionKind kind) {
    script.apply(TestCommands.createConsumerGroup("g", kind));
  }

  private Outcome apply(LogCommand command) {
    Outcome outcome = script.outcome(Optional.empty(), command);
    expect(Reply.Done.class, outcome.reply());
    return outcome;
  }

  private boolean isPaused() {
    return script.view.consumerGroup("g").orElseThrow().paused();
  }
}
