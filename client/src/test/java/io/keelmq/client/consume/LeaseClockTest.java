package io.keelmq.client.consume;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import io.keelmq.client.ReadMessage;
import io.keelmq.v1.LeaseRef;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LeaseClockTest {
  private long millis;

  @ParameterizedTest
  @CsvSource({"3000, 2500", "30000, 27000"})
  void aLeaseEndsSoonWhileThereIsTimeToReleaseIt(long leaseMillis, long soonMillis) {
    var clock =
        new LeaseClock(
            () -> MILLISECONDS.toNanos(millis),
            /* renewed= */ false,
            MILLISECONDS.toNanos(leaseMillis));
    var content = new ReadMessage("orders", 0, 0, 0, ByteString.EMPTY);
    var message =
        new LeasedMessage(null, new Lease(LeaseRef.getDefaultInstance()), 1, 0, 0, content);

    millis = soonMillis - 1;
    assertFalse(clock.endsSoon(message));

    millis = soonMillis;
    assertTrue(clock.endsSoon(message));
    assertFalse(clock.isOver(message));

    millis = leaseMillis;
    assertTrue(clock.isOver(message));
  }
}
