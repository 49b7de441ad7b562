package io.keelmq.bench.access;

import io.keelmq.bench.load.Fill;
import io.keelmq.client.KeelClient;
import io.keelmq.common.Json;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Compares the throughput of two clusters, with and without a feature. They take many short turns,
 * because the speed of a shared machine changes within seconds. Stateless.
 */
public final class AlternatingRuns {

  private static final int WARM_UP_ROUNDS = 30;
  private static final int RUN_BYTES = 32 << 20;
  private static final int IN_FLIGHT = 8_192;
  private static final Duration DEADLINE = Duration.ofMinutes(5);

  private AlternatingRuns() {}

  /**
   * @param bytes of a message
   */
  public static Json compare(KeelClient on, KeelClient off, String topic, int bytes, int rounds) {
    var fill = new Fill(topic, new byte[bytes], IN_FLIGHT, DEADLINE);
    List<List<Long>> millis = List.of(new ArrayList<>(), new ArrayList<>());
    for (int round = -WARM_UP_ROUNDS; round < rounds; round++) {
      for (int run = 0; run < 2; run++) {
        int side = Math.floorMod(round + run, 2);
        long nanos = fill.send(side == 0 ? on : off, RUN_BYTES / bytes);
        if (round >= 0) {
          millis.get(side).add(TimeUnit.NANOSECONDS.toMillis(nanos));
        }
      }
    }
    // Sums, because a median would hide work that comes only every few seconds.
    return new Json()
        .put("body_bytes", bytes)
        .put("throughput_ratio", sum(millis.get(1)) / sum(millis.get(0)))
        .putNumbers("on_ms", millis.get(0))
        .putNumbers("off_ms", millis.get(1));
  }

  private static double sum(List<Long> values) {
    return values.stream().mapToDouble(Long::doubleValue).sum();
  }
}
