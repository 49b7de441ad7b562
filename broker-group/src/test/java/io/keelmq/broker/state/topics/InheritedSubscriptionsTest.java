package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Where consumer groups start in a queue that the broker group g1 gets after the topic's start. */
class InheritedSubscriptionsTest {

  private StateScript script = Spreads.group(1);
  private long sequence;

  /** Copies version 10 times {@code queues} of a topic that began with one queue in g0. */
  private void grow(int queues) {
    Spread even = Spreads.even(1, 10L * queues, queues);
    var moves = new Spread.Moves(Collections.nCopies(queues, -1), List.of(), -1, false);
    Spreads.placed(
        script.apply(
            Spreads.copy(
                "t",
                new Spread(even.version(), even.groups(), even.homes(), even.heads(), 1, moves))));
  }

  private void send(int queue, int count) {
    expect(
        Reply.Stored.class,
        script.apply(StateScript.batch("p", ++sequence, StateScript.run("t", queue, count))));
  }

  private void done(LogCommand command) {
    expect(Reply.Done.class, script.apply(command));
  }

  private void createFromLatest() {
    done(
        TestCommands.createConsumerGroup(
            "g", new ConsumerGroupSettings(ConsumptionKind.LEASE, false, 3, true)));
  }

  private long topicId() {
    return script.view.topic("t").orElseThrow().id();
  }

  private LogCommand inherit(ConsumptionKind kind, int startQueues) {
    return TestCommands.inheritSubscription(topicId(), "g", kind, startQueues);
  }

  private boolean isUndecided(int queue) {
    long groupId = script.view.consumerGroup("g").orElseThrow().id();
    return script.view.isStartUndecided(new Subscription(topicId(), groupId, queue));
  }

  private Map<Integer, Long> offsets() {
    return script.view.progress("g").stream()
        .collect(
            Collectors.toMap(StateRecords.Progress::queue, StateRecords.Progress::committedOffset));
  }

  @Test
  void startsAnInheritedGroupAtTheFirstMessage() {
    createFromLatest();
    grow(2);
    send(1, 3);

    done(inherit(ConsumptionKind.LEASE, 1));

    assertEquals(Map.of(1, 0L), offsets());
    assertFalse(isUndecided(1));
  }

  @Test
  void undoesTheStartOfAGroupThatArrivedBeforeItWasInherited() {
    createFromLatest();
    grow(2);
    send(1, 3);
    done(TestCommands.subscribeGroup("g", "t"));
    assertTrue(isUndecided(1));

    done(inherit(ConsumptionKind.LEASE, 1));

    assertEquals(Map.of(1, 0L), offsets());
    assertFalse(isUndecided(1));
  }

  @Test
  void keepsTheStartOfAGroupThatBeganAfterTheGrowth() {
    createFromLatest();
    grow(2);
    send(1, 3);
    done(TestCommands.subscribeGroup("g", "t"));

    done(inherit(ConsumptionKind.LEASE, 2));
    assertTrue(isUndecided(1), "another broker group may know an earlier start");
    done(TestCommands.subscriptionsInherited(topicId(), 20));
    done(inherit(ConsumptionKind.LEASE, 1));

    assertEquals(Map.of(1, 3L), offsets());
    assertFalse(isUndecided(1));
  }

  @Test
  void keepsAReset() {
    createFromLatest();
    grow(2);
    send(1, 3);
    expect(
        Reply.Epoch.class,
        script.apply(TestCommands.seekOffsets("g", "t", List.of(TestCommands.queueOffset(1, 3)))));

    done(inherit(ConsumptionKind.LEASE, 1));

    assertEquals(Map.of(1, 3L), offsets());
    assertFalse(isUndecided(1));
  }

  @Test
  void appliesLatestToQueuesThatAreOlderThanTheGroup() {
    createFromLatest();
    Spreads.placed(script.apply(Spreads.copy("t", Spreads.even(1, 5, 3))));
    assertEquals(OptionalInt.empty(), script.view.inheritsFrom(topicId()), "a new topic");
    send(1, 3);
    grow(5);
    send(4, 2);

    done(inherit(ConsumptionKind.LEASE, 0));

    assertEquals(Map.of(1, 3L, 4, 0L), offsets());
  }

