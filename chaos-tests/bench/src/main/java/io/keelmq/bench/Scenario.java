package io.keelmq.bench;

import com.google.gson.JsonObject;
import io.keelmq.bench.compare.Measurement;
import java.util.LinkedHashMap;
import java.util.List;

/** A kind of load. */
enum Scenario {
  LARGE("throughput 1024"),
  SMALL("throughput 256"),
  SINGLE("sync 1024 threads=1"),
  SYNC("sync 1024 threads=64"),
  LATENCY("latency 1024 rate=2000"),
  DELIVERY("latency 1024 rate=2000"),
  BACKLOG("consume 1024 count=20000"),
  READ("consume 1024 count=500000"),
  LEASES(""),
  FAILOVER("failover 256 rounds=1 client=tuned");

  /** Its name and options in a harness; empty if a harness has no such test. */
  final String harnessTest;

  Scenario(String harnessTest) {
    this.harnessTest = harnessTest;
  }

  /** Whether only a harness can measure it. */
  boolean needsHarness() {
    return this == DELIVERY || this == BACKLOG;
  }

  /** Reads the figures that a program has printed. The measurement has failed if one is missing. */
  Measurement measurement(JsonObject result) {
    var found = new LinkedHashMap<String, Double>();
    figures().forEach(each -> each.in(result).ifPresent(value -> found.put(each.title, value)));
    return new Measurement(
        found, 0, found.size() == figures().size() ? "" : "a figure is missing in " + result);
  }

  private List<Figure> figures() {
    return switch (this) {
      case LARGE, SMALL, SINGLE, SYNC, BACKLOG, READ, LEASES -> List.of(Figure.RATE, Figure.CPU);
      case LATENCY -> List.of(Figure.P99, Figure.CPU);
      case DELIVERY -> List.of(Figure.DELIVERY_MEDIAN, Figure.DELIVERY_P99);
      case FAILOVER -> List.of(Figure.PAUSE);
    };
  }
}
