package io.keelmq.bench;

import java.util.List;

/** A kind of load. */
enum Scenario {
  LARGE("produce 1 KiB", "throughput 1024"),
  SMALL("produce 256 B", "throughput 256"),
  SINGLE("one send at a time", "sync 1024 threads=1"),
  SYNC("64 sends at a time", "sync 1024 threads=64"),
  LATENCY("2,000 messages/s", "latency 1024 rate=2000"),
  DELIVERY("2,000 messages/s to a consumer", "latency 1024 rate=2000"),
  BACKLOG("consumer on 20,000 messages", "consume 1024 count=20000"),
  READ("catch-up read, 1 KiB", "consume 1024 count=500000"),
  LEASES("receive and acknowledge, 256 B", ""),
  FAILOVER("leader killed", "failover 256 rounds=1 client=tuned");

  final String title;

  /** Its name and options in a harness; empty if a harness has no such test. */
  final String harnessTest;

  Scenario(String title, String harnessTest) {
    this.title = title;
    this.harnessTest = harnessTest;
  }

  /** Whether only a harness can measure it. */
  boolean needsHarness() {
    return this == DELIVERY || this == BACKLOG;
  }

  List<Figure> figures() {
    return switch (this) {
      case LARGE, SMALL, SINGLE, SYNC, BACKLOG, READ, LEASES -> List.of(Figure.RATE, Figure.CPU);
      case LATENCY -> List.of(Figure.P99, Figure.CPU);
      case DELIVERY -> List.of(Figure.DELIVERY_MEDIAN, Figure.DELIVERY_P99);
      case FAILOVER -> List.of(Figure.PAUSE);
    };
  }
}