  @Test
  void asksAgainIfTheTopicHasChangedMeanwhile() {
    grow(2);
    grow(5);

    done(TestCommands.subscriptionsInherited(topicId(), 20));
    assertEquals(OptionalInt.of(1), script.view.inheritsFrom(topicId()));
    assertEquals(List.of(topicId()), script.view.inheritingTopics(0, 10));
    done(TestCommands.subscriptionsInherited(topicId(), 50));

    assertEquals(List.of(), script.view.inheritingTopics(0, 10));
  }

  @Test
  void givesAnOffsetGroupOffsetZeroUntilItCommits() {
    done(TestCommands.createConsumerGroup("g", ConsumptionKind.OFFSET));
    grow(2);
    send(1, 3);

    done(inherit(ConsumptionKind.OFFSET, 1));
    assertEquals(Map.of(1, 0L), offsets());
    done(TestCommands.commitOffsets("g", "t", 0, List.of(TestCommands.queueOffset(1, 2))));
    done(inherit(ConsumptionKind.OFFSET, 1));

    assertEquals(Map.of(1, 2L), offsets());
  }

  @Test
  void countsQueuesThatAWholeTopicGetsAfterTheFirstCommit() {
    script = new StateScript().raised();
    script.topic("t", 2);
    growWhole(3);
    done(TestCommands.commitOffsets("g", "t", 0, List.of(TestCommands.queueOffset(0, 0))));

    growWhole(4);

    assertEquals(Map.of(0, 0L, 3, 0L), offsets());
  }

  private void growWhole(int queues) {
    Spreads.placed(
        script.apply(TestCommands.alterTopic("t", OptionalInt.of(queues), OptionalLong.empty())));
  }

  @Test
  void givesAnUnusedGroupTheKindThatItHasElsewhere() {
    done(TestCommands.createConsumerGroup("g", ConsumptionKind.OFFSET));
    grow(2);

    done(inherit(ConsumptionKind.LEASE, 1));

    assertEquals(ConsumptionKind.LEASE, script.view.consumerGroup("g").orElseThrow().kind());
    expectRejected(
        Rejection.CONSUMER_GROUP_KIND_CONFLICT, script.apply(inherit(ConsumptionKind.OFFSET, 1)));
  }

  @Test
  void givesKindOffsetToAnUnusedLeaseGroupWithSettings() {
    done(
        TestCommands.createConsumerGroup(
            "g", new ConsumerGroupSettings(ConsumptionKind.LEASE, true, 3, false)));
    grow(2);

    done(inherit(ConsumptionKind.OFFSET, 1));

    long topicId = script.view.topic("t").orElseThrow().id();
    assertEquals(OptionalLong.of(0), script.view.committed("g", topicId, 1));
  }

  @Test
  void rejectsAnUnknownGroupAndAnImpossibleStart() {
    grow(2);

    expectRejected(
        Rejection.CONSUMER_GROUP_NOT_FOUND, script.apply(inherit(ConsumptionKind.LEASE, 1)));
    expectRejected(Rejection.INVALID, script.apply(inherit(ConsumptionKind.LEASE, -1)));
  }

  @Test
  void deletesItsRowsWithTheTopic() {
    done(TestCommands.createConsumerGroup("g", ConsumptionKind.OFFSET));
    grow(2);
    done(inherit(ConsumptionKind.OFFSET, 1));
    long topicId = topicId();
    long groupId = script.view.consumerGroup("g").orElseThrow().id();

    done(TestCommands.deleteTopic("t", OptionalLong.of(99)));
    done(TestCommands.advanceTime());

    assertFalse(script.view.isSubscribed(groupId, topicId));
    assertEquals(OptionalInt.empty(), script.view.startQueues(groupId, topicId));
    assertEquals(List.of(), script.view.inheritingTopics(0, 10));
  }

  @Test
  void inheritsNothingBelowItsLevel() {
    script = new StateScript().raisedTo(4);
    done(TestCommands.putBrokerGroups(Spreads.GROUPS, 1));
    createFromLatest();
    grow(2);
    send(1, 3);

    expectRejected(Rejection.FEATURE_LEVEL, script.apply(inherit(ConsumptionKind.LEASE, 1)));
    expectRejected(
        Rejection.FEATURE_LEVEL, script.apply(TestCommands.subscriptionsInherited(topicId(), 20)));
    done(TestCommands.subscribeGroup("g", "t"));

    assertEquals(OptionalInt.empty(), script.view.inheritsFrom(topicId()));
    assertEquals(Map.of(1, 3L), offsets());
  }
}
