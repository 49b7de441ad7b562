package io.keelmq.broker.state.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.testing.LevelFive;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.common.ResourceNames;
import io.keelmq.v1.log.LogCommand;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Below feature level 5, a group rejects what replicas of earlier versions do not understand. */
class LevelFiveTest {

  @Test
  void waitsForTheLevel() {
    var script = new StateScript().raisedTo(4);
    script.topic("t", 1);
    done(script, TestCommands.subscribeGroup("g", "t"));
    long digest = script.state().applied().digest();

    for (LogCommand command : LevelFive.COMMANDS) {
      StateScript.expectRejected(Rejection.FEATURE_LEVEL, script.apply(command));
      assertEquals(digest, script.state().applied().digest(), command::toString);
    }

    script.raisedTo(5);
    LevelFive.COMMANDS.forEach(
        command -> assertFalse(script.apply(command) instanceof Reply.Rejected, command::toString));
  }

  /** This broker group has the queues 1 and 4 of the topic. Queue 1 has one message. */
  @Test
  void aStartAtTheLatestMessageIsTentativeOnlyFromTheLevel() {
    var script = new StateScript().raisedTo(4);
    done(script, TestCommands.putBrokerGroups(Spreads.GROUPS, 1));
    long topicId = Spreads.placed(script.apply(Spreads.copy("t", Spreads.even(1, 5, 5)))).id();
    StateScript.expect(
        Reply.Stored.class, script.apply(StateScript.batch("p", 1, StateScript.run("t", 1, 1))));
    var early = new Subscription(topicId, fromLatest(script, "early"), 1);
    var late = new Subscription(topicId, fromLatest(script, "late"), 1);
    var reset = new Subscription(topicId, fromLatest(script, "reset"), 1);

    done(script, TestCommands.subscribeGroup("early", "t"));
    var seek = TestCommands.seekOffsets("reset", "t", List.of(TestCommands.queueOffset(4, 0)));
    StateScript.expect(Reply.Epoch.class, script.apply(seek));
    script.raisedTo(5);
    done(script, TestCommands.startSubscription("early", "t", 0));
    done(script, TestCommands.startSubscription("late", "t", 0));

    assertFalse(script.view.isStartUndecided(early));
    assertFalse(script.view.isStartUndecided(reset));
    assertEquals(0, script.view.startMillis(early.groupId(), topicId));
    assertTrue(script.view.isStartUndecided(late));
    assertEquals(
        List.of(new StateRecords.Unannounced(topicId, late.groupId())),
        script.view.unannounced(StateRecords.Unannounced.BEFORE_ALL, 10));
  }

  private static long fromLatest(StateScript script, String name) {
    var settings = new ConsumerGroupSettings(ConsumptionKind.LEASE, false, 3, true);
    done(script, TestCommands.createConsumerGroup(name, settings));
    return script.view.consumerGroup(name).orElseThrow().id();
  }

  private static void done(StateScript script, LogCommand command) {
    StateScript.expect(Reply.Done.class, script.apply(command));
  }

  @Test
  void clientsAndTheStateMachineAcceptTheSameNames() {
    for (int length = 0; length < 270; length++) {
      requireAgreement("g".repeat(length));
      requireAgreement("%DLQ%" + "g".repeat(length));
      requireAgreement("%RETRY%" + "g".repeat(length));
    }
    for (char c = 0; c < 0x400; c++) {
      requireAgreement(String.valueOf(c));
    }
  }

  private static void requireAgreement(String name) {
    assertEquals(Names.isTopic(name), ResourceNames.isTopic(name), name);
    assertEquals(Names.isConsumerGroup(name), ResourceNames.isConsumerGroup(name), name);
  }
}
