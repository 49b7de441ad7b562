package io.keelmq.broker.serve.remoting.consume;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.serve.offsets.OffsetCalls;
import io.keelmq.broker.state.model.Command.Commit;
import io.keelmq.route.QueueChain;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class QueueSessionTest {

  private static final QueueChain CHAIN = QueueChain.of(3);

  private final QueueSession session = new QueueSession(new ConsumedQueue("billing", "orders", 3));

  @Test
  void skipsAnUnchangedCommitUntilItIsKnownToBeMissing() {
    session.begin(Map.of(3, 2L));

    assertEquals(Optional.of(new Commit(3, 10, 2)), session.commit(CHAIN.last(), 10));
    assertEquals(Optional.empty(), session.commit(CHAIN.last(), 10));
    assertTrue(session.forget(CHAIN.last(), 10));
    assertEquals(Optional.of(new Commit(3, 10, 2)), session.commit(CHAIN.last(), 10));
  }

  @Test
  void keepsItsEpochAfterAResetUntilTheClientReadsItsOffset() {
    session.begin(Map.of(3, 2L));

    assertEquals(OptionalLong.of(4), session.resetIn(position(3, 4)));
    assertEquals(Optional.of(new Commit(3, 10, 2)), session.commit(CHAIN.last(), 10));
    session.begin(Map.of(3, 3L));
    assertEquals(OptionalLong.empty(), session.resetIn(position(3, 4)));
  }

  @Test
  void aFallenEpochIsNotAReset() {
    session.begin(Map.of(3, 2L));

    assertEquals(OptionalLong.empty(), session.resetIn(position(0, 4)));
    assertEquals(Optional.of(new Commit(3, 10, 0)), session.commit(CHAIN.last(), 10));
  }

  @Test
  void commitsOfMessagesFromBeforeAMoveDoNotUndoIt() {
    session.moved(Map.of(3, 3L), 4);
    session.pulled(4);
    session.answered(8);

    assertEquals(Optional.empty(), session.commit(CHAIN.last(), 100));
    assertEquals(Optional.empty(), session.commit(CHAIN.last(), 1));
    assertEquals(Optional.of(new Commit(3, 6, 3)), session.commit(CHAIN.last(), 6));
  }

  @Test
  void aClientOfAConvertedGroupGetsTheGroupsOffset() {
    session.conflicted();

    assertEquals(Optional.empty(), session.commit(CHAIN.last(), 0));
    assertEquals(OptionalLong.of(4), session.resetIn(position(0, 4)));
  }

  private static ChainPosition position(long epoch, long committed) {
    return new ChainPosition(
        CHAIN,
        new TreeMap<>(
            Map.of(
                3,
                new OffsetCalls.Position(
                    OptionalLong.of(committed),
                    epoch,
                    0,
                    200,
                    OptionalLong.of(1),
                    OptionalLong.empty(),
                    false))));
  }
}
