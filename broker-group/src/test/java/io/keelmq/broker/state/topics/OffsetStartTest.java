package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.testing.StateScript;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class OffsetStartTest {
  private final StateScript script = new StateScript().raised();

  @Test
  void theFirstStartStays() {
    long topic = topic();
    script.at(1_000).apply(new Command.StartOffsets("g", "t"));
    script.restart().at(2_000).apply(new Command.StartOffsets("g", "t"));

    assertEquals(StateScript.time(1_000), script.view.startMillis(group(), topic));
  }

  @Test
  void aDeletedTopicLeavesNoSubscription() {
    long topic = topic();
    script.apply(new Command.StartOffsets("g", "t"));
    assertTrue(script.view.isSubscribed(group(), topic));

    script.apply(new Command.DeleteTopic("t"));
    script.at(60_000).apply(new Command.AdvanceTime());

    assertFalse(script.view.isSubscribed(group(), topic));
  }

  @Test
  void aCommitForAnotherTopicOfTheNameIsSkipped() {
    long topic = topic();

    commit(topic + 1);
    assertEquals(OptionalLong.empty(), script.view.committed("g", topic, 0));
    commit(topic);
    assertEquals(OptionalLong.of(0), script.view.committed("g", topic, 0));
  }

  private void commit(long topicId) {
    expect(
        Reply.Done.class,
        script.apply(
            new Command.SetOffsets("g", "t", List.of(new Command.Commit(0, 0, 0, topicId)))));
  }

  private long topic() {
    script.topic("t", 1);
    return script.view.topic("t").orElseThrow().id();
  }

  private long group() {
    return script.view.consumerGroup("g").orElseThrow().id();
  }
}
