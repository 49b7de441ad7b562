package io.keelmq.client.publish;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.OutcomeUnknown;
import io.keelmq.client.Unavailable;
import io.keelmq.client.publish.Batch.TopicQueue;
import io.keelmq.client.publish.BufferedMessage.Placing;
import io.keelmq.v1.BatchReceipt;
import io.keelmq.v1.Code;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class SequenceLineTest {

  private static final TopicQueue CLOSED = new TopicQueue("orders", 1);

  private int ids;
  private final ProducerCounters counters = new ProducerCounters(new BufferBudget(1 << 20));
  private final Set<TopicQueue> closed = new HashSet<>();
  private final SequenceLine line = new SequenceLine(counters, () -> "p" + ids++, closed::contains);

  @Test
  void assignsTheNumberOfARejectedBatchToNoOther() {
    Batch first = written(message("a", 1_000));
    BufferedMessage behind = message("b", 1_000);
    Batch second = written(behind);

    line.onReceipt(first, receipt(first, Code.ILLEGAL_MESSAGE_TAG));
    assertTrue(line.isClosing());
    assertFalse(line.renew(), "the second has no answer yet");
    line.onReceipt(second, receipt(second, Code.SEQUENCE_GAP));

    assertTrue(line.renew());
    assertEquals("p0", line.producerId());
    assertEquals(1, line.epoch());
    Batch again = line.pollWaiting();
    assertSame(behind, again.messages().get(0));
    line.number(again);
    assertEquals(1, again.sequence);
    assertFalse(behind.settled);
  }

  @ParameterizedTest
  @EnumSource(names = {"FORBIDDEN", "PRECONDITION_FAILED"})
  void sendsNothingAgainThatMayBeStoredDespiteARightOrLimit(Code refusal) {
    BufferedMessage forbidden = message("a", 1, 1_000);
    BufferedMessage beside = message("b", 2, 1_000);
    BufferedMessage repeated = message("c", 2, 1_000);
    BufferedMessage fresh = message("d", 2, 1_000);
    Batch first = written(forbidden, beside);
    Batch second = written(repeated);
    Batch third = written(fresh);
    first.copies = 2;
    second.copies = 2;

    line.onReceipt(first, receipt(first, refusal));
    line.onReceipt(second, receipt(second, Code.SEQUENCE_GAP));
    line.onReceipt(third, receipt(third, Code.SEQUENCE_GAP));

    for (BufferedMessage message : List.of(forbidden, beside, repeated)) {
      assertInstanceOf(OutcomeUnknown.class, message.result.handle((ok, no) -> no).getNow(null));
    }
    assertTrue(line.renew());
    assertEquals(List.of(fresh), line.pollWaiting().messages());
    assertNull(line.pollWaiting());
  }

  @Test
  void republishesAfterAGapWhileNoNumberWasRejected() {
    written(message("a", 1_000));
    Batch second = written(message("b", 1_000));

    assertEquals(
        SequenceLine.Next.REOPEN, line.onReceipt(second, receipt(second, Code.SEQUENCE_GAP)));
    assertEquals(2, line.numbered().size());
  }

  @Test
  void keepsATimedOutBatchWhileALaterOneNeedsIt() {
    BufferedMessage early = message("a", 10);
    Batch first = written(early);
    BufferedMessage late = message("b", 1_000);
    Batch second = written(late);

    line.expire(500, () -> "");
    assertInstanceOf(OutcomeUnknown.class, early.result.handle((ok, no) -> no).join());
    assertFalse(line.renew());
    assertEquals(List.of(first, second), List.copyOf(line.numbered()));

    line.expire(2_000, () -> "");
    assertTrue(line.renew());
    assertTrue(line.numbered().isEmpty());
    assertEquals(1, line.epoch());
    assertNull(line.pollWaiting());
  }

  @Test
  void reportsAnUnknownOutcomeIfTheGroupHasForgottenTheProducer() {
    BufferedMessage once = message("a", 1_000);
    BufferedMessage twice = message("b", 1_000);
    Batch written = written(twice);
    written.copies = 2;
    line.onReceipt(written, receipt(written, Code.PRODUCER_UNKNOWN));
    assertTrue(line.renew());
    assertEquals("p1", line.producerId());
    Batch fresh = written(once);
    line.onReceipt(fresh, receipt(fresh, Code.PRODUCER_UNKNOWN));

    assertInstanceOf(OutcomeUnknown.class, twice.result.handle((ok, no) -> no).join());
    assertTrue(line.renew());
    assertSame(once, line.pollWaiting().messages().get(0));
  }

  @Test
  void keepsTheMessagesOfAClosedQueueUntilAllAreDecided() {
    BufferedMessage oldest = message("a", 1, 1_000);
    BufferedMessage other = message("b", 2, 1_000);
    BufferedMessage newest = message("c", 1, 1_000);
    Batch mixed = written(oldest, other);
    Batch single = written(newest);

    line.onReceipt(mixed, receipt(mixed, Code.QUEUE_MOVED));
    assertFalse(line.renew());
    assertTrue(line.isUndecided(CLOSED));
    line.onReceipt(single, receipt(single, Code.QUEUE_MOVED));

    assertTrue(line.renew());
    assertEquals(Set.of(CLOSED), line.pollRefused());
    assertEquals(List.of(oldest, newest), line.take(CLOSED));
    assertEquals(List.of(other), line.pollWaiting().messages());
    assertTrue(line.isEmpty());
  }

  @Test
  void republishesABatchWhoseQueueMayOpenLater() {
    Batch batch = written(message("a", 1, 1_000));
    batch.copies = 2;

    assertEquals(SequenceLine.Next.REOPEN, line.onReceipt(batch, receipt(batch, Code.QUEUE_MOVED)));
    closed.add(CLOSED);
    assertEquals(
        SequenceLine.Next.CONTINUE, line.onReceipt(batch, receipt(batch, Code.QUEUE_MOVED)));

    assertTrue(line.renew());
    assertEquals(batch.messages(), line.take(CLOSED));
  }

  @Test
  void neverPublishesAMessageAgainThatTimedOutOverAQuota() {
    BufferedMessage early = message("a", 10);
    BufferedMessage late = message("b", 1_000);
    Batch first = written(early);
    Batch second = written(late);

    assertEquals(SequenceLine.Next.PAUSE, line.onReceipt(first, overQuota(first)));
    line.onReceipt(second, overQuota(second));
    assertTrue(line.renew());
    line.expire(500, () -> "");

    assertInstanceOf(Unavailable.class, early.result.handle((ok, no) -> no).getNow(null));
    assertEquals(List.of(late), line.pollWaiting().messages());
    assertTrue(line.isEmpty());
  }

  @Test
  void keepsTheNumberOfARefusedBatchThatMayBeStored() {
    Batch batch = written(message("a", 1_000));

    assertEquals(
        SequenceLine.Next.REOPEN, line.onReceipt(batch, receipt(batch, Code.TOO_MANY_REQUESTS)));
    batch.copies = 2;
    assertEquals(SequenceLine.Next.REOPEN, line.onReceipt(batch, overQuota(batch)));

    assertEquals(List.of(batch), List.copyOf(line.numbered()));
  }

  @Test
  void theFieldOfAReceiptCountsWhateverItsTextSays() {
    Batch batch = written(message("a", 1_000));
    BatchReceipt overloaded = overQuota(batch).toBuilder().setOverQuota(false).build();
    BatchReceipt reworded = overloaded.toBuilder().setOverQuota(true).setMessage("full").build();

    assertEquals(SequenceLine.Next.REOPEN, line.onReceipt(batch, overloaded));
    assertEquals(SequenceLine.Next.PAUSE, line.onReceipt(batch, reworded));
  }

  private static BatchReceipt overQuota(Batch batch) {
    return receipt(batch, Code.TOO_MANY_REQUESTS).toBuilder().setOverQuota(true).build();
  }

  private Batch written(BufferedMessage... messages) {
    var batch = new Batch(List.of(messages), any -> 0);
    line.number(batch);
    batch.copies = 1;
    return batch;
  }

  private static BufferedMessage message(String id, long deadlineNanos) {
    return message(id, 0, deadlineNanos);
  }

  private static BufferedMessage message(String id, int queue, long deadlineNanos) {
    return new BufferedMessage("orders", queue, id, new byte[] {0}, deadlineNanos, Placing.AT_ONCE);
  }

  private static BatchReceipt receipt(Batch batch, Code code) {
    return BatchReceipt.newBuilder().setSequence(batch.sequence).setCode(code).build();
  }
}
