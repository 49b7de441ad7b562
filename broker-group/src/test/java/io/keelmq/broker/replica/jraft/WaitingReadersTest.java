package io.keelmq.broker.replica.jraft;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

class WaitingReadersTest {

  private boolean waits;
  private long nanos;
  private final WaitingReaders readers = new WaitingReaders(() -> waits, () -> nanos);

  @Test
  void aReaderCountsBetweenTwoRequests() {
    assertFalse(readers.exist());
    waits = true;
    assertTrue(readers.exist());

    waits = false;
    nanos += WaitingReaders.REMEMBERED_NANOS - 1;
    assertTrue(readers.exist());

    nanos++;
    assertFalse(readers.exist());
  }
}
