package io.keelmq.broker.replica.archive;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.broker.state.model.BodyAddress;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class FetchedBodiesTest {
  private static final int LARGE = (int) FetchedBodies.MAX_BYTES;

  private long nowNanos;
  private final FetchedBodies fetchedBodies = new FetchedBodies(() -> nowNanos);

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

    nowNanos += FetchedBodies.KEEP.toNanos() + 1;
    offer(2);

    assertTrue(take(2));
  }

  private void offer(long index) {
    fetchedBodies.offer(key(index), ByteBuffer.allocate(LARGE));
  }

  private boolean take(long index) {
    return fetchedBodies.take(key(index)).isPresent();
  }

  private static FetchedBodies.Key key(long index) {
    return new FetchedBodies.Key("object", new BodyAddress(index, 0), LARGE);
  }
}
