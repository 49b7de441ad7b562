package io.keelmq.broker.state.leases;

import static io.keelmq.broker.state.testing.LiteScript.TOPIC;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.machine.LiteView;
import io.keelmq.broker.state.model.Capacity;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.ConsumptionKind;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.LiteBinding;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Spread;
import io.keelmq.broker.state.model.TopicType;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.LiteScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.LiteStart;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.SettleLeases;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The rules of lite topics that {@link LiteModelTest} does not play. */
class LiteTest {

  private static final long EXPIRY_MILLIS = 100_000;

  private final StateScript script = LiteScript.withTopic(0, EXPIRY_MILLIS);
  private final LiteScript lite = LiteScript.bound(script, "g", LiteBinding.to(TOPIC), 2);

  @Test
  void suspendsInAnyOrderWithoutCountingAnAttempt() {
    lite.add("c", "a", "b");
    lite.send("a", "a", "a", "b");

    for (int round = 0; round < 20; round++) {
      Reply.Lease lease = grant("a");
      assertEquals(round == 0 ? OffsetSet.of(0, 1, 2) : OffsetSet.of(1, 2), lease.offsets());
      assertEquals(1, lease.attempt());
      assertEquals(1, lite.settle(SettleLeases.Kind.SUSPEND, lease, 50, 2));
      assertEquals(1, lite.settle(SettleLeases.Kind.SUSPEND, lease, 50, 1));
      lite.settle(SettleLeases.Kind.ACK, lease, 0, 0);
      assertEquals(0, lite.settle(SettleLeases.Kind.EXTEND, lease, 40_000), "a late renewal");
      lite.pass(49);
      assertEquals(Optional.empty(), lite.grant("c", "a", 9));
      assertEquals(round == 0, lite.grant("c", "b", 9).isPresent());
      lite.pass(1);
    }
  }

  @Test
  void aDeadLetterFreesItsNameAndCanBeDeliveredAgain() {
    lite.add("c", "a");
    lite.send("a", "a");
    lite.settle(SettleLeases.Kind.NACK, grant("a"), 0);
    lite.settle(SettleLeases.Kind.NACK, grant("a"), 0);
    Reply.Lease second = grant("a");
    assertEquals(OffsetSet.of(1), second.offsets());
    assertEquals(1, lite.lag().lag());

    script.apply(
        TestCommands.finishDeadLetters(
            "g", 0, List.of(Commands.candidates(4711, OffsetSet.of(0))), true));

    assertEquals(0, lite.lag().progress().committedOffset());
    assertEquals(Optional.empty(), lite.grant("c", "a", 9));
    lite.settle(SettleLeases.Kind.ACK, second, 0);
    assertEquals(OffsetSet.of(0), grant("a").offsets());
  }

  @Test
  void grantsOnlyTheNextMessagesOfAName() {
    lite.add("c", "a");
    lite.send("a", "b", "a");
    long id = lite.view().nameId(0).orElseThrow();

    for (OffsetSet wrong : List.of(OffsetSet.of(2), OffsetSet.of(0, 1), OffsetSet.EMPTY)) {
      assertEquals(
          Optional.empty(),
          lite.grant("c", TestCommands.fromNames(List.of(Commands.candidates(id, wrong)))));
    }
    var right = List.of(Commands.candidates(id, OffsetSet.of(0)));
    assertEquals(Optional.empty(), lite.grant("c", TestCommands.fromCursor(0, 3, right)));
    Reply.Lease lease = lite.grant("c", TestCommands.fromNames(right)).orElseThrow();
    assertEquals(
        Optional.empty(),
        lite.grant("c", TestCommands.fromNames(List.of(Commands.candidates(id, OffsetSet.of(2))))));
    lite.settle(SettleLeases.Kind.ACK, lease, 0);
    assertEquals(Optional.empty(), lite.grant("c", TestCommands.fromNames(right)));
  }

  @Test
  void reportsATakeoverOnce() {
    script.apply(LiteScript.rebind("g", new LiteBinding(TOPIC, true, false, 9, false, false)));
    lite.add("old", "a");

    assertTrue(
        lite.add("new", "a").effects().contains(new Effect.LiteNameTaken("g", TOPIC, "a", "old")));
    assertFalse(
        lite.add("new", "a").effects().stream().anyMatch(Effect.LiteNameTaken.class::isInstance));
  }

