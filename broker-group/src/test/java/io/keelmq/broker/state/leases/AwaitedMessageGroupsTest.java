package io.keelmq.broker.state.leases;

import static io.keelmq.broker.state.testing.StateScript.expectRejected;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.model.Limits;
import io.keelmq.broker.state.model.OffsetSet;
import io.keelmq.broker.state.model.QueueOrder;
import io.keelmq.broker.state.model.Rejection;
import io.keelmq.broker.state.model.Reply;
import io.keelmq.broker.state.model.Subscription;
import io.keelmq.broker.state.testing.LeaseScript;
import io.keelmq.broker.state.testing.StateScript;
import io.keelmq.broker.state.testing.TestCommands;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class AwaitedMessageGroupsTest {

  private static final long A = 11;
  private static final long B = -12;

  private LeaseScript queue = new LeaseScript(new StateScript().raised(), true, 3);

  private Subscription at() {
    return new Subscription(queue.topicId(), queue.groupId(), 0);
  }

  private Reply await(int generation, List<Long> hashes) {
    return queue.apply(TestCommands.awaitMessageGroups(at(), generation, hashes));
  }

  private Optional<List<Long>> awaited() {
    return queue.script.view.awaitedMessageGroups(at(), queue.cursor().generation());
  }

  private static List<OffsetSet> offsets(List<Reply.Lease> leases) {
    return leases.stream().map(Reply.Lease::offsets).toList();
  }

  @Test
  void blocksOnlyTheNamedMessageGroupsAndKeepsTheirOrder() {
    queue.send(A, B, A, QueueOrder.HASH);
    await(0, List.of(A));

    assertEquals(List.of(OffsetSet.of(1), OffsetSet.of(3)), offsets(queue.grantTo(4)));
    assertEquals(2, queue.cursor().blocked());
    assertEquals(0, queue.lowestOutstanding());
    await(0, List.of());

    assertEquals(List.of(OffsetSet.of(0, 2)), offsets(queue.grantReady()));
    assertEquals(Optional.of(List.of()), awaited());
  }

  @Test
  void locksNothingByALateCommand() {
    await(0, List.of(A));
    await(0, List.of(A, B));
    assertEquals(Optional.of(List.of(A)), awaited());
    await(0, List.of());
    await(0, List.of(A));
    queue.send(A);

    assertEquals(List.of(OffsetSet.of(0)), offsets(queue.grantTo(1)));
  }

  @Test
  void forgetsEverythingAtAReset() {
    await(0, List.of(A));

    queue.seek(0);
    await(0, List.of());
    queue.advanceTime();

    assertEquals(Optional.empty(), awaited());
    assertEquals(Optional.empty(), queue.script.view.awaitedMessageGroups(at(), 0));
    assertEquals(Optional.of(List.of()), queue.script.view.unsettledMessageGroups(at(), 0, 0));
  }

  @Test
  void countsAMessageGroupAsUnsettledOnlyIfItHasAMessageHere() {
    queue.send(A, 7);
    await(0, List.of(A, B));

    queue.grantTo(2);

    assertEquals(Optional.of(List.of(7L, A)), queue.script.view.unsettledMessageGroups(at(), 0, 3));
    assertEquals(Optional.empty(), queue.script.view.unsettledMessageGroups(at(), 0, 2));
  }

  @Test
  void locksAndUnlocksALimitedNumber() {
    int most = Limits.MAX_AWAITED_MESSAGE_GROUPS;
    expectRejected(
        Rejection.INVALID, await(0, LongStream.rangeClosed(1, most + 1).boxed().toList()));
    expectRejected(Rejection.INVALID, await(0, List.of(0L)));
    await(0, LongStream.rangeClosed(1, most).boxed().toList());

    await(0, List.of());

    assertEquals(most - Limits.AWAITED_FREED_PER_STEP, awaited().orElseThrow().size());
  }

  @Test
  void isRejectedBelowItsLevel() {
    queue = new LeaseScript(new StateScript().raisedTo(4), true, 3);

    expectRejected(Rejection.FEATURE_LEVEL, await(0, List.of(A)));

    assertEquals(Optional.empty(), awaited());
  }
}
