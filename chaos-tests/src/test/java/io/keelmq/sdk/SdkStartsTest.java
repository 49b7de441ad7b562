package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.KeelClient;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.ScratchCluster;
import io.keelmq.v1.ConsumerGroup;
import io.keelmq.v1.ConsumerGroupKind;
import io.keelmq.v1.TopicType;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: a consumer that could never receive a message fails at its start and reports the reason,
 * and clients with a namespace find topics outside it. Clients of both protocols learn which limit
 * refuses them. Method: one program for each language.
 */
@Tag("chaos")
@Tag("long")
class SdkStartsTest {

  private static final Duration RUN_WITHIN = Duration.ofMinutes(3);

  /** Long enough for a busy machine, and shorter than the time that SDKs wait for settings. */
  private static final long QUICK_MILLIS = 8_000;

  private static final List<String> LIMITS =
      List.of("consumer-groups", "pending-per-topic", "queue-locks");

  private static ScratchCluster scratch;
  private static KeelClient client;

  private record Step(long millis, String outcome) {}

  @BeforeAll
  static void start() throws Exception {
    scratch = ScratchCluster.create(options -> options);
    scratch.cluster().start(LocalCluster.START_DEADLINE);
    client = KeelClient.connect(scratch.cluster().endpoints());
  }

  @AfterAll
  static void stop() {
    client.close();
    scratch.close();
  }

  @AfterEach
  void raiseLimits() {
    LIMITS.forEach(limit -> client.admin().setLimit(limit, 1_000));
  }

  @ParameterizedTest
  @EnumSource(Toolchain.class)
  void impossibleConsumersFailWithTheReason(Toolchain toolchain) throws Exception {
    String name = toolchain.lowerCase();
    client.admin().createTopic(name + "-starts", 1);
    useWithOffsets(name + "-offsets", name + "-starts");

    Map<String, Step> steps = run(toolchain, name);

    assertEquals(Map.of(), failed(steps, "namespace"));
    if (toolchain == Toolchain.PYTHON) {
      // Python's SDK gives up after 10 s without the server's reason.
      assertTrue(steps.get("bad-filter").outcome().startsWith("FAILED"), steps::toString);
      assertTrue(steps.get("wrong-group").outcome().startsWith("FAILED"), steps::toString);
    } else {
      assertFails(steps.get("bad-filter"), "topic " + name + "-starts: the filter");
      assertFails(steps.get("wrong-group"), name + "-offsets is of kind offset");
    }
  }

  @Test
  void theJavaSdkReportsTheLimit() throws Exception {
    lowerLimits();

    Map<String, Step> steps = run(Toolchain.JAVA, "limits");

    assertEquals(Map.of(), failed(steps, "first-timer"));
    assertReason(steps.get("second-timer"), "limit pending-per-topic (1) is reached");
    assertReason(steps.get("new-group"), "limit consumer-groups (1) is reached");
  }

  @ParameterizedTest
  @EnumSource(names = {"JAVA_4_9", "JAVA_5_5"})
  void aRemotingClientIsRefusedUntilTheLimitIsRaised(ScenarioClient remoting) throws Exception {
    lowerLimits();
    var servers = KeelmqServers.atRest(scratch.cluster(), client.admin());
    var run = ScenarioRun.of("starts", remoting, List.of("limits"), servers);

    assertEquals(List.of(), ScenarioRunner.run(List.of(run)).get(0).of("limits"));
  }

  /** Leaves space for no consumer group, one lock, and one delayed message in each topic. */
  private static void lowerLimits() {
    client.admin().createTopic("limits-starts", TopicType.DELAY, 1, Duration.ZERO);
    useWithOffsets("limits-offsets", "limits-starts");
    LIMITS.forEach(limit -> client.admin().setLimit(limit, 1));
  }

  private static Map<String, Step> run(Toolchain toolchain, String name) throws Exception {
    Map<String, Step> steps = new HashMap<>();
    for (String line :
        toolchain.run(
            name + "-starts",
            RUN_WITHIN,
            toolchain.program("starts"),
            toolchain.accessPoint(scratch.cluster().nameServers()),
            name)) {
      String[] words = line.split(" ", 3);
      if (words.length == 3 && words[1].matches("[0-9]+")) {
        steps.put(words[0], new Step(Long.parseLong(words[1]), words[2]));
      }
    }
    return steps;
  }

  private static Map<String, Step> failed(Map<String, Step> steps, String name) {
    return steps.containsKey(name) && steps.get(name).outcome().equals("OK") ? Map.of() : steps;
  }

  private static void assertReason(Step step, String reason) {
    assertTrue(step.outcome().contains(reason), step::toString);
  }

  private static void assertFails(Step step, String reason) {
    assertReason(step, reason);
    assertTrue(step.millis() < QUICK_MILLIS, step::toString);
  }

  private static void useWithOffsets(String group, String topic) {
    client
        .admin()
        .createConsumerGroup(
            ConsumerGroup.newBuilder()
                .setConsumerGroup(group)
                .setKind(ConsumerGroupKind.OFFSET)
                .build());
    client.admin().commitOffsets(group, topic, 0, Map.of(0, 0L));
  }
}
