package io.keelmq.broker.state.leases;

import static io.keelmq.broker.state.testing.LeaseScript.GROUP;
import static io.keelmq.broker.state.testing.LeaseScript.INVISIBLE_MILLIS;
import static io.keelmq.broker.state.testing.LeaseScript.TOPIC;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.LeaseId;
import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.Batch;
import io.keelmq.broker.state.model.StateRecords.Failure;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.GrantLeases;
import io.keelmq.v1.log.LogCommand;
import io.keelmq.v1.log.SettleLeases;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Deliveries that end without an answer, and the reasons of dead letters. */
class UnansweredTest {
  private LeaseScript story = new LeaseScript(new StateScript().raised(), false, 1);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void neitherAnExpiryNorAGoneConsumerCostsAPrefetchedMessageAnAttempt(boolean fifo) {
    story = new LeaseScript(new StateScript().raised(), fifo, 1);
    story.send(7, 7);

    expire(prefetch());
    story.settle(SettleLeases.Kind.ABANDON, prefetch().id(), 0);

    assertEquals(0, story.deadLetters());
    assertEquals(2, story.ready().get(0).unanswered().times());
    assertEquals(1, prefetch().attempt());
  }

  @Test
  void aRepeatedAbandonCountsOnce() {
    story.sendPlain(1);
    LeaseId lease = prefetch().id();

    story.settle(SettleLeases.Kind.ABANDON, lease, 0);
    story.settle(SettleLeases.Kind.ABANDON, lease, 0);
    story.settle(SettleLeases.Kind.CRASH, lease, 0);

    assertEquals(1, story.ready().get(0).unanswered().times());
  }

  @Test
  void lateAnswersToAnExpiredLeaseCount() {
    story = new LeaseScript(new StateScript().raised(), false, 2);
    story.sendPlain(2);
    Reply.Lease lease = prefetch();
    expire(lease);

    assertEquals(1, story.ack(lease.id(), 0));
    assertEquals(1, story.nack(lease.id(), 0, 1));

    assertEquals(0, story.ready().get(0).unanswered().times());
    assertEquals(2, prefetch().attempt());
  }

  @Test
  void aLeaseThatItsClientMayNotHaveReceivedUsesNoAttempt() {
    story.sendPlain(1);
    expire(prefetch());
    Reply.Lease single = story.grantReady().get(0);

    story.settle(SettleLeases.Kind.DISOWN, single.id(), 15_000);
    expire(single);

    assertEquals(2, story.ready().get(0).unanswered().times());
  }

  @Test
  void eachLetterHasItsReason() {
    story.sendPlain(4);

    story.nack(story.grantTo(1).get(0).id(), 0);
    story.deadLetter(story.grantTo(2).get(0).id());
    expire(story.grantTo(3).get(0));
    story.settle(SettleLeases.Kind.CRASH, prefetch().id(), 0);

    assertEquals(
        List.of(
            DeadLetterReason.FAILED,
            DeadLetterReason.REJECTED,
            DeadLetterReason.NOT_ACKNOWLEDGED,
            DeadLetterReason.CONSUMER_DIED),
        failures().stream().map(Failure::reason).toList());
  }

  @Test
  void lettersThatTakeSeveralCommandsKeepTheirReason() {
    int messages = Limits.DEAD_LETTER_ROWS + 1;
    for (int i = 0; i < messages; i++) {
      story.sendPlain(1);
    }

    story.deadLetter(story.grantTo(messages).get(0).id());
    story.advanceTime();

    assertEquals(new Failure(DeadLetterReason.REJECTED, 1, ""), failures().get(messages - 1));
  }

  @Test
  void theLevelBeforeHasNoneOfThis() {
    story =
        new LeaseScript(new StateScript().raisedTo(Feature.FAILED_ATTEMPTS.level() - 1), false, 1);
    story.sendPlain(2);
    LeaseId lease = story.grantTo(1).get(0).id();
    var abandon = TestCommands.settlement(SettleLeases.Kind.ABANDON, lease, OffsetSet.EMPTY, 0);

    assertInstanceOf(Reply.Rejected.class, story.apply(prefetching()));
    assertInstanceOf(
        Reply.Rejected.class,
        story.apply(TestCommands.settleLeases(GROUP, TOPIC, 0, 0, List.of(abandon))));
    story.nack(lease, 0);

    assertEquals(List.of(new Failure(DeadLetterReason.UNKNOWN, 1, "")), failures());
  }

  private Reply.Lease prefetch() {
    return StateScript.expect(Reply.Leased.class, story.apply(prefetching())).leases().get(0);
  }

  /** Grants the first ready batch, or else all new messages. */
  private LogCommand prefetching() {
    GrantLeases.Grant grant;
    if (story.ready().isEmpty()) {
      long from = story.cursor().nextOffset();
      OffsetSet rest = OffsetSet.range(from, (int) (story.end() - from));
      grant = TestCommands.fromCursor(from, story.end(), story.candidates(rest));
    } else {
      Batch batch = story.ready().get(0);
      grant =
          TestCommands.fromReady(batch.id(), story.candidates(batch.offsets()), OffsetSet.EMPTY);
    }
    return TestCommands.grantLeases(
        GROUP, TOPIC, 0, 0, "client", "", INVISIBLE_MILLIS, List.of(grant), 0, true);
  }

  private void expire(Reply.Lease lease) {
    story.at(lease.deadlineMillis()).advanceTime();
  }

  private List<Failure> failures() {
    long letters = story.script.view.topic("%DLQ%" + GROUP).orElseThrow().id();
    return story.script.view.runs(letters, 0, 0, 1_000).stream()
        .map(run -> run.source().orElseThrow().failure())
        .toList();
  }
}
