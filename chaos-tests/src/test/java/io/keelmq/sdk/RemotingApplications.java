package io.keelmq.sdk;

import static org.junit.jupiter.api.Assertions.assertAll;

import io.keelmq.client.Admin;
import io.keelmq.local.LocalCluster;
import io.keelmq.remoting.BrokerNames;
import io.keelmq.v1.TopicType;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;

/**
 * The frameworks and tools that use the Remoting protocol, with the scenarios of {@code
 * src/test/remoting/README.md}, and the programs of the manual. Owned by one thread.
 */
final class RemotingApplications {

  private static final Path SOURCES = Toolchain.MODULE.resolve("src/test/remoting");
  private static final int QUEUES = 4;
  private static final Duration RUN_WITHIN = Duration.ofMinutes(8);

  private static final List<String> SPRING = List.of("sync", "orderly", "delay", "transaction");

  private final LocalCluster cluster;
  private final ExecutorService threads;
  private final Map<String, Future<?>> runs = new LinkedHashMap<>();

  private RemotingApplications(LocalCluster cluster, ExecutorService threads) {
    this.cluster = cluster;
    this.threads = threads;
  }

  /** Creates the topics, and starts the programs. The future of a program fails if it does. */
  static Map<String, Future<?>> start(LocalCluster cluster, Admin admin, ExecutorService threads) {
    var topics = new ArrayList<>(List.of(RemotingDoc.TOPIC, BrokerNames.TRACE_TOPIC));
    SPRING.forEach(scenario -> topics.add("spring-" + scenario));
    topics.addAll(List.of("stream-function", "stream-function-results"));
    topics.forEach(topic -> admin.createTopic(topic, TopicType.MIXED, QUEUES, Duration.ZERO));

    var all = new RemotingApplications(cluster, threads);
    all.submit("mqadmin4", List.of("commands"), () -> RemotingJava.V4_9.program("Administering"));
    all.submit("mqadmin5", List.of("commands"), () -> RemotingJava.V5_5.program("Administering"));
    all.submit("spring", SPRING, () -> framework("spring", "SpringScenarios"));
    all.submit("stream", List.of("function"), () -> framework("stream", "StreamScenarios"));
    RemotingDoc.TITLES.forEach(all::submitFromManual);
    return all.runs;
  }

  /**
   * @param name the prefix of topics and groups
   * @param program builds the program, and returns its command
   */
  private void submit(String name, List<String> scenarios, Callable<List<String>> program) {
    runs.put(name, threads.submit(() -> run(name, scenarios, program.call())));
  }

  private void submitFromManual(String title) {
    Callable<Void> run =
        () -> {
          RemotingDoc.run(title, cluster.nameServers());
          return null;
        };
    runs.put("remoting.md: " + title, threads.submit(run));
  }

  private SdkRun.Outcome run(String name, List<String> scenarios, List<String> program)
      throws IOException, InterruptedException {
    var command = new ArrayList<>(program);
    command.addAll(List.of(Toolchain.JAVA.accessPoint(cluster.nameServers()), name));
    command.addAll(scenarios);
    Path log = Toolchain.BUILD.resolve(name + ".log");
    SdkRun.Outcome outcome =
        SdkRun.Outcome.of(
            Processes.run(Toolchain.BUILD, Toolchain.GO.environment(), log, RUN_WITHIN, command));
    assertAll(
        scenarios.stream().map(scenario -> () -> outcome.check(scenario, () -> " in " + scenario)));
    return outcome;
  }

  private static List<String> framework(String name, String mainClass)
      throws IOException, InterruptedException {
    Path source = SOURCES.resolve(name).resolve(mainClass + ".java");
    return RemotingJava.program("remoting-" + name, source, mainClass);
  }
}
