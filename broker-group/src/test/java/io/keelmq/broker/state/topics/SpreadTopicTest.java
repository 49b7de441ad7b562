package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.Spreads.GROUPS;
import static io.keelmq.broker.state.testing.Spreads.copy;
import static io.keelmq.broker.state.testing.Spreads.even;
import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.byId;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static io.keelmq.broker.state.testing.StateScript.offsets;
import static io.keelmq.broker.state.testing.StateScript.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Placing;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords.Progress;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.table.Table;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.SettleLeases;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a broker group does with a topic of which it has some queues: here, queues 1 and 4 of 6. */
class SpreadTopicTest {

  private final StateScript script = Spreads.group(1);
  private long topicId;

  @BeforeEach
  void makeTopic() {
    script.apply(copy("orders", even(1, 7, 6)));
    topicId = script.view.topic("orders").orElseThrow().id();
  }

  /** Closes queue 4: its successor, queue 6, is in another group. */
  private void close() {
    var homes = List.of(0, 1, 2, 0, 1, 2, 0);
    var spread = new Spread(8, GROUPS, homes, List.of(0, 1, 2, 3, 6, 5), 1);
    expect(Reply.TopicSettings.class, script.apply(copy("orders", spread)));
  }

  @Test
  void storesNothingOfABatchForAQueueThatHasMoved() {
    assertEquals(List.of(0L), offsets(script.apply(batch("p", 1, run("orders", 4, 2)))));
    close();

    for (int elsewhere : new int[] {0, 4, 6, 99}) {
      expectRejected(
          Rejection.QUEUE_MOVED,
          script.apply(batch("p", 2, run("orders", 1, 1), run("orders", elsewhere, 1))));
    }

    expectRejected(Rejection.QUEUE_NOT_FOUND, script.apply(batch("p", 2, run("orders", -1, 1))));
    assertEquals(0, script.view.bounds(topicId, 1).endOffset());
    // The rejected batch has not used its sequence number.
    assertEquals(List.of(0L), offsets(script.apply(batch("p", 2, run("orders", 1, 1)))));
  }

  @Test
  void recognizesRepeatsAfterTheQueueHasMoved() {
    script.apply(batch("p", 1, run("orders", 4, 2)));
    script.apply(byId("c", "orders", 4, "m"));
    close();

    var batch = expect(Reply.Stored.class, script.apply(batch("p", 1, run("orders", 4, 2))));
    assertEquals(new Reply.Stored(List.of(4), List.of(0L), true), batch);
    var message = expect(Reply.Stored.class, script.apply(byId("c", "orders", 4, "m")));
    assertEquals(new Reply.Stored(List.of(4), List.of(2L), true), message);
    // The routes may already name another queue.
    assertEquals(message, script.apply(byId("c", "orders", 6, "m")));
    expectRejected(Rejection.QUEUE_MOVED, script.apply(byId("c", "orders", 4, "n")));
  }

  @Test
  void deliversWhatWasPendingWhenTheQueueWasClosed() {
    var delayed = even(1, 9, 6);
    script.apply(
        TestCommands.placeTopic("later", TopicType.DELAY, 0, 0, delayed, OptionalLong.empty()));
    var placing = Placing.at(script.nowMillis() + 1_000);
    var run = TestCommands.run("later", 4, 1, 100, 10, List.of(), placing);
    expect(Reply.Stored.class, script.apply(batch("p", 1, run)));
    var closed = new Spread(10, GROUPS, delayed.homes(), List.of(0), 1);
    script.apply(
        TestCommands.placeTopic("later", TopicType.DELAY, 0, 0, closed, OptionalLong.empty()));

    script.at(2_000).apply(TestCommands.advanceTime());

    long id = script.view.topic("later").orElseThrow().id();
    assertEquals(1, script.view.bounds(id, 4).endOffset());
  }

