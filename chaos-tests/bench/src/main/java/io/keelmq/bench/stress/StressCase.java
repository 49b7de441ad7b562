package io.keelmq.bench.stress;

import io.keelmq.bench.plain.PlainSender.Protocol;
import java.time.Duration;
import java.util.List;
import java.util.Locale;

/** The cases, by the names that {@code --cases} accepts. */
enum StressCase {
  SMALL("2 producers, 1 KiB messages, 4,096 in flight, for comparison with large messages"),
  LARGE("2 producers, 3 MB messages, 16 in flight"),
  PRODUCERS("50 producers, each with a message of 4 MiB in flight"),
  UNARY("24 callers that send 3 MB and wait for the response"),
  REMOTING("3,000 Remoting producers that send 100 kB and wait for the response"),
  SDKS("3,000 producers of gRPC SDKs that do the same"),
  REMOTING_ASYNC("3,000 Remoting producers that send 40 messages of 1 KiB at a time"),
  SDKS_ASYNC("1,000 producers of gRPC SDKs that send 30 messages of 3 KiB at a time"),
  READERS("200 readers that stop reading while their topic grows"),
  FOLLOWER("a follower that is stopped during the load and then catches up"),
  POLLERS("1,000 consumers that poll a topic with few messages"),
  BACKLOG("a reader of a long backlog while producers send 256-byte messages at full speed"),
  ALL("the loads of large, producers, unary, readers, follower, pollers and backlog together");

  private static final int LARGE_BYTES = 3_000_000;

  /** The maximum size of a message. */
  private static final int LARGEST_BYTES = 4 << 20;

  final String title;

  StressCase(String title) {
    this.title = title;
  }

  /** All loads together have 380 MB in flight, for which a small machine needs half a minute. */
  Duration delivery() {
    return this == ALL ? Duration.ofMinutes(5) : Duration.ofSeconds(30);
  }

  /**
   * @param backlog the number of messages for the reader of a backlog
   */
  Loads addTo(Loads loads, long backlog) {
    return switch (this) {
      case SMALL -> loads.producers("small", 2, 4_096, 1 << 10);
      case LARGE -> loads.producers("large", 2, 16, LARGE_BYTES);
      case PRODUCERS -> loads.producers("producers", 50, 1, LARGEST_BYTES);
      case UNARY ->
          loads
              .callers(Protocol.KEELMQ, 12, 1, LARGE_BYTES)
              .callers(Protocol.SDK, 12, 1, LARGE_BYTES);
      case REMOTING -> loads.callers(Protocol.REMOTING, 3_000, 1, 100_000);
      case SDKS -> loads.callers(Protocol.SDK, 3_000, 1, 100_000);
      case REMOTING_ASYNC -> loads.callers(Protocol.REMOTING, 3_000, 40, 1 << 10);
      case SDKS_ASYNC -> loads.callers(Protocol.SDK, 1_000, 30, 3 << 10);
      case READERS -> loads.producers("stalled", 1, 16, 64 << 10).stalledReaders("stalled", 200);
      case FOLLOWER ->
          loads
              .absentFollower()
              .producers("away", 1, 16, 64 << 10)
              .producers("away-large", 1, 4, LARGE_BYTES);
      case POLLERS -> loads.producers("polled", 1, 4, 1 << 10).pollers("polled", 1_000);
      case BACKLOG -> loads.producers("beside", 2, 4_096, 256).backlogReader(backlog);
      case ALL -> {
        // The follower goes first, so that no client is connected to it.
        List.of(FOLLOWER, LARGE, PRODUCERS, UNARY, READERS, POLLERS, BACKLOG)
            .forEach(each -> each.addTo(loads, backlog));
        yield loads;
      }
    };
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
