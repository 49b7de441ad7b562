package io.keelmq.broker.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.simulation.oracle.Promise;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/**
 * Random play finds the faults that the product has: those that a later feature level ends, in
 * groups that stay below it. Each test starts with a seed that has found its fault.
 */
class KnownFaultsTest {

  private static final int MAX_SEEDS = 200;
  private static final Scenario LEVEL_4 = Scenario.everything().atLevel(4);

  private final String name;

  KnownFaultsTest(TestInfo test) {
    name = test.getTestMethod().orElseThrow().getName();
  }

  /** Each broker group decides by itself that a consumer group is new to a topic. */
  @Test
  void level4SkipsMessagesOfATopicThatGrowsIntoAnotherGroup() {
    String found = find(LEVEL_4, Promise.NOTHING_LOST);

    assertTrue(found.contains("fromLatest=true] never gets"), found);
  }

  @Test
  void level4LeavesNewQueuesOutOfTheLag() {
    String found = find(LEVEL_4, Promise.TRUE_LAG);

    assertTrue(found.contains("has lag"), found);
  }

  @Test
  void level4SkipsMessagesBetweenTheFirstPollsOfTwoGroups() {
    Scenario scenario =
        Scenario.slowConnects().without(Action.GROW_TOPIC, Action.MOVE_TOPIC, Action.DRAIN_GROUP);

    String found = find(scenario.atLevel(4), Promise.NOTHING_LOST);

    assertTrue(found.contains("fromLatest=true] never gets"), found);
  }

  @Test
  void level4KeepsTheRetentionOfDeadLettersInOneGroup() {
    String found = find(LEVEL_4, Promise.TRUE_RETENTION);

    assertTrue(found.contains("has retention"), found);
  }

  /** A queue waits until the queue that it has replaced is consumed to the end. */
  @Test
  void level4StopsAMovedQueueForOneHeldMessage() {
    String found = find(LEVEL_4, Promise.OTHERS_PASS_HELD, "fifo=true");

    assertTrue(found.contains("while it holds another message"), found);
  }

  /** After the growth, the message selects another queue. Its broker group does not know the id. */
  @Test
  void level5StoresASendTwiceThatIsRepeatedWhileItsTopicGrows() {
    Scenario scenario = Scenario.everything().with(Scenario.Habit.ANY_QUEUE_WHILE_GROWING);

    String found = find(scenario.atLevel(5), Promise.STORED_ONCE);

    assertTrue(found.contains("message group \"\""), found);
  }

  /** Nothing records the start of a group that has not pulled a queue. */
  @Test
  void level5StartsARemotingGroupAgainInEachQueue() {
    String found =
        find(
            Scenario.remoting()
                .without(Action.GROW_TOPIC, Action.MOVE_TOPIC, Action.DRAIN_GROUP, Action.CONVERT)
                .atLevel(5),
            Promise.NOTHING_LOST);

    assertTrue(found.contains("fromLatest=true] never gets"), found);
  }

  private String find(Scenario scenario, Promise promise) {
    return find(scenario, promise, "");
  }

  private String find(Scenario scenario, Promise promise, String text) {
    return Runs.find(name, scenario, promise, MAX_SEEDS, text)
        .orElseThrow(() -> new AssertionError("no seed breaks " + promise))
        .getMessage();
  }
}
