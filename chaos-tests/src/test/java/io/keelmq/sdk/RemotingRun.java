package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.KeelClient;
import io.keelmq.client.OutgoingMessage;
import io.keelmq.client.Producer;
import io.keelmq.client.ReadMessage;
import io.keelmq.client.Reader;
import io.keelmq.local.LocalCluster;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/**
 * Runs the scenarios of {@code src/test/remoting/README.md} with one version of the Java client,
 * and compares them with their records. Those without a record check their results themselves.
 *
 * @param name the prefix of topics and groups
 * @param environment of the program
 */
record RemotingRun(String name, ScenarioClient client, Map<String, String> environment) {

  private static final String QUESTION_ID = "question-1";

  /** Runs the program, and returns a test for each of its results. */
  Stream<DynamicTest> tests(LocalCluster cluster, KeelClient keel) throws Exception {
    var servers = KeelmqServers.atRest(cluster, keel.admin());
    servers.createTopic(name + "-mixed");
    ask(keel);
    var scenarios = new ArrayList<>(client.scenarios());
    scenarios.addAll(withoutRecords());
    Observations seen =
        ScenarioRunner.run(List.of(new ScenarioRun(name, client, scenarios, servers, environment)))
            .get(0);
    var tests = new ArrayList<>(client.scenarios().stream().map(seen::test).toList());
    for (String each : withoutRecords()) {
      tests.add(DynamicTest.dynamicTest(each, () -> assertEquals(List.of(), seen.of(each))));
    }
    tests.add(DynamicTest.dynamicTest("mixed: the answer", () -> checkAnswer(keel)));
    return tests.stream();
  }

  private List<String> withoutRecords() {
    var scenarios = new ArrayList<>(List.of("mixed", "late"));
    if (client != ScenarioClient.JAVA_4_5) {
      scenarios.add("late-lite");
    }
    if (client.recordedWith() == ScenarioClient.JAVA_5_5) {
      scenarios.add("pop-dead");
    }
    if (environment.containsKey("ACCESS_KEY")) {
      scenarios.add("denied");
    }
    return scenarios;
  }

  private void ask(KeelClient keel) {
    try (Producer producer = keel.producer().open()) {
      producer.sendSync(
          OutgoingMessage.builder(name + "-mixed")
              .messageId(QUESTION_ID)
              .tag("question")
              .key("sounding")
              .property("unit", "fathoms")
              .body("how deep?")
              .build());
    }
  }

  private void checkAnswer(KeelClient keel) {
    var answers = new ArrayList<List<Object>>();
    try (Reader reader = keel.reader(name + "-mixed").follow(false).open()) {
      for (ReadMessage message : reader) {
        if (message.tag().equals("answer")) {
          answers.add(List.of(message.bodyText(), message.keys(), message.properties()));
        }
      }
    }
    assertEquals(
        List.of(List.of("five ".repeat(2_000), List.of("depth"), Map.of("asked", QUESTION_ID))),
        answers);
  }
}
