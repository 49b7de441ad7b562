package io.keelmq.bench;

import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import io.keelmq.bench.compare.Attempt;
import io.keelmq.bench.compare.Measurement;
import io.keelmq.bench.compare.Workload;
import io.keelmq.bench.compare.Workload.Goal;
import io.keelmq.bench.load.JsonLines;
import io.keelmq.local.ClusterFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** A user's own program that measures KeelMQ and another broker; see docs/benchmark-method.md. */
record Harness(Path script) {

  /** The name and the options of each load in the harness. */
  private static final Map<String, String> TESTS =
      Map.of(
          "large", "throughput 1024",
          "small", "throughput 256",
          "single", "sync 1024 threads=1",
          "sync", "sync 1024 threads=64",
          "latency", "latency 1024 rate=2000",
          "delivery", "latency 1024 rate=2000",
          "backlog", "consume 1024 count=20000",
          "read", "consume 1024 count=500000",
          "failover", "failover 256 rounds=1 client=tuned");

  private static final String CPU = "server_cpu_s_per_M";
  private static final Duration LIMIT = Duration.ofDays(1);

  /** The name of KeelMQ in the run with a peer. Only the figures of one run can be compared. */
  static String beside(String peer) {
    return "keelmq-beside-" + peer;
  }

  List<Attempt> compare(String peer, List<Workload> wanted, int rounds) throws IOException {
    List<Workload> loads = wanted.stream().filter(each -> TESTS.containsKey(each.name())).toList();
    if (loads.isEmpty()) {
      return List.of();
    }
    var command =
        new ArrayList<>(List.of(script.toString(), "duel", ours(peer), peer, "rounds=" + rounds));
    loads.forEach(each -> command.add(TESTS.get(each.name())));
    JsonLines results = JsonLines.of(new ProcessBuilder(command), LIMIT);
    int perLoad = 2 * rounds;
    if (results.exitCode() != 0 || results.lines().size() != perLoad * loads.size()) {
      throw new ClusterFailure(
          "%s ended with exit code %d and %d results, expected %d results"
              .formatted(
                  script, results.exitCode(), results.lines().size(), perLoad * loads.size()));
    }
    var attempts = new ArrayList<Attempt>();
    for (int i = 0; i < results.lines().size(); i++) {
      Workload load = loads.get(i / perLoad);
      Measurement result = read(results.lines().get(i), load.goal());
      attempts.add(
          new Attempt(
              i % 2 == 0 ? beside(peer) : peer, load.name(), 1 + i % perLoad / 2, result, true));
    }
    return attempts;
  }

  /** KeelMQ meets RocketMQ with RocketMQ's own client, and other brokers with KeelMQ's. */
  private static String ours(String peer) {
    if (peer.startsWith("rocketmq")) {
      return peer.startsWith("rocketmq-grpc") ? "keelmq-sdk" : "keelmq-remoting";
    }
    return "keelmq";
  }

  /**
   * The measurement has failed if a figure is missing. The harness writes -1 for an endless pause.
   */
  private static Measurement read(JsonObject result, Goal goal) {
    Map<String, String> fields =
        switch (goal) {
          case SEND, BACKLOG -> Map.of(Measurement.RATE, "msgs_per_s", Measurement.SERVER_CPU, CPU);
          case RECEIPT -> Map.of(Measurement.P99, "ack_ms.p99", Measurement.SERVER_CPU, CPU);
          case DELIVERY -> Map.of(Measurement.MEDIAN, "e2e_ms.p50", Measurement.P99, "e2e_ms.p99");
          case FAILOVER, KILL -> Map.of(Measurement.PAUSE, "gap_ms.median");
        };
    var found = new TreeMap<String, Double>();
    fields.forEach((figure, path) ->
        at(result, path).filter(value -> value > 0).ifPresent(value -> found.put(figure, value)));
    return new Measurement(
        found, 0, found.size() == fields.size() ? "" : "a figure is missing in " + result);
  }

  private static Optional<Double> at(JsonObject result, String path) {
    Optional<JsonElement> found = Optional.of(result);
    for (String name : path.split("\\.", -1)) {
      found =
          found.filter(JsonElement::isJsonObject).map(object -> object.getAsJsonObject().get(name));
    }
    return found.filter(JsonElement::isJsonPrimitive).map(JsonElement::getAsDouble);
  }
}
