package io.keelmq.sdk;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.bench.access.SecureSetup;
import io.keelmq.client.KeelClient;
import io.keelmq.local.ScratchCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Goal: with each official SDK, a team can use its own topics, and is told why it cannot use those
 * of another team. Method: each language has a team, and tries the topic and the consumer group of
 * the team bank.
 */
@Tag("chaos")
@Tag("system")
class SdkTeamsTest {

  private static final Duration DEADLINE = Duration.ofMinutes(4);
  private static final String SECRET = "correct-horse";

  @TempDir private static Path folder;
  private static ScratchCluster scratch;
  private static KeelClient root;

  @BeforeAll
  static void start() throws IOException {
    SecureSetup setup = SecureSetup.in(folder);
    // The SDKs trust different things, so they keep their defaults.
    Map<String, String> users =
        Map.of("users.file", setup.file("users"), "users.key.file", setup.file("users.key"));
    scratch = ScratchCluster.create(options -> options.withBrokers(1).withBrokerSettings(users));
    SecureSetup.start(scratch.cluster(), 1, DEADLINE, setup.plainVariables());
    root =
        KeelClient.builder()
            .endpoints(scratch.cluster().endpoints())
            .callTimeout(DEADLINE)
            .user(SecureSetup.ROOT, setup.rootSecret())
            .build();
    root.admin().createTopic("bank-t", 1);
  }

  @AfterAll
  static void stop() throws IOException {
    NodeLogs.keep(scratch.cluster(), "SdkTeamsTest");
    root.close();
    scratch.close();
  }

  @ParameterizedTest
  @EnumSource(Toolchain.class)
  void aTeamUsesOnlyItsOwn(Toolchain toolchain) throws Exception {
    List<String> command = toolchain.program("teams");
    String team = toolchain.lowerCase();
    SecureSetup.createTeam(scratch.cluster(), root, team, SECRET);
    root.admin().createTopic(team + "-t", 1);

    List<String> lines =
        toolchain.run(
            team + "-teams",
            DEADLINE,
            command,
            toolchain.accessPoint(scratch.cluster().brokers()),
            team,
            SECRET,
            "bank");

    assertTrue(lines.containsAll(List.of("send-own OK", "receive-own OK")), lines::toString);
    Map.of(
            "send-other",
            "Topic:bank-t",
            "receive-other",
            "Topic:bank-t",
            "other-group",
            "Sub on Group:bank-g")
        .forEach((step, reason) ->
            assertTrue(
                lines.stream()
                    .anyMatch(line ->
                        line.startsWith(step + " FAILED")
                            && (line.contains(reason) || hidesTheReason(toolchain, line))),
                () -> step + ": " + lines));
    Path audit = scratch.cluster().dataDir(scratch.cluster().leader()).resolve("audit/audit.log");
    await("the audit log has the refusal")
        .atMost(DEADLINE)
        .until(() ->
            Files.readString(audit)
                .contains(
                    "user " + team + " at 127.0.0.1 needs Pub or Sub or Get on Topic:bank-t"));
    assertEquals(0, root.admin().describeTopic("bank-t").getQueues(0).getEndOffset());
    assertTrue(
        root.admin().consumerGroups().stream()
            .noneMatch(group -> group.getConsumerGroup().equals("bank-g")));
  }

  /** These SDKs replace the error of a route query with their own. */
  private static boolean hidesTheReason(Toolchain toolchain, String line) {
    return (toolchain == Toolchain.PYTHON && line.contains("failed to fetch topic:bank-t route"))
        || (toolchain == Toolchain.NODE && line.contains("Failed to fetch topic routes"));
  }
}
