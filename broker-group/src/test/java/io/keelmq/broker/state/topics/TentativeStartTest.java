package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.time;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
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
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * A start at the latest message in the broker group g1, whose queue has a message of each of the
 * log times 1,000, 2,000 and 3,000.
 */
class TentativeStartTest {
  private static final int QUEUE = 1;

  private final StateScript script = Spreads.group(1);
  private long topicId;
  private long groupId;

  @BeforeEach
  void sendThreeMessages() {
    Spreads.placed(script.apply(Spreads.copy("t", Spreads.even(1, 5, 3))));
    done(
        TestCommands.createConsumerGroup(
            "g", new ConsumerGroupSettings(ConsumptionKind.LEASE, false, 3, true)));
    topicId = script.view.topic("t").orElseThrow().id();
    groupId = script.view.consumerGroup("g").orElseThrow().id();
    for (int number = 1; number <= 3; number++) {
      script.at(1_000L * number);
      expect(
          Reply.Stored.class,
          script.apply(StateScript.batch("p", number, StateScript.run("t", QUEUE, 1))));
    }
    script.at(4_000);
  }

  private void done(LogCommand command) {
    expect(Reply.Done.class, script.apply(command));
  }

  private void start(long millis) {
    done(TestCommands.startSubscription("g", "t", millis));
  }

  private boolean isUndecided() {
    return script.view.isStartUndecided(new Subscription(topicId, groupId, QUEUE));
  }

  private long nextOffset() {
    return script.view.cursor(groupId, topicId, QUEUE).orElseThrow().nextOffset();
  }

  @Test
  void movesBackToAnEarlierStart() {
    start(0);
    start(0);
    assertTrue(isUndecided(), "a second poll decides nothing");
    assertEquals(3, nextOffset());

    start(time(1_500));

    assertFalse(isUndecided());
    assertEquals(1, nextOffset());
    assertEquals(time(1_500), script.view.startMillis(groupId, topicId));
    assertTrue(script.view.isUnannounced(new StateRecords.Unannounced(topicId, groupId)));
  }

  @Test
  void keepsItsOwnStartIfThatIsTheEarlierOne() {
    start(0);

    start(time(9_000));

    assertFalse(isUndecided());
    assertEquals(3, nextOffset());
    assertEquals(time(4_000), script.view.startMillis(groupId, topicId));
  }

  @Test
  void takesAnAnnouncedStartAsDecided() {
    start(time(2_500));
    assertFalse(isUndecided());

    start(time(1_500));

    assertEquals(2, nextOffset());
  }

  @Test
  void keepsAReset() {
    start(0);
    var reset = TestCommands.seekOffsets("g", "t", List.of(TestCommands.queueOffset(QUEUE, 3)));
    expect(Reply.Epoch.class, script.apply(reset));
    assertFalse(isUndecided());

    start(time(1_500));

    assertEquals(3, nextOffset());
  }

  @Test
  void skippedMessagesCountAsConsumedOnlyAfterTheDecision() {
    start(0);
    assertFalse(script.view.isConsumed(groupId, topicId, QUEUE));

    start(time(4_000));

    assertTrue(script.view.isConsumed(groupId, topicId, QUEUE));
  }

  @Test
  void outlastsTheAnnouncementOfAnEarlierSubscription() {
    start(0);
    start(time(1_500));
    done(TestCommands.endSubscription("g", "t"));
    start(0);

    done(TestCommands.subscriptionAnnounced(topicId, groupId));

    assertTrue(isUndecided());
  }

  @Test
  void aResetOfAnotherQueueStartsTentatively() {
    growToFiveQueues();
    var reset = TestCommands.seekOffsets("g", "t", List.of(TestCommands.queueOffset(4, 0)));
    expect(Reply.Epoch.class, script.apply(reset));
    assertTrue(isUndecided());

    start(time(1_500));

    assertEquals(1, nextOffset());
  }

  private void growToFiveQueues() {
    Spread grown = Spreads.even(1, 50, 5);
    var moves = new Spread.Moves(Collections.nCopies(5, -1), List.of(), -1, false);
    Spreads.placed(
        script.apply(
            Spreads.copy(
                "t", new Spread(50, grown.groups(), grown.homes(), grown.heads(), 1, moves))));
  }

  @Test
  void anInheritedStartIsTentativeInOlderQueues() {
    growToFiveQueues();
    done(TestCommands.inheritSubscription(topicId, "g", ConsumptionKind.LEASE, 3, time(2_500)));
    assertTrue(isUndecided());

    start(time(1_500));

    assertFalse(isUndecided());
    assertEquals(1, nextOffset());
  }
}
