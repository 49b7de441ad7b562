package io.keelmq.broker.replica.archive;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.BodyAddress;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class ArrivalsTest {
  private static final int LARGE = (int) Arrivals.MAX_BYTES;

  private long nowNanos;
  private final Arrivals arrivals = new Arrivals(() -> nowNanos);

  @Test
  void aBodyKeepsItsPlaceUntilItIsTaken() {
    offer(1);
    offer(2);

    assertFalse(take(2));
    assertTrue(take(1));
    assertTrue(take(1));
    offer(2);
    assertTrue(take(2));
    assertFalse(take(1));
  }

  @Test
  void aBodyWhoseReaderIsGoneLosesItsPlace() {
    offer(1);

    nowNanos += Arrivals.KEEP.toNanos() + 1;
    offer(2);

    assertTrue(take(2));
  }

  private void offer(long index) {
    arrivals.offer(key(index), ByteBuffer.allocate(LARGE));
  }

  private boolean take(long index) {
    return arrivals.take(key(index)).isPresent();
  }

  private static Arrivals.Key key(long index) {
    return new Arrivals.Key("object", new BodyAddress(index, 0), LARGE);
  }
}
