package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Command;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.QueueStart;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.table.Keys;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.StateScript;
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
    script.at(1_000).apply(new Command.StartOffsets("g", "t", 0));
    script.restart().at(2_000).apply(new Command.StartOffsets("g", "t", 0));

    assertEquals(StateScript.time(1_000), script.view.startMillis(group(), topic));
  }

  @Test
  void aDeletedTopicLeavesNoSubscription() {
    long topic = topic();
    script.apply(new Command.StartOffsets("g", "t", 0));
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

  @Test
  void theLowestPullStaysUntilACommit() {
    long topic = topic();
    script.apply(new Command.NotePull("g", "t", 0, 0, 0));
    assertFalse(script.view.isSubscribed(group(), topic));

    script.restart().apply(new Command.StartOffsets("g", "t", 0));
    assertEquals(new QueueStart(0, true), script.view.queueStart("g", topic, 0));

    commit(topic);
    assertEquals(QueueStart.NONE, script.view.queueStart("g", topic, 0));
  }

  @Test
  void aResetAwaitsAPullOfItsEpoch() {
    long topic = topic();
    commit(topic);
    script.apply(new Command.SeekOffsets("g", "t", List.of(new Command.QueueOffset(0, 0))));

    script.apply(new Command.NotePull("g", "t", 0, 0, 0));
    assertTrue(script.view.queueStart("g", topic, 0).awaitsPull());

    script.apply(new Command.NotePull("g", "t", 0, 0, 1));
    assertEquals(QueueStart.NONE, script.view.queueStart("g", topic, 0));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aDeletionLeavesNoNotedPull(boolean ofTopic) {
    long topic = topic();
    script.apply(new Command.NotePull("g", "t", 0, 0, 0));
    var at = new Subscription(topic, group(), 0);

    script.apply(ofTopic ? new Command.DeleteTopic("t") : new Command.DeleteConsumerGroup("g"));
    script.at(60_000).apply(new Command.AdvanceTime());

    assertEquals(QueueStart.NONE, QueueStarts.find(script.tables, at));
    assertTrue(script.tables.get(Table.CATALOG, Keys.epoch(at.groupId(), topic)).isEmpty());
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