  @Test
  void refusesWhatExceedsALimit() {
    script.apply(TestCommands.setLimits("lite-names", 2));
    script.apply(TestCommands.setLimits("lite-subscriptions", 3));
    script.apply(LiteScript.rebind("g", new LiteBinding(TOPIC, false, false, 2, false, false)));
    lite.send("a");
    lite.add("c", "a", "b");

    expectRejected(Rejection.TOO_MANY_LITE_NAMES, lite.send("b", "c"));
    expect(Reply.Stored.class, lite.send("b", "a", "b"));
    expectRejected(Rejection.TOO_MANY_LITE_SUBSCRIPTIONS, lite.add("c", "x").reply());
    expectRejected(Rejection.TOO_MANY_LITE_SUBSCRIPTIONS, lite.add("d", "a", "b").reply());
    expect(Reply.Done.class, lite.add("c", "a").reply());
    lite.pass(Limits.LITE_CLIENT_MILLIS);
    expect(Reply.Stored.class, lite.send("x", "y"));
    expect(Reply.Done.class, lite.add("d", "a", "b").reply());
  }

  @Test
  void limitsTheSubscribersOfANameAndTheGroupsOfATopic() {
    for (int i = 0; i < Limits.MAX_LITE_SUBSCRIBERS; i++) {
      expect(Reply.Done.class, lite.add("c" + i, "a").reply());
    }
    for (int i = 1; i < Limits.MAX_LITE_GROUPS; i++) {
      expect(
          Reply.Done.class,
          LiteScript.bound(script, "g" + i, LiteBinding.to(TOPIC), 2).add("c", "a").reply());
    }
    LiteScript last = LiteScript.bound(script, "last", LiteBinding.to(TOPIC), 2);

    expectRejected(Rejection.TOO_MANY_LITE_SUBSCRIPTIONS, lite.add("c", "a").reply());
    expectRejected(Rejection.TOO_MANY_LITE_SUBSCRIPTIONS, last.add("c", "a").reply());
    script.apply(TestCommands.deleteConsumerGroup("g1"));
    expect(Reply.Done.class, last.add("c", "a").reply());
    lite.pass(Limits.LITE_CLIENT_MILLIS);
    assertEquals(0, script.view.use(Capacity.LITE_SUBSCRIPTIONS, 0).used());
  }

  @Test
  void expiredNamesLeaveTheLagOfAResetGroupWithoutClients() {
    lite.send("a");
    lite.reset(1);

    assertLagFollowsExpiry();
  }

  @Test
  void expiredNamesLeaveTheLagOfAConvertedGroupWithoutClients() {
    lite.send("a");
    convert(ConsumerGroupSettings.of(ConsumptionKind.OFFSET));
    lite.reset(1);
    convert(
        new ConsumerGroupSettings(ConsumptionKind.LEASE, true, 2, false)
            .boundTo(LiteBinding.to(TOPIC)));

    assertLagFollowsExpiry();
  }

  private void convert(ConsumerGroupSettings settings) {
    expect(
        Reply.Done.class,
        script.apply(TestCommands.convertConsumerGroup("g", settings, List.of())));
  }

  private void assertLagFollowsExpiry() {
    lite.send("b", "c");
    assertEquals(2, lite.lag().lag());
    lite.pass(2 * EXPIRY_MILLIS);
    assertEquals(0, lite.lag().lag());
    lite.send("b");
    assertEquals(1, lite.lag().lag());
  }

  @Test
  void aConversionDoesNotGiveAllNamesToTheClientsOfAGroup() {
    lite.add("c", "a");
    lite.send("b");
    for (ConsumptionKind kind : List.of(ConsumptionKind.OFFSET, ConsumptionKind.LEASE)) {
      convert(ConsumerGroupSettings.of(kind));
    }

    expectRejected(
        Rejection.CONSUMER_GROUP_KIND_CONFLICT,
        script.apply(
            TestCommands.grantLeases(
                "g",
                TOPIC,
                0,
                lite.generation(),
                "c",
                "",
                LiteScript.INVISIBLE_MILLIS,
                List.of())));
  }

