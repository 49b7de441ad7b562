package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.KeelClient;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ScratchCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Goal: all features of RocketMQ's own, unmodified SDKs work. Method: fetch each SDK from its
 * registry, and run its scenarios with two name servers, three brokers and two broker groups. Then
 * run the programs of {@code docs/rocketmq-sdks.md}, and kill a broker under a Remoting client.
 */
@Tag("chaos")
@Tag("system")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class SdkTest {

  /** Several at once, because SDKs wait most of the time. */
  private static final int AT_ONCE = 3;

  /** SDKs must not notice that topics are spread over several groups. */
  private static final int BROKER_GROUPS = 2;

  /** It includes the wait for a thread. */
  private static final long PATIENCE_MINUTES = 20;

  private static final Duration RECOVERED_WITHIN = Duration.ofMinutes(5);
  private static final int SLOWDOWN = 2;

  private static ScratchCluster scratch;
  private static LocalCluster cluster;
  private static KeelClient keel;
  private static ExecutorService threads;

  @BeforeAll
  static void start() throws Exception {
    scratch = ScratchCluster.create(options -> options);
    cluster = scratch.cluster();
    cluster.start(LocalCluster.START_DEADLINE);
    cluster.addGroups(BROKER_GROUPS, LocalCluster.START_DEADLINE);
    Toolchain.trust(certificates(cluster));
    keel = KeelClient.connect(cluster.endpoints());
    threads = Executors.newFixedThreadPool(AT_ONCE);
  }

  @AfterAll
  static void stop() throws IOException {
    if (threads != null) {
      threads.shutdownNow();
    }
    if (keel != null) {
      keel.close();
    }
    if (scratch != null) {
      NodeLogs.keep(scratch.cluster(), "SdkTest");
      scratch.close();
    }
  }

  /**
   * The certificates that the brokers created at their first start. Name servers do not store
   * theirs.
   */
  static String certificates(LocalCluster cluster) throws IOException {
    var all = new StringBuilder();
    for (Node broker : cluster.brokers()) {
      all.append(Files.readString(cluster.dataDir(broker).resolve("tls/server.crt")));
    }
    return all.toString();
  }

  /** Uses the addresses of name servers or of brokers, because both work. */
  private static String accessPoint(SdkRun run, LocalCluster cluster) {
    if (run.security().equals("tls")) {
      // Python's SDK expects a certificate whose name is the whole list of addresses, so it gets
      // only one.
      return run.toolchain().accessPoint(cluster.brokers().subList(0, 1));
    }
    return run.toolchain()
        .accessPoint(run.name().equals("java-508") ? cluster.brokers() : cluster.nameServers());
  }

  /** {@link JavaSdkTest} runs Java's SDK. */
  @TestFactory
  @Tag("smoke")
  List<DynamicContainer> eachSdk() {
    return scenarios(
        new SdkRun("go", Toolchain.GO, "", ""),
        new SdkRun("python", Toolchain.PYTHON, "", ""),
        new SdkRun("node", Toolchain.NODE, "", ""));
  }

  @TestFactory
  List<DynamicContainer> otherVersionsAndTlsSettings() {
    return scenarios(
        // This SDK does not use TLS by default. If it does, it verifies certificates.
        new SdkRun("python-tls", Toolchain.PYTHON, "", "tls"),
        // This SDK uses TLS by default. JavaSdkTest runs it so.
        new SdkRun("java-520-plaintext", Toolchain.JAVA, "5.2.0", "plaintext"),
        new SdkRun("java-522", Toolchain.JAVA, "5.2.2", ""),
        new SdkRun("java-508", Toolchain.JAVA, "5.0.8", ""));
  }

  /** This SDK has no push consumer, and none of the other programs of a {@link Toolchain}. */
  @TestFactory
  Stream<DynamicTest> rust() throws Exception {
    String program = CachedTool.folder("sdk-rust").resolve("scenarios").toString();
    SdkRun.createTopics(keel.admin(), "rust");
    List<String> command =
        List.of(program, cluster.nameServers().get(0).client().toString(), "rust");
    Path log = Toolchain.BUILD.resolve("rust.log");
    var outcome =
        SdkRun.Outcome.of(
            Processes.run(Toolchain.BUILD, Map.of(), log, SdkRun.RUN_WITHIN, command));
    return Stream.of("normal", "fifo", "delay", "transaction", "tag", "sql")
        .map(scenario -> DynamicTest.dynamicTest(scenario, () -> outcome.check(scenario)));
  }

  /** Starts all runs, and returns a test for each of their scenarios. */
  private static List<DynamicContainer> scenarios(SdkRun... runs) {
    Stream.of(runs).forEach(run -> run.createTopics(keel.admin()));
    return Stream.of(runs).map(SdkTest::submit).toList();
  }

  private static DynamicContainer submit(SdkRun run) {
    Future<SdkRun.Outcome> outcome = threads.submit(() -> run.run(accessPoint(run, cluster)));
    return DynamicContainer.dynamicContainer(
        run.name(),
        run.scenarios().stream()
            .map(scenario ->
                DynamicTest.dynamicTest(
                    run.name() + " " + scenario,
                    () -> result(outcome).check(scenario, () -> NodeLogs.warnings(cluster)))));
  }

  /** Throws the task's own exception, so that a missing tool skips the test. */
  private static <T> T result(Future<T> task) throws Throwable {
    try {
      return task.get(PATIENCE_MINUTES, TimeUnit.MINUTES);
    } catch (ExecutionException e) {
      throw e.getCause();
    }
  }

  @TestFactory
  Stream<DynamicTest> remotingApplications() {
    Map<String, Future<?>> remoting = RemotingApplications.start(cluster, keel.admin(), threads);
    return remoting.keySet().stream()
        .map(name -> DynamicTest.dynamicTest(name, () -> result(remoting.get(name))));
  }

  @TestFactory
  List<DynamicTest> programsOfTheDocument() throws Exception {
    keel.admin().createTopic(ClientsDoc.TOPIC, 4);
    String nameServer = cluster.nameServers().get(0).client().toString();
    var tests = new ArrayList<DynamicTest>();
    for (ClientsDoc.Program program : ClientsDoc.programs()) {
      Future<List<String>> run = threads.submit(() -> program.run(nameServer));
      tests.add(
          DynamicTest.dynamicTest(
              program.title(),
              () -> {
                List<String> output = result(run);
                assertTrue(output.contains(program.expectedLine()), output::toString);
              }));
    }
    return tests;
  }

  /** Calls may fail here. {@code scripts/chaos} checks which ones do, on a machine with time. */
  @ParameterizedTest
  @Order(Integer.MAX_VALUE)
  @ValueSource(strings = {"leader", "follower"})
  @Timeout(value = 50, unit = TimeUnit.MINUTES)
  void aRemotingClientLosesNothingWhenItsBrokerIsKilled(String role) throws Exception {
    var remoting =
        new SdkLoad.Client(
            role + "-remoting", Optional.empty(), RemotingJava.V4_9.program("Faults"));
    // The other programs must not see the kill.
    threads.shutdown();
    assertTrue(threads.awaitTermination(2 * PATIENCE_MINUTES, TimeUnit.MINUTES));
    try (var client = KeelClient.connect(cluster.endpoints());
        var load =
            new SdkLoad(cluster, client, SdkLoad.BUSY_MACHINE_TIMEOUT, SLOWDOWN, Toolchain.BUILD)) {
      var servers = KeelmqServers.atRest(cluster, client.admin());
      Node its = servers.ranked().get(0);
      servers.routeByRank();
      load.start(remoting);
      load.awaitSends();
      if (role.equals("follower")) {
        // The client keeps its route for 30 s. The next one has the same two brokers.
        servers.makeLeader(servers.ranked().get(1).id());
      }

      cluster.kill(its);
      cluster.startNode(its);
      load.awaitSends();
      load.stopSending();
      cluster.awaitReady(List.of(its), RECOVERED_WITHIN);

      SdkLoad.Result result =
          load.judge(RECOVERED_WITHIN, name -> List.of(), (name, kind) -> List.of());
      assertEquals(List.of(), result.broken(), () -> result.lines() + NodeLogs.warnings(cluster));
    }
  }
}
