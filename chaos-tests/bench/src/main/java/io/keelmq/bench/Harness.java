package io.keelmq.bench;

import com.google.gson.JsonObject;
import io.keelmq.bench.compare.Attempt;
import io.keelmq.local.ClusterFailure;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Measures KeelMQ and another broker with one load driver; see docs/benchmarks.md. */
record Harness(Path script) {

  /** The name of KeelMQ in the run with a peer. Only the figures of one run can be compared. */
  static String beside(String peer) {
    return "keelmq-beside-" + peer;
  }

  List<Attempt> compare(String peer, List<Scenario> wanted, int rounds) throws IOException {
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
    var attempts = new ArrayList<Attempt>();
    for (int i = 0; i < results.size(); i++) {
      Scenario scenario = scenarios.get(i / perScenario);
      attempts.add(
          new Attempt(
              i % 2 == 0 ? beside(peer) : peer,
              scenario.toString(),
              1 + i % perScenario / 2,
              scenario.measurement(results.get(i)),
              true));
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
}
