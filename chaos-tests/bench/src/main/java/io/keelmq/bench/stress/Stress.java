package io.keelmq.bench.stress;

import io.keelmq.client.KeelClient;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ReachedLevels;
import io.keelmq.local.ScratchCluster;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

/**
 * The program behind {@code scripts/stress}. Each case has a new cluster, so that it has its own
 * peaks.
 */
@Command(
    name = "stress",
    showDefaultValues = true,
    description =
        "Puts more load on a broker group than fits into its memory. Runs one case after the other, each"
            + " on a new cluster on this machine. Exit code 0 only if no broker ended, no call"
            + " failed with a code that must not be retried, and /ready matched the results of the"
            + " callers.")
public final class Stress implements Callable<Integer> {

  private static final Duration LONGEST = Duration.ofHours(1);

  @CommandLine.Spec CommandLine.Model.CommandSpec spec;

  @Option(
      names = "--cases",
      split = ",",
      paramLabel = "CASE",
      description =
          "Only these of: small, large, producers, unary, remoting, sdks, remoting-async,"
              + " sdks-async, readers, follower, pollers, backlog, all.")
  List<String> names = StressCase.labels();

  @Option(names = "--seconds", defaultValue = "180", description = "Seconds of load in each case.")
  int seconds;

  @Option(
      names = "--backlog",
      defaultValue = "1000000",
      description = "Number of old messages in the case backlog.")
  long backlog;

  @Option(names = "--json", description = "Print one JSON object instead of tables.")
  boolean json;

  @Override
  public Integer call() {
    if (seconds < 1 || seconds > LONGEST.toSeconds()) {
      throw new ParameterException(
          spec.commandLine(), "--seconds " + seconds + ": expected 1 to " + LONGEST.toSeconds());
    }
    if (backlog < 1) {
      throw new ParameterException(
          spec.commandLine(), "--backlog " + backlog + ": expected 1 or more");
    }
    var results = new ArrayList<CaseResult>();
    for (StressCase each : cases()) {
      say("%s: %s", each.label(), each.title());
      long beganNanos = System.nanoTime();
      results.add(run(each));
      say("  took %.0f s", (System.nanoTime() - beganNanos) / 1e9);
    }
    var report = new StressReport(results);
    System.out.println(json ? report.json() : report.text());
    return report.held() ? 0 : 1;
  }

  private List<StressCase> cases() {
    return names.stream()
        .map(
            name ->
                Arrays.stream(StressCase.values())
                    .filter(each -> each.label().equals(name))
                    .findFirst()
                    .orElseThrow(
                        () ->
                            new ParameterException(
                                spec.commandLine(),
                                "--cases %s: expected some of %s"
                                    .formatted(name, String.join(",", StressCase.labels())))))
        .toList();
  }

  private CaseResult run(StressCase stressCase) {
    try (var scratch = ScratchCluster.create(options -> options)) {
      LocalCluster cluster = scratch.cluster();
      cluster.start(LocalCluster.START_DEADLINE);
      try (var client = KeelClient.connect(cluster.endpoints())) {
        // A new group accepts topics with a size limit only after its level has risen.
        ReachedLevels.await(client, LocalCluster.START_DEADLINE);
        CaseResult result = press(stressCase, cluster, client);
        List<String> problems = StressJudge.problems(result);
        problems.forEach(problem -> say("  %s", problem));
        if (!problems.isEmpty()) {
          keepLogs(cluster);
        }
        return result;
      }
    }
  }

  private CaseResult press(StressCase stressCase, LocalCluster cluster, KeelClient client) {
    var tally = new Tally();
    try (var watch = new BrokerMonitor(cluster, tally)) {
      var stage = new LoadContext(cluster, client, tally, watch, backlog, stressCase.delivery());
      stage.createTopic(BrokerMonitor.TOPIC, 1, 0);
      List<Load> loads = new ArrayList<>(stressCase.loads(stage));
      loads.forEach(Load::prepare);
      watch.start();
      long beganNanos = System.nanoTime();
      loads.forEach(Load::start);
      Waiting.pause(Duration.ofSeconds(seconds));
      double took = (System.nanoTime() - beganNanos) / 1e9;
      long bytes = tally.bytes();
      Collections.reverse(loads);
      loads.forEach(load -> close(load, tally));
      watch.end();
      return new CaseResult(
          stressCase.label(),
          took,
          tally.messages(),
          bytes,
          tally.failures(),
          watch.samples(),
          watch.peaks(),
          tally.counts());
    }
  }

  /** A load that does not end in time is reported as a failure of the case. */
  private static void close(Load load, Tally tally) {
    try {
      load.close();
    } catch (ClusterFailure e) {
      tally.failed("CLUSTER", false, e.getMessage());
    }
  }

  private static void keepLogs(LocalCluster cluster) {
    try {
      Path folder = Files.createTempDirectory("keelmq-stress-logs-");
      for (Node node : cluster.nodes()) {
        Path log = cluster.logFile(node);
        Files.copy(log, folder.resolve(log.getFileName()), StandardCopyOption.REPLACE_EXISTING);
      }
      say("  the logs of the case are in %s", folder);
    } catch (IOException e) {
      throw new UncheckedIOException("cannot keep the logs", e);
    }
  }

  private static void say(String format, Object... values) {
    System.err.println(String.format(Locale.ROOT, format, values));
  }
}
