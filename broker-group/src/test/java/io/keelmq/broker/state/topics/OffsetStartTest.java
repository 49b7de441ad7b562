package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.QueueStart;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class OffsetStartTest {
  private final StateScript script = new StateScript().raised();

  @Test
  void theFirstStartStays() {
    long topic = topic();
    script.at(1_000).apply(TestCommands.startOffsets("g", "t", 0));
    script.restart().at(2_000).apply(TestCommands.startOffsets("g", "t", 0));

    assertEquals(StateScript.time(1_000), script.view.startMillis(group(), topic));
  }

  @Test
  void aDeletedTopicLeavesNoSubscription() {
    long topic = topic();
    script.apply(TestCommands.startOffsets("g", "t", 0));
    assertTrue(script.view.isSubscribed(group(), topic));

    script.apply(TestCommands.deleteTopic("t"));
    script.at(60_000).apply(TestCommands.advanceTime());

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

  @Test
  void theLowestPullStaysUntilACommit() {
    long topic = topic();
    script.apply(TestCommands.notePull("g", "t", 0, 0, 0));
    assertFalse(script.view.isSubscribed(group(), topic));

    script.restart().apply(TestCommands.startOffsets("g", "t", 0));
    assertEquals(new QueueStart(0, true), script.view.queueStart("g", topic, 0));

    commit(topic);
    assertEquals(QueueStart.NONE, script.view.queueStart("g", topic, 0));
  }

  @Test
  void aResetAwaitsAPullOfItsEpoch() {
    long topic = topic();
    commit(topic);
    script.apply(TestCommands.seekOffsets("g", "t", List.of(TestCommands.queueOffset(0, 0))));

    script.apply(TestCommands.notePull("g", "t", 0, 0, 0));
    assertTrue(script.view.queueStart("g", topic, 0).awaitsPull());

    script.apply(TestCommands.notePull("g", "t", 0, 0, 1));
    assertEquals(QueueStart.NONE, script.view.queueStart("g", topic, 0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeletionLeavesNoNotedPull(boolean ofTopic) {
    long topic = topic();
    script.apply(TestCommands.notePull("g", "t", 0, 0, 0));
    var at = new Subscription(topic, group(), 0);

    script.apply(ofTopic ? TestCommands.deleteTopic("t") : TestCommands.deleteConsumerGroup("g"));
    script.at(60_000).apply(TestCommands.advanceTime());

    assertEquals(QueueStart.NONE, QueueStarts.find(script.tables, at));
    assertTrue(script.tables.get(Table.CATALOG, Keys.epoch(at.groupId(), topic)).isEmpty());
  }

  private void commit(long topicId) {
    expect(
        Reply.Done.class,
        script.apply(
            TestCommands.setOffsets("g", "t", List.of(TestCommands.commit(0, 0, 0, topicId)))));
  }

  private long topic() {
    script.topic("t", 1);
    return script.view.topic("t").orElseThrow().id();
  }

  private long group() {
    return script.view.consumerGroup("g").orElseThrow().id();
  }
}
