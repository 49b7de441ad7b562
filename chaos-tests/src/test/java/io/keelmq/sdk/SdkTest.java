package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.client.KeelClient;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ScratchCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.LinkedHashMap;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;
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
class SdkTest {

  /** Several at once, because SDKs wait most of the time. */
  private static final int AT_ONCE = 3;

  /** SDKs must not notice that topics are spread over several groups. */
  private static final int BROKER_GROUPS = 2;

  /** It includes the wait for a thread. */
  private static final long PATIENCE_MINUTES = 20;

  private static final Duration RECOVERED_WITHIN = Duration.ofMinutes(5);
  private static final int SLOWDOWN = 2;

  /** Begins with the SDKs that take long to build. */
  private static final List<SdkRun> RUNS =
      List.of(
          new SdkRun("go", Toolchain.GO, "", ""),
          new SdkRun("python", Toolchain.PYTHON, "", ""),
          new SdkRun("node", Toolchain.NODE, "", ""),
          // These SDKs do not use TLS by default. If they do, they verify certificates.
          new SdkRun("python-tls", Toolchain.PYTHON, "", "tls"),
          new SdkRun("node-tls", Toolchain.NODE, "", "tls"),
          // This SDK uses TLS by default. JavaSdkTest runs it so.
          new SdkRun("java-520-plaintext", Toolchain.JAVA, "5.2.0", "plaintext"),
          new SdkRun("java-508", Toolchain.JAVA, "5.0.8", ""));

  private static ScratchCluster scratch;
  private static ExecutorService threads;
  private static final Map<SdkRun, Future<SdkRun.Outcome>> OUTCOMES = new LinkedHashMap<>();
  private static final Map<ClientsDoc.Program, Future<List<String>>> PROGRAMS =
      new LinkedHashMap<>();

  private static Map<String, Future<?>> remoting;

  @BeforeAll
  static void start() throws Exception {
    scratch = ScratchCluster.create(options -> options);
    LocalCluster cluster = scratch.cluster();
    cluster.start(LocalCluster.START_DEADLINE);
    cluster.addGroups(BROKER_GROUPS, LocalCluster.START_DEADLINE);
    Toolchain.trust(certificates(cluster));
    try (var client = KeelClient.connect(cluster.endpoints())) {
      for (SdkRun run : RUNS) {
        run.createTopics(client.admin());
      }
      client.admin().createTopic(ClientsDoc.TOPIC, 4);
      threads = Executors.newFixedThreadPool(AT_ONCE);
      remoting = RemotingApplications.start(cluster, client.admin(), threads);
    }
    for (SdkRun run : RUNS) {
      OUTCOMES.put(run, threads.submit(() -> run.run(accessPoint(run, cluster))));
    }
    for (ClientsDoc.Program program : ClientsDoc.programs()) {
      PROGRAMS.put(
          program,
          threads.submit(() -> program.run(cluster.nameServers().get(0).client().toString())));
    }
  }

  @AfterAll
  static void stop() throws IOException {
    if (threads != null) {
      threads.shutdownNow();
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
  private static String certificates(LocalCluster cluster) throws IOException {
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

  @TestFactory
  Stream<DynamicContainer> scenarios() {
    return RUNS.stream()
        .map(
            run ->
                DynamicContainer.dynamicContainer(
                    run.name(),
                    run.scenarios().stream()
                        .map(
                            scenario ->
                                DynamicTest.dynamicTest(
                                    run.name() + " " + scenario,
                                    () ->
                                        result(OUTCOMES.get(run))
                                            .check(
                                                scenario,
                                                () -> NodeLogs.warnings(scratch.cluster()))))));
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
    return remoting.keySet().stream()
        .map(name -> DynamicTest.dynamicTest(name, () -> result(remoting.get(name))));
  }

  @TestFactory
  Stream<DynamicTest> programsOfTheDocument() {
    return PROGRAMS.keySet().stream()
        .map(
            program ->
                DynamicTest.dynamicTest(
                    program.title(),
                    () -> {
                      List<String> output = result(PROGRAMS.get(program));
                      assertTrue(output.contains(program.expectedLine()), output::toString);
                    }));
  }

  /** Calls may fail here. {@code scripts/chaos} checks which ones do, on a machine with time. */
  @ParameterizedTest
  @ValueSource(strings = {"leader", "follower"})
  @Timeout(value = 50, unit = TimeUnit.MINUTES)
  void aRemotingClientLosesNothingWhenItsBrokerIsKilled(String role) throws Exception {
    var remoting =
        new SdkLoad.Client(
            role + "-remoting", Optional.empty(), RemotingJava.V4_9.program("Faults"));
    // The other programs must not see the kill.
    threads.shutdown();
    assertTrue(threads.awaitTermination(2 * PATIENCE_MINUTES, TimeUnit.MINUTES));
    LocalCluster cluster = scratch.cluster();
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
