package io.keelmq.bench.stress;

import io.keelmq.bench.stress.UnaryCallers.Protocol;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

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

  private final String title;

  StressCase(String title) {
    this.title = title;
  }

  String title() {
    return title;
  }

  /** All loads together have 380 MB in flight, for which a small machine needs half a minute. */
  Duration delivery() {
    return this == ALL ? Duration.ofMinutes(5) : Duration.ofSeconds(30);
  }

  /** The name for {@code --cases}. */
  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  static List<String> labels() {
    return Arrays.stream(values()).map(StressCase::label).toList();
  }

  /** In the order in which they are prepared and started; they are closed in reverse order. */
  List<Load> loads(LoadContext stage) {
    return switch (this) {
      case SMALL -> List.of(new SendLoad(stage, "small", 2, 4_096, 1 << 10));
      case LARGE -> List.of(new SendLoad(stage, "large", 2, 16, LARGE_BYTES));
      case PRODUCERS -> List.of(new SendLoad(stage, "producers", 50, 1, LARGEST_BYTES));
      case UNARY ->
          List.of(new UnaryCallers(stage, 24, 1, LARGE_BYTES, Protocol.KEELMQ, Protocol.GRPC_SDK));
      case REMOTING -> List.of(new UnaryCallers(stage, 3_000, 1, 100_000, Protocol.REMOTING));
      case SDKS -> List.of(new UnaryCallers(stage, 3_000, 1, 100_000, Protocol.GRPC_SDK));
      case REMOTING_ASYNC ->
          List.of(new UnaryCallers(stage, 3_000, 40, 1 << 10, Protocol.REMOTING));
      case SDKS_ASYNC -> List.of(new UnaryCallers(stage, 1_000, 30, 3 << 10, Protocol.GRPC_SDK));
      case READERS ->
          List.of(
              new SendLoad(stage, "stalled", 1, 16, 64 << 10),
              new StalledReaders(stage, "stalled", 200));
      case FOLLOWER ->
          List.of(
              new AwayFollower(stage),
              new SendLoad(stage, "away", 1, 16, 64 << 10),
              new SendLoad(stage, "away-large", 1, 4, LARGE_BYTES));
      case POLLERS ->
          List.of(
              new SendLoad(stage, "polled", 1, 4, 1 << 10),
              new PollingConsumers(stage, "polled", 1_000));
      case BACKLOG -> List.of(new SendLoad(stage, "beside", 2, 4_096, 256), new CatchUpRead(stage));
      // The follower goes first, so that no client is connected to it.
      case ALL ->
          Stream.of(FOLLOWER, LARGE, PRODUCERS, UNARY, READERS, POLLERS, BACKLOG)
              .flatMap(each -> each.loads(stage).stream())
              .toList();
    };
  }
}
