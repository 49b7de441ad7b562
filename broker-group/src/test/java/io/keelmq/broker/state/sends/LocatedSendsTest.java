package io.keelmq.broker.state.sends;

import static io.keelmq.broker.state.testing.StateScript.byId;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static io.keelmq.broker.state.testing.StateScript.offsets;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.model.Growth;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.PlacedCommand;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.SendMessages;
import java.util.Collections;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What feature level 6 adds to sends that are recognized by their ids. */
class LocatedSendsTest {

  private final StateScript script = Spreads.group(0);
  private final Topic topic =
      Spreads.placed(script.apply(Spreads.place("t", Spreads.even(0, 0, 3), 0)));

  @ParameterizedTest
  @CsvSource({"5, 0", "6, 1"})
  void anIdleGroupForgetsAnIdOnTimeFromLevelSixOn(int level, long offset) {
    var idle = new StateScript().raisedTo(level);
    idle.topic("t", 1);
    PlacedCommand send = byId("c", "t", 0, "m");
    idle.at(0).apply(send);

    assertEquals(List.of(0L), offsets(idle.at(Limits.MESSAGE_ID_MILLIS - 1).apply(send)));
    assertEquals(List.of(offset), offsets(idle.at(Limits.MESSAGE_ID_MILLIS).apply(send)));
    assertEquals(List.of(1L), offsets(idle.restart().apply(send)));
  }

  @Test
  void eachRunCanHaveItsOwnClient() {
    var ids = TestCommands.clientMessageIds("a", List.of("b", "a"), OptionalLong.empty());

    assertEquals(List.of(0L, 1L, 0L), offsets(script.apply(send(ids, 3))));
    assertEquals(List.of(1L), offsets(script.apply(byId("b", "t", 0, "m"))));
    expectRejected(Rejection.INVALID, script.apply(send(ids, 2)));
  }

  @Test
  void aGrowthIsRecordedAndRejectsSendsOfTheVersionBefore() {
    var ids = TestCommands.clientMessageIds("c", List.of(), OptionalLong.of(topic.version()));

    script.at(5).apply(Spreads.place("t", Spreads.even(0, 0, 6), topic.version()));

    assertEquals(
        List.of(new Growth(3, StateScript.time(5))),
        script.view.topic("t").orElseThrow().growths());
    expectRejected(Rejection.TOPIC_CHANGED, script.apply(send(ids, 1)));
  }

  @Test
  void aGrowthHasTheTimeOfDayBecauseOtherGroupsJudgeItsAge() {
    script.apply(TestCommands.followClocks(0, 3_600_000, OptionalLong.empty()));

    script.at(5).apply(Spreads.place("t", Spreads.even(0, 0, 6), topic.version()));

    assertEquals(
        List.of(new Growth(3, StateScript.time(3_600_005))),
        script.view.topic("t").orElseThrow().growths());
  }

  @Test
  void theFirstPositionHoldsUntilTheSendIsStored() {
    expect(Reply.Done.class, locate(0, 3, OptionalInt.empty()));
    locate(0, 3, OptionalInt.of(2));

    assertEquals(new Reply.Stored(List.of(2), List.of(0L), false), locate(0, 3, OptionalInt.of(1)));
    script.apply(byId("c", "t", 0, "m"));
    assertEquals(
        new Reply.Stored(List.of(0), List.of(0L), true), locate(0, 3, OptionalInt.empty()));
  }

  @Test
  void onlyTheGroupOfAHeadThatKnowsTheGrowthRulesOutACopy() {
    expectRejected(Rejection.QUEUE_MOVED, locate(1, 3, OptionalInt.empty()));
    expectRejected(Rejection.QUEUE_MOVED, locate(0, 4, OptionalInt.empty()));
  }

  private Reply locate(int queue, int heads, OptionalInt position) {
    return script.apply(TestCommands.locateSend("t", queue, heads, "c", "m", position));
  }

  private static PlacedCommand send(SendMessages ids, int runs) {
    return TestCommands.placedSend(
        ids, Collections.nCopies(runs, byId("c", "t", 0, "m").runs().get(0)));
  }
}