  @Test
  void refusesWrongMessagesAndSettings() {
    expectRejected(Rejection.MESSAGE_TYPE_CONFLICT, lite.send("a", ""));
    expectRejected(Rejection.ILLEGAL_LITE_NAME, lite.send("a%b"));
    expectRejected(Rejection.ILLEGAL_LITE_NAME, lite.add("c", "x".repeat(65)).reply());
    expectRejected(Rejection.TOPIC_CHANGED, script.apply(StateScript.byId("c", TOPIC, 0, "m")));
    expectRejected(
        Rejection.INVALID,
        script.apply(TestCommands.alterTopic(TOPIC, OptionalInt.of(2), OptionalLong.empty())));
    expectRejected(Rejection.INVALID, script.apply(LiteScript.alterExpiry(-1)));
    expectRejected(
        Rejection.INVALID, script.apply(TestCommands.createTopic("%DLQ%g", TopicType.LITE, 1, 0)));
    expectRejected(
        Rejection.NOT_CONVERTIBLE,
        script.apply(LiteScript.rebind("g", new LiteBinding(TOPIC, false, true, 9, false, false))));
    expectRejected(
        Rejection.INVALID,
        script.apply(
            TestCommands.placeTopic(
                TOPIC,
                TopicType.LITE,
                0,
                0,
                Spread.ofWhole("g0", 1),
                OptionalLong.of(Commands.WHOLE))));
    expectRejected(
        Rejection.INVALID, script.apply(TestCommands.importRetries("g", TOPIC, 0, List.of())));
    expectRejected(
        Rejection.INVALID, script.apply(TestCommands.importOffsets("g", TOPIC, List.of())));
    assertEquals(0, lite.view().nameCount());
  }

  @Test
  void needsItsFeatureLevel() {
    StateScript older = new StateScript().raisedTo(5);
    var suspend =
        TestCommands.settlement(SettleLeases.Kind.SUSPEND, new LeaseId(1, 0), OffsetSet.EMPTY, 50);

    for (LogCommand command :
        List.of(
            LiteScript.createTopic(0, 0),
            LiteScript.alterExpiry(0),
            LiteScript.createGroup("g", LiteBinding.to(TOPIC), 2),
            LiteScript.rebind("g", LiteBinding.to(TOPIC)),
            TestCommands.settleLeases("g", TOPIC, 0, 0, List.of(suspend)))) {
      expectRejected(Rejection.FEATURE_LEVEL, older.apply(command));
    }
  }

  @Test
  void retentionReportsWhatWasNotConsumed() {
    script.apply(TestCommands.alterTopic(TOPIC, OptionalInt.empty(), OptionalLong.of(10_000)));
    lite.add("c", "a");
    lite.send("a", "b");
    lite.pass(8_000);
    lite.send("a");

    lite.pass(4_000);

    assertEquals(List.of("a", "b"), lite.view().names("", "", 9));
    assertEquals(1, lite.lag().lag());
    assertEquals(2, lite.lag().expired());
    assertEquals(OffsetSet.of(2), grant("a").offsets());
    assertEquals(0, lite.lag().expired());
  }

  @Test
  void aNameKeepsCountingWithoutMessagesUntilItExpires() {
    script.apply(TestCommands.alterTopic(TOPIC, OptionalInt.empty(), OptionalLong.of(10_000)));
    lite.send("a", "idle", "a");
    lite.pass(EXPIRY_MILLIS - 1);
    assertEquals(Optional.of(new LiteView.Name(2, 2, StateScript.time(0))), lite.view().name("a"));

    lite.send("a", "a", "a");
    lite.change(
        "c", List.of("a"), List.of(), false, TestCommands.liteStart(LiteStart.Kind.OFFSET, 2));

    assertEquals(OffsetSet.of(3, 4, 5), grant("a").offsets());
    lite.pass(1);
    assertEquals(List.of("a"), lite.view().names("", "", 9));
  }

