package io.keelmq.bench;

import com.google.gson.JsonObject;
import io.keelmq.local.ClusterFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** Measures KeelMQ and another broker with one load driver; see docs/benchmarks.md. */
record Harness(Path script) {

  List<Sample> compare(String peer, List<Scenario> wanted, int rounds)
      throws IOException, InterruptedException {
    List<Scenario> scenarios = wanted.stream().filter(each -> !each.harnessTest.isEmpty()).toList();
    if (scenarios.isEmpty()) {
      return List.of();
    }
    var command =
        new ArrayList<>(List.of(script.toString(), "duel", ours(peer), peer, "rounds=" + rounds));
    scenarios.forEach(each -> command.add(each.harnessTest));
    List<JsonObject> results = JsonLines.of(command);
    int perScenario = 2 * rounds;
    if (results.size() != perScenario * scenarios.size()) {
      throw new ClusterFailure(
          "%s printed %d results, expected %d"
              .formatted(script, results.size(), perScenario * scenarios.size()));
    }
    return IntStream.range(0, results.size())
        .mapToObj(
            i ->
                new Sample(
                    peer,
                    i % 2 == 0 ? Sample.KEELMQ : peer,
                    scenarios.get(i / perScenario),
                    results.get(i)))
        .toList();
  }

  /** KeelMQ meets RocketMQ with RocketMQ's own client, and other brokers with KeelMQ's. */
  private static String ours(String peer) {
    if (peer.startsWith("rocketmq")) {
      return peer.startsWith("rocketmq-grpc") ? "keelmq-sdk" : "keelmq-remoting";
    }
    return Sample.KEELMQ;
  }
}
