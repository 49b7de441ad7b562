package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.keelmq.client.Admin;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;

/**
 * Runs all scenarios of {@code src/test/sdk/README.md} with one SDK in one configuration.
 *
 * @param name also the prefix of topics and groups
 * @param version of the Java SDK; empty for the others, whose version is in their sources
 * @param security tls, plaintext, or empty for the SDK's default
 */
record SdkRun(String name, Toolchain toolchain, String version, String security) {

  /** The topics of the scenarios. The name of the first topic is the name of the scenario. */
  private static final Map<String, TopicType> TOPICS =
      Map.ofEntries(
          Map.entry("normal", TopicType.NORMAL),
          Map.entry("push", TopicType.NORMAL),
          Map.entry("two-topics", TopicType.NORMAL),
          Map.entry("two-topics-2", TopicType.NORMAL),
          Map.entry("fifo", TopicType.FIFO),
          Map.entry("delay", TopicType.DELAY),
          Map.entry("transaction", TopicType.TRANSACTION),
          Map.entry("dlq", TopicType.NORMAL),
          Map.entry("tag", TopicType.NORMAL),
          Map.entry("sql", TopicType.NORMAL),
          Map.entry("priority", TopicType.PRIORITY));

  private static final List<String> SCENARIOS =
      List.of(
          "normal",
          "push",
          "two-topics",
          "fifo",
          "delay",
          "transaction",
          "dlq",
          "tag",
          "sql",
          "priority",
          "lite-order",
          "lite-takeover",
          "lite-suspend");

  private static final int QUEUES = 4;
  private static final int DLQ_AFTER = 2;
  static final Duration RUN_WITHIN = Duration.ofMinutes(3);

  /** The result of each scenario: PASS, FAIL or SKIP, and details. */
  record Outcome(Map<String, String> lines) {

    static Outcome of(List<String> output) {
      var lines = new HashMap<String, String>();
      for (String line : output) {
        String[] words = line.split(" ", 3);
        if (words.length == 3 && line.matches("(PASS|FAIL|SKIP) .*")) {
          lines.put(words[1], words[0] + " " + words[2]);
        }
      }
      return new Outcome(lines);
    }

    void check(String scenario) {
      check(scenario, () -> "");
    }

    /**
     * @param context is added to the message of a failure
     */
    void check(String scenario, Supplier<String> context) {
      String line = lines.get(scenario);
      assertNotNull(line, "the scenario has no result in " + lines);
      assumeTrue(!line.startsWith("SKIP"), line);
      assertTrue(line.startsWith("PASS"), () -> line + context.get());
    }
  }

  /** Java has its lite scenarios in another program, which its older versions cannot compile. */
  List<String> scenarios() {
    return SCENARIOS.stream()
        .filter(scenario -> toolchain != Toolchain.JAVA || !isLite(scenario))
        .toList();
  }

  private static boolean isLite(String scenario) {
    return scenario.startsWith("lite-");
  }

  void createTopics(Admin admin) {
    scenarios().stream()
        .filter(SdkRun::isLite)
        .forEach(scenario -> LiteSetup.ofScenario(name + "-" + scenario).create(admin));
    createTopics(admin, name);
  }

  /** Those of the scenarios without lite topics, and their groups. */
  static void createTopics(Admin admin, String name) {
    TOPICS.forEach(
        (topic, type) -> admin.createTopic(name + "-" + topic, type, QUEUES, Duration.ZERO));
    admin.createConsumerGroup(lease(name + "-fifo").setFifo(true).build());
    admin.createConsumerGroup(lease(name + "-dlq").setMaxAttempts(DLQ_AFTER).build());
  }

  private static ConsumerGroup.Builder lease(String group) {
    return ConsumerGroup.newBuilder().setConsumerGroup(group).setKind(ConsumerGroupKind.LEASE);
  }

  Outcome run(String endpoints) throws IOException, InterruptedException {
    toolchain.prepare();
    List<String> command = toolchain.program("scenarios", version);
    return Outcome.of(toolchain.run(name, RUN_WITHIN, command, endpoints, name, security));
  }
}
