package io.keelmq.client.cli.bench;

import io.keelmq.client.cli.base.Converters;
import io.keelmq.client.cli.base.Limits;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Option;

/** The options of every benchmark: its topic, and when it ends. */
final class BenchScope {
  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      defaultValue = "bench",
      converter = Converters.TopicName.class,
      description = "default bench")
  String topic;

  @Option(
      names = {"--count", "--messages"},
      paramLabel = "N",
      description = "number of messages to measure")
  Long count;

  @Option(names = "--seconds", paramLabel = "TIME", description = "how long to measure, e.g. 10s")
  Duration time;

  void check() {
    Limits.check("--count", count == null ? 1 : count, 1, Long.MAX_VALUE);
    Limits.checkTime("--seconds", time);
  }

  long countOr(long otherwise) {
    return count == null ? otherwise : count;
  }

  /**
   * True when the time limit has passed.
   *
   * @param otherwise the limit if neither option is given; null: none
   */
  boolean isOver(long beganNanos, Duration otherwise) {
    Duration limit = time != null ? time : count == null ? otherwise : null;
    return limit != null && System.nanoTime() - beganNanos >= limit.toNanos();
  }

  /** Seconds between two clock readings, always above zero. */
  static double seconds(long fromNanos, long toNanos) {
    return Math.max(1, toNanos - fromNanos) / (double) TimeUnit.SECONDS.toNanos(1);
  }
}
