package io.keelmq.broker.state.leases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.ConsumerGroupSettings;
import io.keelmq.broker.state.model.DeadLetterReason;
import io.keelmq.broker.state.model.Feature;
import io.keelmq.broker.state.model.FilterText;
import io.keelmq.broker.state.model.LevelRange;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.QueueOrder;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.StateRecords.Batch;
import io.keelmq.broker.state.model.StateRecords.Waiting;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import io.keelmq.v1.log.Candidates;
import io.keelmq.v1.log.Waits;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The messages of a FIFO group that no filter wants at first. */
class LateClaimsTest {

  private static final long A = 11;
  private static final long B = -12;
  private static final long LONGER_THAN_KEPT = 2 * ConsumerGroupSettings.DEFAULT_FILTER_KEEP_MILLIS;

  private LeaseScript queue = at(LevelRange.NEWEST);

  private static LeaseScript at(int level) {
    return new LeaseScript(new StateScript().raisedTo(level), true, 3);
  }

  @AfterEach
  void checkRows() {
    LeaseRowChecks.check(queue.script.tables);
  }

  @Test
  void aNewFilterGetsAKeptMessage() {
    queue.send(A, A, B);
    queue.ack(passAllBut(OffsetSet.of(0, 2)).get(0).id());

    claimAll();

    assertEquals(List.of(1L), consumeOffered());
    assertEquals(0, queue.deadLetters());
    assertEquals(0, queue.cursor().skipped());
  }

  @Test
  void anOvertakenMessageBecomesADeadLetterWithThatReason() {
    queue.send(A, A, A);
    queue.ack(passAllBut(OffsetSet.of(1)).get(0).id());

    claimAll();

    assertEquals(List.of(2L), consumeOffered());
    long letters = queue.script.view.topic("%DLQ%billing").orElseThrow().id();
    var source = queue.script.view.runs(letters, 0, 0, 9).get(0).source().orElseThrow();
    assertEquals(1, queue.deadLetters());
    assertEquals(0, source.offset());
    assertEquals(DeadLetterReason.OVERTAKEN, source.failure().reason());
  }

  @Test
  void aMessageGoesBeforeAReadyOneThatWasNeverDelivered() {
    queue.send(A);
    var first = passAllBut(OffsetSet.of(0)).get(0);
    queue.send(A, A);
    passAllBut(OffsetSet.of(2));
    queue.ack(first.id());

    claimAll();

    assertEquals(List.of(1L, 2L), consumeOffered());
  }

  @Test
  void manyMessagesTakeTheirPlacesBetweenBlockedOnes() {
    queue.send(QueueOrder.HASH);
    var first = passAllBut(OffsetSet.of(0)).get(0);
    long[] many = new long[900];
    Arrays.fill(many, QueueOrder.HASH);
    queue.send(many);
    passAllBut(OffsetSet.of(LongStream.range(100, 800).filter(n -> n % 2 == 0).toArray()));

    claimAll();
    queue.ack(first.id());

    assertEquals(LongStream.rangeClosed(1, 900).boxed().toList(), consumeOffered());
  }

  @Test
  void skipsWhatStaysUnclaimedAndThenForgetsItsDeliveries() {
    queue.send(A, A, B);
    passAllBut(OffsetSet.of(1, 2)).forEach(lease -> queue.ack(lease.id()));
    assertEquals(Map.of(A, 1L, B, 2L), delivered());
    assertEquals(3, queue.lowestOutstanding());

    queue.at(LONGER_THAN_KEPT).advanceTime();
    queue.advanceTime();

    assertEquals(1, queue.cursor().skipped());
    assertEquals(Map.of(), delivered());
  }

  @Test
  void recordsNoDeliveriesWithoutUnclaimedMessages() {
    queue.send(A, B);

    queue.grantTo(2);

    assertEquals(Map.of(), delivered());
  }

  @Test
  void belowTheLevelAMessageIsSkippedAtOnceAndNeedsNoLock() {
    queue = at(Feature.KEPT_FIFO_MESSAGES.level() - 1);
    queue.send(A, 0);

    assertEquals(1, passAllBut(OffsetSet.of(1)).size());

    assertEquals(1, queue.cursor().skipped());
    assertEquals(0, queue.cursor().unclaimed());
  }

  @Test
  void refusesAGrantThatWasPlannedWithoutTheOrderOfTheQueue() {
    queue.send(0);

    assertTrue(queue.grantTo(1).isEmpty());

    assertEquals(0, queue.cursor().nextOffset());
  }

  /** Moves the cursor to the end, for a filter that wants only these messages. */
  private List<Reply.Lease> passAllBut(OffsetSet wanted) {
    long from = queue.cursor().nextOffset();
    return queue.grant(TestCommands.fromCursor(from, queue.end(), queue.candidates(wanted)));
  }

  /** Adds a filter that wants all messages, and compares the unclaimed ones with it. */
  private void claimAll() {
    var all = List.of(new FilterText(FilterText.Kind.TAG, "*"));
    queue.apply(
        TestCommands.updateFilters(
            LeaseScript.GROUP, LeaseScript.TOPIC, all, List.of(), List.of()));
    for (Batch batch : waiting()) {
      var waits = new ArrayList<Waits>();
      for (Candidates some : queue.candidates(batch.offsets())) {
        waits.add(
            TestCommands.waits(
                some.getMessageGroupHash(), OffsetSet.of(some.getOffsets()), List.of(1)));
      }
      queue.grant(TestCommands.fromReady(batch.id(), List.of(), OffsetSet.EMPTY, waits));
    }
  }

  /** Returns the offsets in the order of their deliveries. */
  private List<Long> consumeOffered() {
    var consumed = new ArrayList<Long>();
    for (List<Batch> offered = offered(); !offered.isEmpty(); offered = offered()) {
      Batch batch = offered.get(0);
      Reply.Lease lease =
          queue
              .grant(
                  TestCommands.fromReady(
                      batch.id(), queue.candidates(batch.offsets()), OffsetSet.EMPTY))
              .get(0);
      lease.offsets().forEach(consumed::add);
      queue.ack(lease.id());
    }
    return consumed;
  }

  private List<Batch> offered() {
    return queue.ready().isEmpty() ? waiting() : queue.ready();
  }

  private List<Batch> waiting() {
    var batches = new ArrayList<Batch>();
    for (Waiting some : queue.script.view.waiting(queue.groupId(), queue.topicId(), 0)) {
      batches.addAll(
          queue.script.view.waitingFor(queue.groupId(), queue.topicId(), 0, some.wanted(), 0, 99));
    }
    return batches;
  }

  private Map<Long, Long> delivered() {
    var at = new Subscription(queue.topicId(), queue.groupId(), 0);
    return LeaseRowChecks.check(queue.script.tables).get(at).delivered;
  }
}
