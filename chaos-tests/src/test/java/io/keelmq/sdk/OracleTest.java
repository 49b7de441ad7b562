package io.keelmq.sdk;

import io.keelmq.client.KeelClient;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ScratchCluster;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;

/**
 * Goal: applications see with KeelMQ what they saw with RocketMQ, also while their topics move and
 * brokers fail. Method: run the scenarios on three brokers, and compare them with their records.
 * {@link JavaSdkTest} and {@link RemotingTest} compare the Java clients on topics that do not move.
 */
@Tag("chaos")
@Tag("system")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class OracleTest {

  private static final List<ScenarioClient> JAVA =
      List.of(ScenarioClient.JAVA_4_9, ScenarioClient.JAVA_5_5);
  private static final List<ScenarioClient> OTHERS =
      List.of(ScenarioClient.GO, ScenarioClient.PYTHON);

  private static ScratchCluster scratch;
  private static LocalCluster cluster;
  private static KeelClient keel;

  @BeforeAll
  static void start() {
    var settings = new HashMap<String, String>();
    settings.put("raft.election.timeout", "5s");
    settings.put("remoting.drain", "0s");
    scratch = ScratchCluster.create(options -> options.withBrokerSettings(settings));
    cluster = scratch.cluster();
    keel =
        KeelClient.builder()
            .endpoints(cluster.endpoints())
            .callTimeout(ScenarioServers.WITHIN)
            .build();
    cluster.start(2, ScenarioServers.WITHIN);
  }

  @AfterAll
  static void stop() throws IOException {
    keel.close();
    NodeLogs.keep(cluster, "OracleTest");
    scratch.close();
  }

  @TestFactory
  @Order(1)
  Stream<DynamicTest> javaAndMqadminWhileTopicsMove() throws Exception {
    var runs = new ArrayList<ScenarioRun>();
    for (ScenarioClient client : JAVA) {
      var scenarios = new ArrayList<>(client.scenarios());
      scenarios.add("mqadmin");
      runs.add(ScenarioRun.of("moving", client, scenarios, topicsIn("g0")));
    }
    return compare(runs.stream());
  }

  @TestFactory
  @Order(2)
  Stream<DynamicTest> goAndPythonWithAndWithoutMoves() throws Exception {
    var atRest = KeelmqServers.atRest(cluster, keel.admin());
    return compare(
        OTHERS.stream()
            .flatMap(client ->
                Stream.of(
                    ScenarioRun.of("resting", client, client.scenarios(), atRest),
                    ScenarioRun.of("moving", client, client.scenarios(), topicsIn("g0")))));
  }

  @TestFactory
  @Order(3)
  Stream<DynamicTest> aMessageIsSentAgainAfterARestart() throws Exception {
    return compare(
        JAVA.stream()
            .map(client -> ScenarioRun.of("restart", client, List.of("switch"), topicsIn("g0"))));
  }

  /** The clients keep their broker and their list of members. Only their offsets are missing. */
  @TestFactory
  @Order(4)
  Stream<DynamicTest> consumersStartWhileTheirBrokerGroupIsDown() throws Exception {
    var servers = KeelmqServers.atRest(cluster, keel.admin());
    Node host = servers.ranked().get(2);
    keel.admin().addBrokerGroup("g2", List.of(host.id()), 1, ScenarioServers.WITHIN);
    // The last broker is in no route while another one leads a group. The balancer keeps that so:
    // it gives each broker one of the three groups.
    servers.routeByRank();

    return compare(
        Stream.concat(JAVA.stream(), OTHERS.stream())
            .map(client -> ScenarioRun.of("down", client, List.of("outage"), topicsIn("g2"))));
  }

  /** These settings would change the other scenarios, so they have a broker of their own. */
  @TestFactory
  @Order(5)
  Stream<DynamicTest> settingsMeanWhatTheyMeanInRocketmq() throws Exception {
    var settings =
        Map.of(
            "remoting.create.topics",
            "on",
            "remoting.delay.levels",
            ScenarioServers.DELAY_LEVELS,
            "remoting.check.first",
            "1s",
            "transaction.check.interval",
            "1s",
            "remoting.drain",
            "0s");
    try (var single =
            ScratchCluster.create(options -> options.withBrokers(1).withBrokerSettings(settings));
        var own = KeelClient.connect(single.cluster().endpoints())) {
      single.cluster().start(ScenarioServers.WITHIN);
      var servers = KeelmqServers.atRest(single.cluster(), own.admin());
      return compare(
          JAVA.stream().map(client -> ScenarioRun.of("set", client, List.of("settings"), servers)));
    }
  }

  @TestFactory
  @Order(0)
  Stream<DynamicTest> toolsAskAboutWhatIsMissingEmptyOrNew() throws Exception {
    var servers = KeelmqServers.atRest(cluster, keel.admin());
    return compare(
        Stream.concat(JAVA.stream(), Stream.of(ScenarioClient.JAVA_5_5_1))
            .map(client -> ScenarioRun.of("tools", client, client.toolScenarios(), servers)));
  }

  private static ScenarioServers topicsIn(String group) {
    return new KeelmqServers(cluster, keel.admin(), List.of(group), true);
  }

  private static Stream<DynamicTest> compare(Stream<ScenarioRun> runs) throws Exception {
    return ScenarioRunner.run(runs.toList()).stream().flatMap(Observations::tests);
  }
}
