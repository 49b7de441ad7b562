package io.keelmq.broker.state.topics;

import static io.keelmq.broker.state.testing.Spreads.GROUPS;
import static io.keelmq.broker.state.testing.Spreads.copy;
import static io.keelmq.broker.state.testing.Spreads.even;
import static io.keelmq.broker.state.testing.Spreads.place;
import static io.keelmq.broker.state.testing.Spreads.placed;
import static io.keelmq.broker.state.testing.StateScript.batch;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static io.keelmq.broker.state.testing.StateScript.run;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.StateRecords;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.Spreads;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.StateScript.FedCommand;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.LogCommand;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PlacementsTest {

  private final StateScript first = Spreads.group(0);
  private final StateScript second = Spreads.group(1);

  private static LogCommand with(
      List<String> groups, List<Integer> homes, List<Integer> heads, int self) {
    return place("orders", new Spread(0, groups, homes, heads, self), 0);
  }

  @Test
  void theLogIndexBecomesTheVersion() {
    Topic topic = placed(first.apply(place("orders", even(0, 99, 6), 0)));

    long index = first.view.applied().index();
    assertEquals(Optional.of(even(0, index, 6)), topic.spread());
    assertEquals(6, topic.queues());
    assertEquals(Optional.of(topic), first.view.topic("orders"));
    assertEquals(index, first.view.topicsVersion());
  }

  @Test
  void placingTheSameAgainSucceedsAndChangesNothing() {
    Topic topic = placed(first.apply(place("orders", even(0, 0, 6), 0)));

    assertEquals(topic, placed(first.apply(place("orders", even(0, 0, 6), 0))));
    assertEquals(topic, placed(first.apply(place("orders", even(0, 0, 6), 1))));
    expectRejected(Rejection.TOPIC_EXISTS, first.apply(place("orders", even(0, 0, 7), 0)));
    assertEquals(List.of(topic), first.view.topics());
  }

  @Test
  void replacesOnlyTheVersionThatTheCallerHasRead() {
    Topic one = placed(first.apply(place("orders", even(0, 0, 3), 0)));
    long version = one.spread().orElseThrow().version();

    Topic two = placed(first.apply(place("orders", even(0, 0, 6), version)));

    assertEquals(one.id(), two.id());
    assertEquals(List.of(0, 3), two.ownQueues());
    expectRejected(Rejection.TOPIC_CHANGED, first.apply(place("orders", even(0, 0, 9), version)));
    expectRejected(Rejection.TOPIC_NOT_FOUND, first.apply(place("bills", even(0, 0, 9), version)));
    assertEquals(Optional.of(two), first.view.topic("orders"));
  }

  @Test
  void queuesStayInTheirGroupsAndTheTypeStays() {
    Topic topic = placed(first.apply(place("orders", even(0, 0, 3), 0)));
    long version = topic.spread().orElseThrow().version();

    expectRejected(Rejection.INVALID, first.apply(place("orders", even(0, 0, 2), version)));
    var moved = new Spread(0, GROUPS, List.of(0, 2, 1), List.of(0), 0);
    expectRejected(Rejection.INVALID, first.apply(place("orders", moved, version)));
    expectRejected(
        Rejection.INVALID,
        first.apply(
            TestCommands.placeTopic(
                "orders", TopicType.FIFO, 0, 0, even(0, 0, 3), OptionalLong.of(version))));
    // Positions may change, if each queue keeps the name of its group.
    var turned = new Spread(0, List.of("g2", "g0", "g1"), List.of(1, 2, 0), List.of(2), 1);
    assertEquals(List.of(0), placed(first.apply(place("orders", turned, version))).ownQueues());
  }

  @Test
  void rejectsWhatIsNotASpread() {
    var zero = List.of(0);
    List<Integer> many = Collections.nCopies(Limits.MAX_QUEUES + 1, 0);
    List<String> unknown = IntStream.range(0, 257).mapToObj(i -> "x" + i).toList();
    for (LogCommand wrong :
        List.of(
            with(List.of(), zero, zero, 0),
            with(unknown, zero, zero, 0),
            with(List.of("g0", "g0"), zero, zero, 0),
            with(List.of("g0", "a/b"), zero, zero, 0),
            with(List.of("g0", "g9"), zero, zero, 0),
            with(GROUPS, List.of(), zero, 0),
            with(GROUPS, many, zero, 0),
            with(GROUPS, List.of(3), zero, 0),
            with(GROUPS, List.of(-1), zero, 0),
            with(GROUPS, zero, List.of(), 0),
            with(GROUPS, zero, many, 0),
            with(GROUPS, zero, List.of(1), 0),
            with(GROUPS, zero, List.of(-2), 0),
            with(GROUPS, zero, zero, 3),
            with(GROUPS, zero, zero, -2),
            with(GROUPS, zero, zero, 1),
            with(List.of("g1"), zero, zero, 0),
            with(List.of("g0"), zero, zero, -1),
            place("%DLQ%billing", even(0, 0, 3), 0),
            TestCommands.placeTopic(
                "orders", TopicType.NORMAL, -1, 0, even(0, 0, 3), OptionalLong.of(0)),
            TestCommands.placeTopic(
                "orders", TopicType.NORMAL, 0, -1, even(0, 0, 3), OptionalLong.of(0)))) {
      expectRejected(Rejection.INVALID, first.apply(wrong));
    }
    expectRejected(Rejection.ILLEGAL_TOPIC, first.apply(place("a b", even(0, 0, 3), 0)));
    assertEquals(List.of(), first.view.topics());
    placed(first.apply(with(List.of("g2", "g1"), List.of(0, 1), List.of(-1, 1), -1)));
  }

  @Test
  void aClusterWithoutAListHasOneGroup() {
    var alone = new StateScript().raised();

    expectRejected(Rejection.INVALID, alone.apply(place("orders", even(0, 0, 3), 0)));
    var spread = new Spread(0, List.of("g0"), List.of(0, 0), List.of(0, 1), 0);
    assertEquals(List.of(0, 1), placed(alone.apply(place("orders", spread, 0))).ownQueues());
  }

  @Test
  void needsItsFeatureLevel() {
    var old = new StateScript();
    expectRejected(Rejection.FEATURE_LEVEL, old.apply(place("orders", even(0, 0, 3), 0)));
    expectRejected(Rejection.FEATURE_LEVEL, old.apply(TestCommands.putBrokerGroups(GROUPS, 0)));
    expectRejected(Rejection.FEATURE_LEVEL, old.apply(TestCommands.catalogueFollowed(1)));
    expectRejected(
        Rejection.FEATURE_LEVEL, old.apply(TestCommands.deleteTopic("orders", OptionalLong.of(1))));
  }

  @Test
  void onlyTheFirstGroupDecides() {
    expectRejected(Rejection.INVALID, second.apply(place("orders", even(1, 0, 3), 0)));
    expectRejected(
        Rejection.INVALID, second.apply(TestCommands.createTopic("t", TopicType.NORMAL, 1, 0)));
    expectRejected(Rejection.INVALID, first.apply(copy("orders", even(0, 7, 3))));
    expectRejected(
        Rejection.INVALID, new StateScript().raised().apply(copy("orders", even(0, 7, 3))));
    assertEquals(List.of(), first.view.topics());
    assertEquals(List.of(), second.view.topics());
  }

  @Test
  void copiesTakeTheNewestVersion() {
    Topic seven = placed(second.apply(copy("orders", even(1, 7, 3))));
    assertEquals(List.of(1), seven.ownQueues());

    assertEquals(seven, placed(second.apply(copy("orders", even(1, 7, 6)))));
    assertEquals(seven, placed(second.apply(copy("orders", even(1, 6, 6)))));
    Topic nine = placed(second.apply(copy("orders", even(1, 9, 6))));
    assertEquals(seven.id(), nine.id());
    assertEquals(List.of(1, 4), nine.ownQueues());
    expectRejected(Rejection.INVALID, second.apply(copy("orders", even(1, 0, 6))));
    expectRejected(Rejection.INVALID, second.apply(copy("bills", even(0, 9, 6))));
  }

  @Test
  void aLateCopyDoesNotBringADeletedTopicBack() {
    second.apply(copy("orders", even(1, 7, 3)));
    expect(Reply.Done.class, second.apply(TestCommands.deleteTopic("orders", OptionalLong.of(9))));
    expect(Reply.Done.class, second.apply(TestCommands.catalogueFollowed(9)));

    expect(Reply.Done.class, second.apply(copy("orders", even(1, 8, 3))));

    assertEquals(Optional.empty(), second.view.topic("orders"));
  }

  @Test
  void aCopiedDeletionDoesNotReachANewerTopic() {
    second.apply(copy("orders", even(1, 7, 3)));

    expect(Reply.Done.class, second.apply(TestCommands.deleteTopic("orders", OptionalLong.of(6))));
    assertTrue(second.view.topic("orders").isPresent());
    second.apply(TestCommands.catalogueFollowed(8));
    expect(Reply.Done.class, second.apply(TestCommands.deleteTopic("orders", OptionalLong.of(8))));
    assertTrue(second.view.topic("orders").isPresent());
    // Only the catalogue deletes its topics.
    expectRejected(Rejection.INVALID, second.apply(TestCommands.deleteTopic("orders")));
    expectRejected(
        Rejection.INVALID, first.apply(TestCommands.deleteTopic("orders", OptionalLong.of(8))));
    second.apply(TestCommands.deleteTopic("orders", OptionalLong.of(9)));
    assertEquals(Optional.empty(), second.view.topic("orders"));
    expect(Reply.Done.class, second.apply(TestCommands.deleteTopic("orders", OptionalLong.of(9))));
  }

  @Test
  void aTopicOfTheGroupItselfIsNotReplacedByACopy() {
    var late = new StateScript().raised();
    late.topic("orders", 1);
    late.apply(TestCommands.putBrokerGroups(GROUPS, 1));

    expectRejected(Rejection.TOPIC_EXISTS, late.apply(copy("orders", even(1, 7, 3))));
    expect(Reply.Done.class, late.apply(TestCommands.deleteTopic("orders")));
    placed(late.apply(copy("orders", even(1, 7, 3))));
  }

  @Test
  void aSpreadTopicIsDeletedByNameButNotAltered() {
    Topic topic = placed(first.apply(place("orders", even(0, 0, 3), 0)));

    expectRejected(
        Rejection.INVALID,
        first.apply(TestCommands.alterTopic("orders", OptionalInt.of(9), OptionalLong.empty())));
    expect(Reply.Done.class, first.apply(TestCommands.deleteTopic("orders")));

    assertEquals(List.of(), first.view.topics());
    assertNotEquals(topic.id(), placed(first.apply(place("orders", even(0, 0, 2), 0))).id());
  }

  @Test
  void aDeletionAndASuccessorInOneEntryCanBeCopiedTwice() {
    placed(first.apply(place("orders", even(0, 0, 3), 0)));
    second.apply(copy("orders", even(1, first.view.catalogueVersion(), 3)));
    first.entry(
        List.of(
            new FedCommand(Optional.empty(), TestCommands.deleteTopic("orders")),
            new FedCommand(Optional.empty(), place("orders", even(0, 0, 3), 0))));
    long version = first.view.catalogueVersion();

    second.apply(TestCommands.deleteTopic("orders", OptionalLong.of(version)));
    Topic successor = placed(second.apply(copy("orders", even(1, version, 3))));
    second.apply(TestCommands.deleteTopic("orders", OptionalLong.of(version)));

    assertEquals(Optional.of(successor), second.view.topic("orders"));
  }

  @Test
  void aNewRetentionIsAppliedToTheOwnQueues() {
    var seven = even(1, 7, 3);
    second.apply(copy("orders", seven));
    second.at(0).apply(batch("p", 1, run("orders", 1, 5)));

    var outcome =
        second
            .at(20_000)
            .outcome(
                Optional.empty(),
                TestCommands.placeTopic(
                    "orders",
                    TopicType.NORMAL,
                    10_000,
                    0,
                    seven.withVersion(8),
                    OptionalLong.empty()));

    assertTrue(outcome.effects().contains(new Effect.DueAt(second.nowMillis())));
    second.apply(TestCommands.advanceTime());
    long id = second.view.topic("orders").orElseThrow().id();
    assertEquals(new StateRecords.QueueBounds(5, 5), second.view.bounds(id, 1));
  }
}
