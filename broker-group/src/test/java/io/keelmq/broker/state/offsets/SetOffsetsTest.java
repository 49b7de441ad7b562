package io.keelmq.broker.state.offsets;

import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static io.keelmq.broker.state.testing.StateScript.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.machine.QueueLag;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.SetOffsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SetOffsetsTest {
  private final StateScript script = new StateScript().raised();

  @BeforeEach
  void send() {
    script.topic("t", 2);
    script.apply(batch("p", 1, run("t", 0, 9), run("t", 1, 9, 500)));
  }

  private void set(SetOffsets.Commit... commits) {
    expect(Reply.Done.class, script.apply(TestCommands.setOffsets("g", "t", List.of(commits))));
  }

  private List<Long> lags() {
    return QueueLag.of(script.view, script.view.consumerGroup("g").orElseThrow()).stream()
        .map(QueueLag::lag)
        .toList();
  }

  @Test
  void lowersAnOffsetAndSkipsOneBeyondTheEnd() {
    set(
        TestCommands.commit(0, 7, Commands.ANY_EPOCH),
        TestCommands.commit(1, 8, Commands.ANY_EPOCH));
    set(
        TestCommands.commit(1, 10, Commands.ANY_EPOCH),
        TestCommands.commit(0, 4, Commands.ANY_EPOCH));

    assertEquals(List.of(5L, 1L), lags());
  }

  @Test
  void aResetFencesCommitsOfTheEarlierEpoch() {
    set(TestCommands.commit(0, 7, 0));
    var reset =
        script.outcome(
            Optional.empty(),
            TestCommands.seekOffsets("g", "t", List.of(TestCommands.queueOffset(0, 2))));

    set(TestCommands.commit(0, 8, 0), TestCommands.commit(1, 3, 1));

    assertEquals(List.of(7L, 6L), lags());
    assertTrue(reset.effects().stream().anyMatch(Effect.OffsetsReset.class::isInstance));
  }

  @Test
  void takesALeaseGroupOnlyWhileItIsUnused() {
    script.apply(
        TestCommands.createConsumerGroup(
            "g", new ConsumerGroupSettings(ConsumptionKind.LEASE, true, 3, false)));
    script.apply(TestCommands.subscribeGroup("used", "t"));

    set(TestCommands.commit(0, 1, 0));

    assertEquals(ConsumptionKind.OFFSET, script.view.consumerGroup("g").orElseThrow().kind());
    expectRejected(
        Rejection.CONSUMER_GROUP_KIND_CONFLICT,
        script.apply(TestCommands.setOffsets("used", "t", List.of(TestCommands.commit(0, 1, 0)))));
  }

  @Test
  void anAddedQueueHasOffsetZeroAndAnOlderOneHasNone() {
    set(TestCommands.commit(0, 1, 0));
    script.apply(TestCommands.alterTopic("t", OptionalInt.of(3), OptionalLong.empty()));
    long topicId = script.view.topic("t").orElseThrow().id();

    assertEquals(OptionalLong.empty(), script.view.committed("g", topicId, 1));
    assertEquals(OptionalLong.of(0), script.view.committed("g", topicId, 2));
  }
}
