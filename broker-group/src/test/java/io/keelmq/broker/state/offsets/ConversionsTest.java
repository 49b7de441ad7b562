package io.keelmq.broker.state.offsets;

import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static io.keelmq.broker.state.testing.StateScript.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.leases.LeaseRowChecks;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConversionsTest {
  private final LeaseScript story = new LeaseScript(new StateScript().raised(), false, 3);
  private final StateScript script = story.script;

  private Reply convert(ConsumptionKind kind, String... topics) {
    return script.apply(
        TestCommands.convertConsumerGroup(
            "billing", ConsumerGroupSettings.of(kind), List.of(topics)));
  }

  private void commit(String topic, long offset, long epoch) {
    expect(
        Reply.Done.class,
        script.apply(
            TestCommands.setOffsets(
                "billing", topic, List.of(TestCommands.commit(0, offset, epoch)))));
  }

  private List<Long> positions() {
    return script.view.progress("billing").stream()
        .map(StateRecords.Progress::committedOffset)
        .toList();
  }

  @Test
  void keepsTheFirstMessageThatIsNotConsumedBothWays() {
    story.sendPlain(9);
    story.ack(story.grantTo(6).get(0).id(), 0, 1, 3, 4);

    expect(Reply.Done.class, convert(ConsumptionKind.OFFSET));
    assertEquals(List.of(2L), positions());
    commit("orders", 7, Commands.ANY_EPOCH);
    expect(Reply.Done.class, convert(ConsumptionKind.LEASE));

    assertEquals(7, story.cursor().nextOffset());
    story.at(LeaseScript.INVISIBLE_MILLIS).advanceTime();
    assertEquals(List.of(), story.ready());
    assertEquals(2, story.grantTo(9).get(0).offsets().size());
    LeaseRowChecks.check(script.tables);
  }

  @ParameterizedTest
  @CsvSource({"6, 3", "7, 1"})
  void continuesAtTheFirstUnclaimedMessage(int level, long position) {
    var filtered = new LeaseScript(new StateScript().raisedTo(level), false, 3);
    filtered.sendPlain(3);
    var wanted = filtered.candidates(OffsetSet.of(0, 2));
    filtered.ack(filtered.grant(TestCommands.fromCursor(0, 3, wanted)).get(0).id());

    filtered.apply(
        TestCommands.convertConsumerGroup(
            "billing", ConsumerGroupSettings.of(ConsumptionKind.OFFSET), List.of()));

    assertEquals(position, filtered.script.view.progress("billing").get(0).committedOffset());
  }

  @Test
  void aRepeatChangesNothing() {
    story.sendPlain(9);
    convert(ConsumptionKind.OFFSET, "orders");
    commit("orders", 7, Commands.ANY_EPOCH);
    long digest = script.state().applied().digest();

    expect(Reply.Done.class, convert(ConsumptionKind.OFFSET, "orders"));

    assertEquals(digest, script.state().applied().digest());
  }

  @Test
  void startsAtTheFirstMessageOfATopicThatOnlyOtherBrokerGroupsHaveSeen() {
    script.topic("elsewhere", 1);
    script.apply(batch("q", 1, run("elsewhere", 0, 4)));

    convert(ConsumptionKind.OFFSET, "elsewhere", "unknown");

    assertEquals(
        OptionalLong.of(0),
        script.view.committed("billing", script.view.topic("elsewhere").orElseThrow().id(), 0));
  }

  @ParameterizedTest
  @CsvSource({"5, LEASE", "6, OFFSET"})
  void aMoveThatIsUnderWayDoesNotUndoItFromLevelSixOn(int level, ConsumptionKind expected) {
    StateScript target = new StateScript().raisedTo(level);
    Spreads.conversionDuringAMove("billing").forEach(target::apply);

    assertEquals(expected, target.view.consumerGroup("billing").orElseThrow().kind());
  }

  @Test
  void waitsUntilTheRetriesAreConsumed() {
    story.sendPlain(1);
    convert(ConsumptionKind.OFFSET);
    script.apply(TestCommands.sendBack("billing", "orders", 0, 0, 1, OptionalLong.of(10)));

    expectRejected(Rejection.NOT_CONVERTIBLE, convert(ConsumptionKind.LEASE));
    story.at(10).advanceTime();
    expectRejected(Rejection.NOT_CONVERTIBLE, convert(ConsumptionKind.LEASE));
    commit("%RETRY%billing", 1, Commands.ANY_EPOCH);
    expect(Reply.Done.class, convert(ConsumptionKind.LEASE));

    assertEquals(Optional.empty(), script.view.topic("%RETRY%billing"));
  }

  @Test
  void refusesOtherSettingsForTheSameKindAndTooManyQueues() {
    expectRejected(Rejection.NOT_CONVERTIBLE, convert(ConsumptionKind.LEASE));
    String[] wide = {"a", "b", "c", "d"};
    List.of(wide).forEach(name -> script.topic(name, Limits.MAX_QUEUES));

    expectRejected(Rejection.NOT_CONVERTIBLE, convert(ConsumptionKind.OFFSET, wide));
  }
}
