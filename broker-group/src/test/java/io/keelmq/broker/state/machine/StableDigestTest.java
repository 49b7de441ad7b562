package io.keelmq.broker.state.machine;

import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.byId;
import static io.keelmq.broker.state.testing.StateScript.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.SettleLeases;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/**
 * Replicas of two versions compare the digests of their changes. A group that does not use a new
 * feature must therefore write exactly the rows of earlier versions, in the same order. The numbers
 * are digests of the last version before topics could be spread over broker groups.
 */
class StableDigestTest {

  private static final long FIRST = -6029278917865465985L;
  private static final long FOURTH = -7475542192400264068L;

  @Test
  void writesTheRowsOfEarlierVersionsAtTheFirstLevel() {
    assertEquals(FIRST, digest(new StateScript()));
  }

  @Test
  void writesTheRowsOfEarlierVersionsAtLevelFour() {
    assertEquals(FOURTH, digest(new StateScript().raisedTo(4)));
  }

  private static long digest(StateScript script) {
    long sequence = 0;
    for (int round = 0; round < 40; round++) {
      script.at(round * 20_000L);
      String topic = "t" + round % 5;
      String group = "g" + round % 3;
      script.apply(
          new CommandOrigin(1, round),
          TestCommands.createTopic(
              topic, TopicType.ofCode(1 + round % 5), 1 + round % 5, round % 2 * 60_000L));
      script.apply(
          TestCommands.createConsumerGroup(
              group,
              new ConsumerGroupSettings(ConsumptionKind.LEASE, round % 3 == 1, 2, round % 2 == 0)));
      script.apply(TestCommands.subscribeGroup(group, topic));
      for (int i = 0; i < 5; i++) {
        script.apply(batch("p", ++sequence, run(topic, 0, 3), run(topic, i % 2, 2, 500)));
        script.apply(byId("c", topic, 0, "m" + round + "-" + i));
      }
      lease(script, group, topic);
      script.apply(
          TestCommands.commitOffsets("o", topic, 0, List.of(TestCommands.queueOffset(0, 2))));
      script.apply(
          TestCommands.alterTopic(
              topic, OptionalInt.of(5), OptionalLong.of(30_000L * (round % 4))));
      if (round % 7 == 6) {
        script.apply(
            TestCommands.seekOffsets(group, topic, List.of(TestCommands.queueOffset(0, 1))));
        script.apply(TestCommands.deleteTopic(topic));
        script.apply(TestCommands.deleteConsumerGroup(group));
      }
      script.apply(TestCommands.advanceTime());
    }
    return script.view.applied().digest();
  }

  private static void lease(StateScript script, String group, String topic) {
    long topicId = script.view.topic(topic).orElseThrow().id();
    long groupId = script.view.consumerGroup(group).orElseThrow().id();
    var cursor = script.view.cursor(groupId, topicId, 0).orElseThrow();
    long next = cursor.nextOffset();
    var grant =
        TestCommands.fromCursor(
            next, next + 8, List.of(Commands.candidates(0, OffsetSet.range(next, 8))));
    Reply reply =
        script.apply(
            TestCommands.grantLeases(
                group, topic, 0, cursor.generation(), "c", "", 5_000, List.of(grant)));
    if (reply instanceof Reply.Leased leased) {
      for (Reply.Lease lease : leased.leases()) {
        script.apply(
            TestCommands.settleLeases(
                group,
                topic,
                0,
                cursor.generation(),
                List.of(
                    TestCommands.settlement(
                        SettleLeases.Kind.ACK, lease.id(), OffsetSet.of(next), 0),
                    TestCommands.settlement(
                        SettleLeases.Kind.DEAD_LETTER, lease.id(), OffsetSet.of(next + 1), 0))));
      }
    }
  }
}
