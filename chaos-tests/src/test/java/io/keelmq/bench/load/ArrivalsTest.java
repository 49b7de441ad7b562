package io.keelmq.bench.load;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ArrivalsTest {

  private static final Instant DUE = Instant.parse("2026-01-31T12:00:00Z");

  private final Arrivals arrivals = new Arrivals();

  @Test
  void neitherACopyNorAnotherMessageHidesALoss() {
    arrive(0, 1);
    arrive(0, 1);
    arrive(2, 1);
    arrive(3, 1);

    assertEquals(1, arrivals.missing(3));
  }

  @Test
  void findsAMessageThatIsAMillisecondEarly() {
    arrive(0, 0);
    arrive(1, -1);

    assertEquals(1, arrivals.early());
  }

  @Test
  void findsOneLateMessage() {
    IntStream.range(0, 200).forEach(number -> arrive(number, number == 7 ? 2_500 : 1));

    assertEquals(1, arrivals.delayMillis(99), 0.01);
    assertEquals(2_500, arrivals.delayMillis(100), 3);
  }

  @Test
  void aConsumerThatStopsAfterTheWarmUpHasNoDelay() {
    arrive(0, 1);

    arrivals.forgetDelays();

    assertEquals(Double.NaN, arrivals.delayMillis(99));
    assertEquals(0, arrivals.missing(1));
  }

  private void arrive(int number, long lateMillis) {
    arrivals.add(
        ByteBuffer.wrap(Arrivals.body(number, DUE, Arrivals.LEAST_BODY_BYTES)),
        DUE.plusMillis(lateMillis));
  }
}
