package io.keelmq.broker.sizes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.broker.state.model.StateRecords.StoredRun;
import java.util.Optional;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;

class QueueBytesTest {

  @Test
  void followsAQueueThatGrowsAndIsTrimmed() {
    var size = new QueueBytes();
    for (long offset = 0; offset < 1_000_000; offset += 10) {
      size.add(
          new StoredRun(offset, 10, 1, 0, 0, 0, 0, 0, Optional.empty(), OptionalInt.empty()),
          offset < 500_000 ? 100 : 10_000);
    }

    assertEquals(1_000_000, size.nextOffset());
    assertEquals(505_000_000, size.retained(0));
    assertEquals(500_000_000, (double) size.retained(500_000), 500_000_000 / 32.0);
    assertEquals(100_000_000, (double) size.retained(900_000), 1);
    assertEquals(0, size.retained(1_000_000));
  }
}
