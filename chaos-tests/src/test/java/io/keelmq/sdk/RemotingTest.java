package io.keelmq.sdk;

import io.keelmq.bench.access.SecureSetup;
import io.keelmq.client.KeelClient;
import io.keelmq.local.ScratchCluster;
import io.keelmq.v1.AccessRule.Action;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/**
 * Goal: the oldest and the newest Remoting client work for a team that has rights on its own names
 * only. Method: each runs all its scenarios with signed requests, the newest also with TLS and the
 * binary header. {@link JavaSdkTest} runs client 4.9 with several brokers and broker groups.
 */
@Tag("chaos")
@Tag("system")
class RemotingTest {

  private static final Duration DEADLINE = Duration.ofMinutes(4);
  private static final String SECRET = "correct-horse";

  @TempDir private static Path folder;
  private static ScratchCluster scratch;
  private static KeelClient root;

  @BeforeAll
  static void start() throws IOException {
    SecureSetup setup = SecureSetup.in(folder);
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
  }

  @AfterAll
  static void stop() throws IOException {
    NodeLogs.keep(scratch.cluster(), "RemotingTest");
    root.close();
    scratch.close();
  }

  @TestFactory
  Stream<DynamicTest> theOldestClient() throws Exception {
    return asTeam("oldest", ScenarioClient.JAVA_4_5, "-Dtls.enable=false");
  }

  @TestFactory
  @Tag("smoke")
  Stream<DynamicTest> theNewestClient() throws Exception {
    return asTeam(
        "newest", ScenarioClient.JAVA_5_5, "-Dtls.enable=true -Drocketmq.serialize.type=ROCKETMQ");
  }

  @TestFactory
  Stream<DynamicTest> itsPatchRelease() throws Exception {
    return asTeam("patched", ScenarioClient.JAVA_5_5_1, "-Dtls.enable=false");
  }

  private static Stream<DynamicTest> asTeam(String team, ScenarioClient client, String options)
      throws Exception {
    SecureSetup.createTeam(scratch.cluster(), root, team, SECRET);
    root.admin()
        .changeAccess(SecureSetup.rules(team, false, Action.SUB, "Topic:%DLQ%" + team + "-*"));
    root.admin()
        .changeAccess(
            SecureSetup.rules(team, false, Action.PUB, "Topic:DefaultCluster_REPLY_TOPIC"));
    SecureSetup.awaitChanges(scratch.cluster(), root);
    var environment = Map.of("ACCESS_KEY", team, "SECRET", SECRET, "JAVA_TOOL_OPTIONS", options);
    return new RemotingRun(team, client, environment).tests(scratch.cluster(), root);
  }
}
