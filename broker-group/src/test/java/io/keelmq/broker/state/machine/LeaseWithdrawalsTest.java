package io.keelmq.broker.state.machine;

import static io.keelmq.broker.state.testing.LeaseScript.GROUP;
import static io.keelmq.broker.state.testing.LeaseScript.TOPIC;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.leases.LeaseRowChecks;
import io.keelmq.broker.state.model.CommandOrigin;
import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Effect;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.Missed;
import io.keelmq.broker.state.model.Names;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.Failure;
import io.keelmq.broker.state.model.StateRecords.Source;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.testing.Seeds;
import io.keelmq.v1.log.WithdrawMessage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An operator parks or skips a message of a lease group. */
class LeaseWithdrawalsTest {
  private static final long ANNA = 7;
  private static final long BOB = 8;

  private LeaseScript story = new LeaseScript(new StateScript().raised(), true, 5);

  @Test
  void aParkedMessageFreesItsMessageGroupAndRevokesItsLease() {
    story.send(ANNA, ANNA);
    Reply.Lease stuck = story.grantTo(2).get(0);
    story.send(ANNA);
    story.grantTo(3);

    done(located(0));

    assertTrue(story.outcome().effects().contains(new Effect.LeaseRevoked(at(), 0, stuck.id())));
    assertEquals(new Failure(DeadLetterReason.PARKED, 1, "bad address"), letter().failure());
    assertEquals(0, story.ack(stuck.id()));
    Reply.Lease next = story.grantReady().get(0);
    assertEquals(List.of(1L, 1), List.of(next.offsets().first(), next.attempt()));
    story.ack(next.id());
    assertEquals(List.of(2L), consumeAll());
  }

  @Test
  void aSkippedMessageCountsAsMissedAndLeavesTheRestOfItsLease() {
    story = new LeaseScript(new StateScript().raised(), false, 5);
    story.sendPlain(3);
    Reply.Lease lease = story.grantTo(3).get(0);

    done(located(1).setPark(false));

    assertEquals(2, story.ack(lease.id()));
    assertEquals(0, story.deadLetters());
    assertEquals(new Missed(Map.of(Missed.Cause.SKIP, 1L), 0, 0), missed());
  }

  @Test
  void aMessageAfterTheCursorIsNoLagAndIsNeverGranted() {
    story.send(ANNA, ANNA, BOB);

    done(located(1));

    assertEquals(2, lag());
    expectRejected(Rejection.NOT_WITHDRAWABLE, apply(located(1)));
    assertEquals(List.of(0L, 2L), consumeAll());
    assertEquals(OffsetSet.EMPTY, story.script.view.withdrawn(at()));
  }