  @Test
  void aBoundGroupKeepsToItsNames() {
    script.topic("other", 1, TopicType.LITE);
    script.apply(LiteScript.createGroup("unused", LiteBinding.to(TOPIC), 2));
    var latest = new ConsumerGroupSettings(ConsumptionKind.LEASE, true, 2, true);

    expectRejected(
        Rejection.CONSUMER_GROUP_KIND_CONFLICT,
        script.apply(TestCommands.subscribeGroup("g", "other")));
    expectRejected(
        Rejection.CONSUMER_GROUP_KIND_CONFLICT,
        script.apply(TestCommands.startOffsets("unused", TOPIC, 0)));
    expectRejected(
        Rejection.INVALID,
        script.apply(
            TestCommands.createConsumerGroup("latest", latest.boundTo(LiteBinding.to(TOPIC)))));
  }

  @Test
  void aConvertedGroupContinuesAtTheOldestOpenMessageOfAllNames() {
    lite.add("c", "a");
    lite.send("a", "b", "a");
    lite.settle(SettleLeases.Kind.ACK, grant("a"), 0);
    var offsets = ConsumerGroupSettings.of(ConsumptionKind.OFFSET);

    for (var settings : List.of(offsets, offsets.boundTo(LiteBinding.to(TOPIC)))) {
      expect(
          Reply.Done.class,
          script.apply(TestCommands.convertConsumerGroup("g", settings, List.of())));
      lite.pass(0);
      assertEquals(2, lite.lag().lag());
    }

    assertEquals(OffsetSet.of(2), grant("a").offsets());
  }

  @Test
  void countsTheLagInStepsAfterAResetAmongExpiredNames() {
    lite.add("c", "kept");
    lite.send(
        IntStream.range(0, 2_000)
            .mapToObj(i -> i % 2 == 0 ? "kept" : "n" + i)
            .toArray(String[]::new));
    lite.pass(EXPIRY_MILLIS / 2);
    lite.send("kept");
    lite.pass(EXPIRY_MILLIS / 2);
    assertEquals(1_001, lite.lag().lag());

    lite.reset(500);
    lite.purge(600);
    lite.pass(0);

    assertEquals(701, lite.lag().lag());
  }

  @Test
  void theCommittedOffsetFollowsTheOldestOpenMessage() {
    lite.add("c", "a", "b");
    lite.send("a", "b", "a", "other", "a");

    lite.settle(SettleLeases.Kind.ACK, grant("a"), 0);
    assertEquals(1, lite.lag().progress().committedOffset());
    lite.settle(SettleLeases.Kind.ACK, grant("b"), 0);
    assertEquals(3, lite.lag().progress().committedOffset());
  }

  @Test
  void returnedMessagesWithoutASubscriberHoldUpNoOtherName() {
    script.apply(LiteScript.rebind("g", new LiteBinding(TOPIC, false, false, 200, false, false)));
    for (int first = 0; first < Limits.MAX_BATCHES_PER_QUEUE; first += 200) {
      String[] names =
          IntStream.range(first, first + 200).mapToObj(i -> "n" + i).toArray(String[]::new);
      lite.send(names);
      lite.add("gone", names);
      lite.grant(
          "gone",
          TestCommands.fromNames(
              Stream.of(names)
                  .map(name -> lite.view().next(lite.groupId(), name, 1).orElseThrow())
                  .toList()));
      lite.change("gone", List.of(), List.of(names), false, LiteStart.getDefaultInstance());
    }
    lite.pass(LiteScript.INVISIBLE_MILLIS);
    assertEquals(Limits.MAX_BATCHES_PER_QUEUE, lite.lag().counts().ready());

    lite.add("c", "a");
    lite.send("a");

    assertEquals(1, grant("a").offsets().size());
  }

  @Test
  void aMessageWithoutAMessageGroupIsSuspendedAlone() {
    var plain = new LeaseScript(script, false, 1);
    plain.sendPlain(2);

    plain.settle(SettleLeases.Kind.SUSPEND, plain.grantTo(2).get(0).id(), 50, 1);
    plain.at(50).advanceTime();

    Reply.Lease again = plain.grantReady().get(0);
    assertEquals(OffsetSet.of(1), again.offsets());
    assertEquals(1, again.attempt());
  }

  private Reply.Lease grant(String name) {
    return lite.grant("c", name, 9).orElseThrow();
  }
}
