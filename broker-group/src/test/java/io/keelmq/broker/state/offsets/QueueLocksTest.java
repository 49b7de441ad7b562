package io.keelmq.broker.state.offsets;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LockOwner;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.rows.Counters;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class QueueLocksTest {
  private static final LockOwner ANNA = new LockOwner("app@1", "10.0.0.1");
  private static final LockOwner SAME_ID = new LockOwner("app@1", "10.0.0.2");
  private static final Effect UNLOCKED = new Effect.QueuesUnlocked("g");

  private final StateScript script = new StateScript().raised();

  @BeforeEach
  void createTopic() {
    script.topic("t", 3);
  }

  private List<Integer> lock(LockOwner owner, Integer... queues) {
    return expect(
            Reply.Locked.class,
            script.apply(TestCommands.lockQueues("g", "t", owner, List.of(queues))))
        .queues();
  }

  private List<Effect> effects(LogCommand command) {
    return script.outcome(Optional.empty(), command).effects();
  }

  @Test
  void givesAQueueToOneClientAtOneAddressUntilItsDeadline() {
    assertEquals(List.of(0, 1), lock(ANNA, 1, 0, 7));
    assertEquals(List.of(2), lock(SAME_ID, 0, 1, 2));
    script.at(20_000).restart();
    assertEquals(List.of(0), lock(ANNA, 0));

    script.at(Limits.LOCK_MILLIS - 1);
    assertEquals(List.of(), lock(SAME_ID, 0, 1));
    script.at(Limits.LOCK_MILLIS);
    assertEquals(List.of(1), lock(SAME_ID, 0, 1));
    assertTrue(effects(TestCommands.advanceTime()).contains(UNLOCKED), "queue 2 has expired");
    assertEquals(List.of(0, 2), lock(ANNA, 0, 1, 2));
  }

  @Test
  void onlyTheOwnerUnlocks() {
    lock(ANNA, 0);

    assertEquals(List.of(), effects(TestCommands.unlockQueues("g", "t", SAME_ID, List.of(0))));
    assertEquals(List.of(), lock(SAME_ID, 0));
    assertEquals(List.of(UNLOCKED), effects(TestCommands.unlockQueues("g", "t", ANNA, List.of(0))));
    assertEquals(0, script.tables.rows(Table.DEADLINES));
    assertEquals(List.of(0), lock(SAME_ID, 0));
  }

  @Test
  void locksEndWithTheirTopicOrGroupAndLeaveNoRow() {
    int rows = script.tables.rows(Table.CATALOG);
    lock(ANNA, 0);
    script.apply(TestCommands.deleteTopic("t"));
    script.topic("t", 3);
    assertEquals(List.of(0), lock(SAME_ID, 0));
    script.apply(TestCommands.deleteConsumerGroup("g"));
    assertEquals(List.of(0), lock(ANNA, 0));
    script.apply(TestCommands.deleteConsumerGroup("g"));

    script.at(Limits.LOCK_MILLIS).apply(TestCommands.advanceTime());

    assertEquals(rows, script.tables.rows(Table.CATALOG));
    assertEquals(0, script.tables.rows(Table.DEADLINES));
    assertEquals(0, new Counters(script.tables).get(Counters.LOCKS));
  }

  @Test
  void theLockOfARetryQueueOutlastsTheCreationOfItsTopic() {
    assertEquals(
        new Reply.Locked(List.of(0)),
        script.apply(TestCommands.lockQueues("g", "%RETRY%g", ANNA, List.of(0, 1))));
    script.apply(TestCommands.openGroupTopic("g", false));

    assertEquals(
        new Reply.Locked(List.of()),
        script.apply(TestCommands.lockQueues("g", "%RETRY%g", SAME_ID, List.of(0))));
  }

  @Test
  void refusesAGroupThatUsesLeasesAndBadInput() {
    script.apply(TestCommands.subscribeGroup("leases", "t"));
    List<Integer> many = IntStream.rangeClosed(0, Limits.MAX_LOCKED_QUEUES).boxed().toList();
    long digest = script.state().applied().digest();

    expectRejected(
        Rejection.CONSUMER_GROUP_KIND_CONFLICT,
        script.apply(TestCommands.lockQueues("leases", "t", ANNA, List.of(0))));
    expectRejected(
        Rejection.TOPIC_NOT_FOUND,
        script.apply(TestCommands.lockQueues("g", "u", ANNA, List.of(0))));
    expectRejected(Rejection.INVALID, script.apply(TestCommands.lockQueues("g", "t", ANNA, many)));
    expectRejected(
        Rejection.INVALID,
        script.apply(
            TestCommands.lockQueues("g", "t", new LockOwner("c", "h".repeat(70_000)), List.of(0))));
    assertEquals(digest, script.state().applied().digest());
  }
}
