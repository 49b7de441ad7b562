package io.keelmq.broker.replica.replication;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class PartialBatchesTest {

  private final PartialBatches batches = new PartialBatches();

  @Test
  void aFullWindowHoldsBatchesUntilAnEntryEnds() {
    for (int i = 0; i < PartialBatches.WINDOW; i++) {
      assertTrue(batches.mayFollow(8));
      batches.sent(1);
    }
    assertFalse(batches.mayFollow(8));

    batches.ended(1);
    assertTrue(batches.mayFollow(8));
  }

  @Test
  void aFewCommandsDoNotFollowMany() {
    batches.sent(8);
    assertFalse(batches.mayFollow(6));
    assertTrue(batches.mayFollow(7));

    batches.ended(8);
    assertTrue(batches.mayFollow(1));
  }
}
