package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.client.KeelClient;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ScratchCluster;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: RocketMQ's unmodified Java clients of both protocols work with the distribution, and the
 * SDK loses nothing when the leader dies. Method: one cluster of real processes with two broker
 * groups. The SDK runs its scenarios there, and it sends and consumes through a {@code kill -9} of
 * the leader.
 */
@Tag("chaos")
class JavaSdkTest {

  /** SDKs must not notice that topics are spread over several groups. */
  private static final int BROKER_GROUPS = 2;

  private static final Duration DRAIN_WITHIN = Duration.ofMinutes(3);

  private static ScratchCluster scratch;
  private static LocalCluster cluster;
  private static KeelClient client;

  @BeforeAll
  static void start() {
    scratch = ScratchCluster.create(options -> options);
    cluster = scratch.cluster();
    client = KeelClient.connect(cluster.endpoints());
    cluster.start(LocalCluster.START_DEADLINE);
    cluster.addGroups(BROKER_GROUPS, LocalCluster.START_DEADLINE);
  }

  @AfterAll
  static void stop() throws IOException {
    client.close();
    NodeLogs.keep(cluster, "JavaSdkTest");
    scratch.close();
  }

  @TestFactory
  Stream<DynamicTest> scenarios() throws Exception {
    // This SDK uses TLS by default.
    var run = new SdkRun("scenario", Toolchain.JAVA, Toolchain.JAVA_VERSION, "");
    run.createTopics(client.admin());

    SdkRun.Outcome outcome = run.run(Toolchain.JAVA.accessPoint(cluster.nameServers()));

    return run.scenarios().stream()
        .map(scenario -> DynamicTest.dynamicTest(scenario, () -> outcome.check(scenario)));
  }

  @TestFactory
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  Stream<DynamicTest> remotingScenarios() throws Exception {
    return new RemotingRun("remoting", ScenarioClient.JAVA_4_9, Map.of()).tests(cluster, client);
  }

  /** The simple consumer has no record, because RocketMQ 5.5.0 does not serve it. */
  @TestFactory
  Stream<DynamicTest> liteScenarios() throws Exception {
    ScenarioClient sdk = ScenarioClient.JAVA_SDK;
    List<String> all = Stream.concat(sdk.scenarios().stream(), Stream.of("lite-simple")).toList();
    var run = ScenarioRun.of("lite", sdk, all, KeelmqServers.atRest(cluster, client.admin()));
    Observations seen = ScenarioRunner.run(List.of(run)).get(0);
    List<String> simple = List.of("lite-simple received: [a0, a0, a0, a0, a1]");
    return Stream.concat(
        sdk.scenarios().stream().map(seen::test),
        Stream.of(
            DynamicTest.dynamicTest(
                "lite-simple", () -> assertEquals(simple, seen.of("lite-simple")))));
  }

  @TestFactory
  Stream<DynamicTest> aPushConsumerGetsTheOrderedSendsOfARemotingProducerInOrder()
      throws Exception {
    ScenarioClient sdk = ScenarioClient.JAVA_SDK_FIFO;
    var servers = KeelmqServers.atRest(cluster, client.admin());
    var run = ScenarioRun.of("fifo", sdk, sdk.scenarios(), servers);

    return ScenarioRunner.run(List.of(run)).get(0).tests();
  }

  @Test
  void sendsAndConsumesThroughAKillOfTheLeader() throws Exception {
    try (var load =
        new SdkLoad(cluster, client, SdkLoad.BUSY_MACHINE_TIMEOUT, 1, Toolchain.BUILD)) {
      load.start(SdkLoad.Client.of(Toolchain.JAVA));
      load.awaitSends();

      Node leader = cluster.leader();
      cluster.kill(leader);
      load.awaitSends();
      load.stopSending();
      cluster.startNode(leader);
      cluster.awaitReady(List.of(leader), LocalCluster.START_DEADLINE);

      SdkLoad.Result result =
          load.judge(DRAIN_WITHIN, name -> SdkLoad.RETRIED, (name, kind) -> List.of());
      assertEquals(List.of(), result.broken(), result.lines()::toString);
    }
  }
}
