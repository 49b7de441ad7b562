package io.keelmq.broker.state.leases;

import static io.keelmq.broker.state.testing.LeaseScript.GROUP;
import static io.keelmq.broker.state.testing.LeaseScript.TOPIC;
import static io.keelmq.broker.state.testing.StateScript.expect;
import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.model.Commands;
import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.Cursor;
import io.keelmq.broker.state.model.StateRecords.Failure;
import io.keelmq.broker.state.model.Topic;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.SettleLeases;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Dead letters that an operator discards or delivers again. */
class FinishedLettersTest {
  private LeaseScript story = new LeaseScript(new StateScript().raised(), false, 2);

  @Test
  void aLetterKeepsItsAttemptsAndItsLastError() {
    story.sendPlain(1);
    story.nack(story.grantTo(1).get(0).id(), 0);
    var last =
        TestCommands.settlement(
            SettleLeases.Kind.NACK, story.grantReady().get(0).id(), OffsetSet.EMPTY, 0, "no card");

    story.apply(TestCommands.settleLeases(GROUP, TOPIC, 0, 0, List.of(last)));

    assertEquals(
        new Failure(DeadLetterReason.FAILED, 2, "no card"),
        story.script.view.runs(letters().id(), 0, 0, 1).get(0).source().orElseThrow().failure());
  }

  @Test
  void aDiscardedLetterIsListedUntilTheEarlierOnesAreFinished() {
    fail(0, 0, 0, 0);

    finish(false, 1, 3);
    assertOpen(0, OffsetSet.of(1, 3));
    finish(false, 0);
    assertOpen(2, OffsetSet.of(3));
    finish(false, 2);
    assertOpen(4, OffsetSet.EMPTY);
    assertEquals(List.of(), story.ready());
  }

  @Test
  void aRedeliveredMessageStartsAtItsFirstAttemptAndIsNoCopy() {
    fail(0, 0, 0);

    finish(true, 1);

    Reply.Lease lease = story.grantReady().get(0);
    assertEquals(OffsetSet.of(1), lease.offsets());
    assertEquals(1, lease.attempt());
    assertEquals(3, story.end());
    story.ack(lease.id());
    assertEquals(new Cursor(0, 3, 0, 0, 0, 0), story.cursor());
  }

  @Test
  void aRepeatDeliversNothing() {
    fail(0, 0);
    finish(true, 1);
    story.ack(story.grantReady().get(0).id());

    finish(true, 1);

    assertEquals(List.of(), story.ready());
  }

  @Test
  void aMessageThatAResetRepeatsIsNotDeliveredTwice() {
    fail(0, 0);
    story.seek(1);

    finish(true, 0, 1);

    assertEquals(OffsetSet.of(0), story.grantReady().get(0).offsets());
    assertOpen(2, OffsetSet.EMPTY);
  }

  @Test
  void aLetterWhoseMessageIsGoneStaysOpen() {
    fail(0, 0);
    story.apply(
        TestCommands.trimQueues(
            List.of(TestCommands.trim(story.topicId(), 0, 1, TestCommands.byPurge()))));

    finish(true, 0, 1);

    assertEquals(OffsetSet.of(1), story.grantReady().get(0).offsets());
    assertOpen(0, OffsetSet.of(1));
  }

  @Test
  void aFifoGroupGetsTheLetterAfterTheMessageInFlight() {
    story = new LeaseScript(new StateScript().raised(), true, 2);
    fail(7);
    story.send(7);
    Reply.Lease later = story.grantTo(2).get(0);

    expect(
        Reply.Done.class,
        story.apply(
            TestCommands.finishDeadLetters(
                GROUP, 0, List.of(Commands.candidates(7, OffsetSet.of(0))), true)));
    assertEquals(List.of(), story.ready());
    story.ack(later.id());

    Reply.Lease again = story.grantReady().get(0);
    assertEquals(OffsetSet.of(0), again.offsets());
    story.ack(again.id());
    assertEquals(new Cursor(0, 2, 0, 0, 0, 0), story.cursor());
  }

  @Test
  void refusesMoreLettersThanOneCommandMayFinish() {
    fail(0);
    var many = Commands.candidates(0, OffsetSet.range(0, Limits.MAX_FINISHED_AT_ONCE + 1));

    expectRejected(
        Rejection.INVALID,
        story.apply(TestCommands.finishDeadLetters(GROUP, 0, List.of(many), false)));
    assertOpen(0, OffsetSet.EMPTY);
  }

  private void fail(long... messageGroups) {
    story.send(messageGroups);
    story.deadLetter(story.grantTo(messageGroups.length).get(0).id());
  }

  private void finish(boolean redeliver, long... offsets) {
    expect(
        Reply.Done.class,
        story.apply(
            TestCommands.finishDeadLetters(
                GROUP, 0, List.of(Commands.candidates(0, OffsetSet.of(offsets))), redeliver)));
  }

  private void assertOpen(long firstOffset, OffsetSet except) {
    assertEquals(firstOffset, story.script.view.bounds(letters().id(), 0).firstOffset());
    assertEquals(except, story.script.view.finishedLetters(letters(), 0));
  }

  private Topic letters() {
    return story.script.view.topic("%DLQ%" + GROUP).orElseThrow();
  }
}
