package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertAll;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the scenarios against RocketMQ, and writes their records. {@code scripts/record} runs it. No
 * build does, because its name does not end with "Test".
 */
class Recording {

  private static final String HEADER =
      "# What this client saw with RocketMQ 5.5.0. Only scripts/record writes this file.";

  private static final List<String> FAULTS = List.of("switch", "outage");

  /** A pattern for CLIENT/SCENARIO. The records of the others stay. */
  private final Pattern wanted = Pattern.compile(System.getProperty("record.only", ""));

  @Test
  @Timeout(value = 30, unit = TimeUnit.MINUTES)
  void recordsWhatApplicationsSee(@TempDir Path folder, @TempDir Path otherFolder)
      throws Exception {
    try (var rocketmq = new RocketmqServers(folder)) {
      rocketmq.start();
      record(
          rocketmq,
          "recorded",
          scenario -> !FAULTS.contains(scenario) && !scenario.equals("settings"));
      for (String fault : FAULTS) {
        record(rocketmq, "recorded-" + fault, fault::equals);
      }
    }
    try (var rocketmq = new RocketmqServers(otherFolder)) {
      rocketmq.start(
          "autoCreateTopicEnable=true",
          "messageDelayLevel=" + ScenarioServers.DELAY_LEVELS,
          "transactionTimeOut=1000",
          "transactionCheckInterval=1000");
      record(rocketmq, "recorded-set", "settings"::equals);
    }
  }

  private void record(ScenarioServers rocketmq, String purpose, Predicate<String> together)
      throws Exception {
    var runs = new ArrayList<ScenarioRun>();
    for (ScenarioClient client : ScenarioClient.values()) {
      List<String> scenarios =
          all(client)
              .filter(together)
              .filter(scenario -> wanted.matcher(client.title() + "/" + scenario).find())
              .toList();
      if (!scenarios.isEmpty() && client.recordedWith() == client) {
        runs.add(ScenarioRun.of(purpose, client, scenarios, rocketmq));
      }
    }
    assertAll(
        ScenarioRunner.run(runs).stream()
            .flatMap(seen ->
                seen.scenarios().stream()
                    .map(scenario -> () -> write(seen.client(), scenario, seen.of(scenario)))));
  }

  private static void write(ScenarioClient client, String scenario, List<String> seen)
      throws IOException {
    Path file = Observations.recordFile(client);
    List<String> old = Files.exists(file) ? Observations.recorded(client) : List.of();
    var lines = new ArrayList<>(List.of(HEADER));
    for (String each : all(client).sorted().toList()) {
      lines.addAll(each.equals(scenario) ? seen : Observations.startingWith(each, old));
    }
    Files.write(file, lines);
  }

  static Stream<String> all(ScenarioClient client) {
    return Stream.of(client.scenarios(), client.toolScenarios(), client.operatorScenarios())
        .flatMap(List::stream);
  }
}
