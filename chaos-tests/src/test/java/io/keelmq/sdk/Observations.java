package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/**
 * What the applications of one {@link ScenarioRun} saw, and its comparison with RocketMQ.
 *
 * @param name of the run
 * @param output the lines of its program
 */
record Observations(
    ScenarioClient client, String name, List<String> scenarios, List<String> output) {

  private static final String SAW = "SAW ";

  static Path recordFile(ScenarioClient client) {
    return ScenarioClient.SOURCES
        .resolve("records")
        .resolve(client.recordedWith().title() + ".txt");
  }

  /** What the client saw with RocketMQ. Each line begins with its scenario. */
  static List<String> recorded(ScenarioClient client) throws IOException {
    return Files.readAllLines(recordFile(client)).stream()
        .filter(line -> !line.startsWith("#"))
        .toList();
  }

  /** The lines of a scenario, as in a record. Fails unless the scenario has reached its end. */
  List<String> of(String scenario) {
    assertEquals(List.of(), startingWith("FAIL " + scenario, output), name);
    assertEquals(
        1, startingWith("PASS " + scenario, output).size(), "ends of " + name + "-" + scenario);
    return startingWith(SAW + scenario, output).stream()
        .map(line -> line.substring(SAW.length()).replace(name + "-", ""))
        .toList();
  }

  /** Fails unless the scenario saw exactly its record, changed by the deliberate differences. */
  void compare(String scenario, List<String> record, Differences differences) {
    List<String> expected =
        startingWith(scenario, record).stream().map(differences::inKeelmq).toList();
    assertTrue(!expected.isEmpty(), scenario + " has no record: run scripts/record");
    List<String> found = of(scenario);
    for (int i = 0; i < Math.min(expected.size(), found.size()); i++) {
      assertEquals(expected.get(i), found.get(i), name);
    }
    assertEquals(expected, found, name);
  }

  DynamicTest test(String scenario) {
    return DynamicTest.dynamicTest(
        name + ": " + scenario, () -> compare(scenario, recorded(client), Differences.read()));
  }

  Stream<DynamicTest> tests() {
    return scenarios.stream().map(this::test);
  }

  static List<String> startingWith(String words, List<String> lines) {
    return lines.stream().filter(line -> line.startsWith(words + " ")).toList();
  }
}