  @Test
  void theGapOfALostGrantLeavesItOut() {
    story = new LeaseScript(new StateScript().raised(), false, 5);
    story.sendPlain(3);
    done(located(1));

    story.ack(story.grantFrom(2, 3).get(0).id());

    assertEquals(List.of(0L), consumeAll());
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRedeliveredMessageComesOnce(boolean isPassed) {
    story.send(ANNA, BOB);
    done(located(0));
    var got = new ArrayList<>(isPassed ? consumeAll() : List.<Long>of());

    var letter = List.of(Commands.candidates(ANNA, OffsetSet.of(0)));
    story.apply(TestCommands.finishDeadLetters(GROUP, 0, letter, true));

    got.addAll(consumeAll());
    assertEquals(isPassed ? List.of(1L, 0L) : List.of(0L, 1L), got);
  }

  @Test
  void aResetCountsItOnceAndBringsItBack() {
    story.send(ANNA, ANNA, ANNA);
    done(located(1).setPark(false));

    story.seek(3);
    story.seek(0);

    assertEquals(Map.of(Missed.Cause.SKIP, 1L, Missed.Cause.RESET, 2L), missed().counts());
    assertEquals(List.of(0L, 1L, 2L), consumeAll());
  }

  @Test
  void aMessageThatHasChangedItsBatchIsLookedUpAgainUnderTheSameOrigin() {
    story.send(ANNA);
    WithdrawMessage.Builder outdated = located(0);
    story.grantTo(1);
    var origin = new CommandOrigin(1, 1);

    expectRejected(Rejection.BATCH_CHANGED, story.script.apply(origin, Commands.of(outdated)));
    expect(Reply.Done.class, story.script.apply(origin, Commands.of(located(0))));
    expect(Reply.Done.class, story.script.apply(origin, Commands.of(located(0))));

    assertEquals(1, story.deadLetters());
  }

  @Test
  void refusesWhatItCannotWithdrawAndChangesNothing() {
    story.send(ANNA);
    consumeAll();
    story.sendPlain(Limits.MAX_WITHDRAWN + 1);
    LongStream.rangeClosed(1, Limits.MAX_WITHDRAWN).forEach(offset -> done(located(offset)));
    long last = story.end() - 1;
    story.apply(TestCommands.createConsumerGroup("new", ConsumerGroupSettings.ofFifo()));

    expectRejected(Rejection.NOT_WITHDRAWABLE, apply(located(0)));
    expectRejected(Rejection.NOT_WITHDRAWABLE, apply(located(last)));
    expectRejected(Rejection.NOT_WITHDRAWABLE, apply(located(last).setConsumerGroup("new")));
    expectRejected(Rejection.OFFSET_OUT_OF_RANGE, apply(located(last).setOffset(last + 1)));
    expectRejected(Rejection.OFFSET_OUT_OF_RANGE, apply(located(last).setOffset(-1)));
    expectRejected(Rejection.QUEUE_NOT_FOUND, apply(located(last).setQueue(1)));
    expectRejected(Rejection.TOPIC_NOT_FOUND, apply(located(last).setTopic("none")));
    expectRejected(Rejection.CONSUMER_GROUP_NOT_FOUND, apply(located(0).setConsumerGroup("none")));
    expectRejected(Rejection.INVALID, apply(located(last).setReason("x".repeat(201))));

    assertEquals(Limits.MAX_WITHDRAWN, story.deadLetters());
    assertEquals(1, lag());
  }

  @Test
  void needsItsFeatureLevel() {
    int below = Feature.WITHDRAWN_MESSAGES.level() - 1;
    story = new LeaseScript(new StateScript().raisedTo(below), true, 5);
    story.send(ANNA);

    expectRejected(Rejection.FEATURE_LEVEL, apply(located(0)));
  }

  /**
   * Goal: wherever a message is, only that message leaves. Method: messages are withdrawn at random
   * from leases, from several rows of blocked messages and from after the cursor.
   */
  @Test
  void theOtherMessagesComeOnceAndInOrder() {
    var random = new Random(Seeds.one(1));
    int count = 3 * Limits.BLOCKED_PER_ROW;
    story.send(LongStream.range(0, count).map(offset -> ANNA).toArray());
    LongStream.of(5, 300, 600).forEach(story::grantTo);
    var left = new ArrayList<>(LongStream.range(0, count).boxed().toList());

    while (left.size() > 20) {
      done(located(left.remove(random.nextInt(left.size()))));
      LeaseRowChecks.check(story.script.tables);
      assertEquals(left.size(), lag());
    }

    story.leased().forEach(batch -> story.release(batch.id()));
    assertEquals(left, consumeAll());
  }

  /** With what the leader adds. All blocked messages are those of {@link #ANNA}. */
  private WithdrawMessage.Builder located(long offset) {
    StateView view = story.script.view;
    int generation = story.cursor().generation();
    OffsetSet open =
        view.outstanding(story.groupId(), story.topicId(), 0, generation, OffsetSet.of(offset));
    WithdrawMessage.Builder command =
        TestCommands.park(GROUP, TOPIC, offset)
            .setMessageGroupHash(ANNA)
            .setOutstanding(!open.isEmpty());
    view.findBatch(at(), generation, batch -> batch.offsets().contains(offset))
        .ifPresent(found -> command.setBatch(found.batch().id().toProto()));
    return command;
  }

  private Reply apply(WithdrawMessage.Builder command) {
    return story.apply(Commands.of(command));
  }

  private void done(WithdrawMessage.Builder command) {
    expect(Reply.Done.class, apply(command));
  }

  private List<Long> consumeAll() {
    var got = new ArrayList<Long>();
    List<Reply.Lease> leases = story.grantTo(story.end());
    do {
      for (Reply.Lease lease : leases) {
        lease.offsets().forEach(got::add);
        story.ack(lease.id());
      }
      leases = story.ready().isEmpty() ? List.of() : story.grantReady();
    } while (!leases.isEmpty());
    return got;
  }

  private Subscription at() {
    return new Subscription(story.topicId(), story.groupId(), 0);
  }

  private long lag() {
    StateView view = story.script.view;
    return QueueLag.of(view, view.consumerGroup(GROUP).orElseThrow()).get(0).lag();
  }

  private Missed missed() {
    return story.script.view.missed(story.groupId(), story.topicId());
  }

  private Source letter() {
    StateView view = story.script.view;
    long letters = view.topic(Names.DEAD_LETTERS + GROUP).orElseThrow().id();
    return view.runs(letters, 0, 0, 1).get(0).source().orElseThrow();
  }
}