  @Test
  void consumesItsOwnQueuesOnly() {
    script.apply(batch("p", 1, run("orders", 4, 3)));
    script.apply(
        TestCommands.createConsumerGroup(
            "billing", new ConsumerGroupSettings(ConsumptionKind.LEASE, false, 2, true)));
    long groupId = script.view.consumerGroup("billing").orElseThrow().id();
    assertFalse(script.view.isSubscribed(groupId, topicId));

    script.apply(TestCommands.subscribeGroup("billing", "orders"));

    assertTrue(script.view.isSubscribed(groupId, topicId));
    assertEquals(
        List.of(new Progress(topicId, 1, 0, 0), new Progress(topicId, 4, 0, 3)),
        script.view.progress("billing"));
    var filter = new FilterText(FilterText.Kind.TAG, "a");
    expect(
        Reply.Done.class,
        script.apply(
            TestCommands.updateFilters(
                "billing", "orders", List.of(filter), List.of(), List.of())));
    var nothing = TestCommands.fromCursor(0, 0, List.of());
    expectRejected(
        Rejection.QUEUE_NOT_FOUND,
        script.apply(
            TestCommands.grantLeases(
                "billing", "orders", 0, 0, "c", "", 1_000, List.of(nothing), 1)));
    expectRejected(
        Rejection.QUEUE_NOT_FOUND,
        script.apply(TestCommands.settleLeases("billing", "orders", 2, 0, List.of())));
    for (int queue = 0; queue < 6; queue++) {
      Reply seek =
          script.apply(
              TestCommands.seekOffsets(
                  "billing", "orders", List.of(TestCommands.queueOffset(queue, 0))));
      Reply commit =
          script.apply(
              TestCommands.commitOffsets(
                  "audit", "orders", 0, List.of(TestCommands.queueOffset(queue, 0))));
      if (queue % 3 == 1) {
        expect(Reply.Epoch.class, seek);
        expect(Reply.Done.class, commit);
      } else {
        expectRejected(Rejection.QUEUE_NOT_FOUND, seek);
        expectRejected(Rejection.QUEUE_NOT_FOUND, commit);
      }
    }
  }

  @Test
  void aSubscriptionWithoutQueuesBeginsWithTheFirstMessageOfALaterQueue() {
    var none = new Spread(8, GROUPS, List.of(0), List.of(0), 1);
    script.apply(copy("bills", none));
    script.apply(
        TestCommands.createConsumerGroup(
            "billing", new ConsumerGroupSettings(ConsumptionKind.LEASE, false, 2, true)));
    script.apply(TestCommands.subscribeGroup("billing", "bills"));
    assertEquals(List.of(), script.view.progress("billing"));

    script.apply(copy("bills", new Spread(9, GROUPS, List.of(0, 1), List.of(0, 1), 1)));
    script.apply(batch("p", 1, run("bills", 1, 3)));

    long billsId = script.view.topic("bills").orElseThrow().id();
    assertEquals(List.of(new Progress(billsId, 1, 0, 0)), script.view.progress("billing"));
    script.apply(TestCommands.deleteTopic("bills", OptionalLong.of(10)));
    script.apply(TestCommands.advanceTime());
    assertEquals(0, script.tables.rows(Table.LEASES));
    long groupId = script.view.consumerGroup("billing").orElseThrow().id();
    assertFalse(script.view.isSubscribed(groupId, billsId));
  }

  @Test
  void deadLettersGoToTheQueueWithTheNumberOfTheGroup() {
    script.apply(batch("p", 1, run("orders", 4, 3)));
    script.apply(TestCommands.subscribeGroup("billing", "orders"));
    var grant =
        TestCommands.fromCursor(0, 3, List.of(Commands.candidates(0, OffsetSet.range(0, 3))));
    var leased =
        expect(
            Reply.Leased.class,
            script.apply(
                TestCommands.grantLeases(
                    "billing", "orders", 4, 0, "c", "", 1_000, List.of(grant))));
    var settlement =
        TestCommands.settlement(
            SettleLeases.Kind.DEAD_LETTER, leased.leases().get(0).id(), OffsetSet.EMPTY, 0);

    script.apply(TestCommands.settleLeases("billing", "orders", 4, 0, List.of(settlement)));

    Topic topic = script.view.topic("%DLQ%billing").orElseThrow();
    assertEquals(Optional.of(Spread.ofOneQueue("g1", 1)), topic.spread());
    assertEquals(2, topic.queues());
    assertEquals(3, script.view.bounds(topic.id(), 1).endOffset());
    assertEquals(3, script.view.runs(topic.id(), 1, 0, 9).get(0).count());
    // The group changes and deletes its part by itself.
    expectRejected(
        Rejection.INVALID,
        script.apply(
            TestCommands.alterTopic("%DLQ%billing", OptionalInt.of(3), OptionalLong.empty())));
    var altered =
        expect(
            Reply.TopicSettings.class,
            script.apply(
                TestCommands.alterTopic("%DLQ%billing", OptionalInt.empty(), OptionalLong.of(9))));
    assertEquals(topic.spread(), altered.topic().spread());
    expect(Reply.Done.class, script.apply(TestCommands.deleteTopic("%DLQ%billing")));
  }
}
