package io.keelmq.bench.size;

import io.keelmq.bench.load.ClusterBench;
import io.keelmq.client.KeelClient;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.Node;
import io.keelmq.local.ProcessStatus;
import io.keelmq.local.ScratchCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;

/**
 * Measures whether the work of a broker follows what changes, and not what is stored or connected.
 * Each row has a cluster of its own. The exit code is 1 if a requirement is missed. Needs Linux.
 */
@Command(
    name = "size",
    showDefaultValues = true,
    description =
        "Costs of a large cluster against those at a tenth of its size, and which requirements it meets.")
public final class SizeBench implements Callable<Integer> {

  /** Of each server, after a row has failed. */
  private static final int LOG_LINES = 10;

  enum Row {
    STORED,
    DELAYED,
    IDLE_REMOTING,
    IDLE_SDK,
    TOPICS,
    BACKLOG,
    STEADY;

    @Override
    public String toString() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  @Option(names = "--rows", split = ",", paramLabel = "ROW", description = "What to measure.")
  List<Row> rows = List.of(Row.values());

  @Option(
      names = "--scale",
      paramLabel = "FACTOR",
      description = "Multiplies all sizes; above 0, and at most 1.")
  double scale = 1;

  @Option(
      names = "--brokers",
      paramLabel = "N",
      description = "1, 3 or 5. With 1, failovers and rebuilds are skipped.")
  int brokers = 3;

  @Option(
      names = "--servers",
      showDefaultValue = Visibility.NEVER,
      paramLabel = "FOLDER",
      description = "Take the servers from this distribution of KeelMQ.")
  Optional<Path> servers = Optional.empty();

  @Option(names = "--set", paramLabel = "KEY=VALUE", description = "A setting of the brokers.")
  Map<String, String> settings = Map.of();

  @Option(
      names = "--seconds",
      paramLabel = "N",
      description = "Length of a measurement, and of its warm-up.")
  int seconds = 30;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      description = "The longest wait for one result.")
  int waitSeconds = 600;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORMAT",
      description = "table, or json: a line for each figure.")
  SizeReport.Format format = SizeReport.Format.TABLE;

  @Override
  public Integer call() {
    require(scale > 0 && scale <= 1, "--scale must be above 0, and at most 1");
    require(Set.of(1, 3, 5).contains(brokers), "--brokers must be 1, 3 or 5");
    require(seconds > 0 && waitSeconds > 0, "--seconds and --wait must be 1 or more");
    require(
        ProcessStatus.bytesRead(ProcessHandle.current().pid()).isPresent(),
        "size needs Linux, with /proc/PID/io");
    var plan =
        new Trial.Plan(
            servers.map(Distribution::at).orElseGet(Distribution::find),
            scale,
            Duration.ofSeconds(seconds),
            Duration.ofSeconds(waitSeconds));
    var report = new SizeReport(format, System.out::println);
    for (Row row : rows) {
      report.beginRow(row.toString());
      try (var scratch = ScratchCluster.create(standard -> options(standard, plan, row))) {
        measure(row, scratch.cluster(), plan, report);
      }
    }
    return report.allMet() ? 0 : 1;
  }

  private ClusterOptions options(ClusterOptions standard, Trial.Plan plan, Row row) {
    var all =
        new HashMap<String, String>(
            switch (row) {
              case STORED -> StoredRow.SETTINGS;
              case BACKLOG -> BacklogRow.SETTINGS;
              default -> Map.of();
            });
    all.put("memory", Trial.MEMORY_MIB + "MiB");
    all.putAll(settings);
    return new ClusterOptions(
        standard.dir(),
        plan.servers(),
        brokers,
        1,
        standard.ports(),
        all,
        List.of(),
        Map.of(),
        Optional.empty());
  }

  private static void measure(Row row, LocalCluster cluster, Trial.Plan plan, SizeReport report) {
    try {
      cluster.start(plan.patience());
      ClusterBench.awaitNewestLevel(cluster);
      try (var client =
          KeelClient.builder()
              .endpoints(cluster.endpoints())
              .callTimeout(plan.patience())
              .build()) {
        measure(row, new Trial(plan, cluster, client, report));
      }
    } catch (RuntimeException e) {
      // A cluster that breaks at its size is a result, and the other rows still run.
      report.fail(e instanceof ClusterFailure ? e.getMessage() : e.toString());
      for (Node node : cluster.nodes()) {
        cluster.tail(node, LOG_LINES).forEach(line -> System.err.println(node.id() + ": " + line));
      }
    } finally {
      cluster.killEverything();
    }
  }

  private static void measure(Row row, Trial trial) {
    switch (row) {
      case STORED -> new StoredRow(trial).measure();
      case DELAYED -> new DelayedRow(trial).measure();
      case IDLE_REMOTING -> new IdleRow(trial, 5_000, RemotingConsumer::new).measure();
      case IDLE_SDK -> new IdleRow(trial, 2_000, SdkConsumer::new).measure();
      case TOPICS -> new TopicsRow(trial).measure();
      case BACKLOG -> new BacklogRow(trial).measure();
      case STEADY -> new SteadyRow(trial).measure();
    }
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new ClusterFailure(ClusterFailure.Kind.USAGE, otherwise);
    }
  }
}
