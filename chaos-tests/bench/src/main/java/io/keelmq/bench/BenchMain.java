package io.keelmq.bench;

import io.keelmq.bench.access.FairnessBench;
import io.keelmq.bench.access.ManyClientsBench;
import io.keelmq.bench.access.SecurityCostBench;
import io.keelmq.bench.compare.CompareBench;
import io.keelmq.bench.growth.IdleBench;
import io.keelmq.bench.growth.LostMajorityBench;
import io.keelmq.bench.growth.ScalingBench;
import io.keelmq.bench.load.MachineLoad;
import io.keelmq.bench.recovery.FailoverBench;
import io.keelmq.bench.size.SizeBench;
import io.keelmq.bench.stress.Stress;
import io.keelmq.local.ClusterFailure;
import io.keelmq.local.Distribution;
import io.keelmq.local.LocalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Option;

/** The program of {@code scripts/bench}. */
@Command(
    name = "bench",
    subcommands = {
      CompareBench.class,
      FailoverBench.class,
      FairnessBench.class,
      IdleBench.class,
      LostMajorityBench.class,
      ManyClientsBench.class,
      ScalingBench.class,
      SecurityCostBench.class,
      SizeBench.class,
      Stress.class
    },
    showDefaultValues = true,
    description =
        "Starts clusters on this machine, measures them in turn, and writes a table, JSON and a plot. Each command measures one other subject.")
public final class BenchMain implements Callable<Integer> {

  @Option(names = "--loads", split = ",", paramLabel = "LOAD", description = "What to measure.")
  List<Scenario> scenarios = List.of(Scenario.values());

  @Option(names = "--rounds", paramLabel = "N", description = "Measurements of each load.")
  int rounds = 5;

  @Option(names = "--seconds", paramLabel = "N", description = "Length of a measurement.")
  int seconds = 5;

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      description = "Load before the first measurement.")
  int warmUpSeconds = 25;

  @Option(
      names = "--groups",
      paramLabel = "N",
      description = "Above 1: compare with this many broker groups on the same brokers.")
  int groups = 1;

  @Option(
      names = "--versus",
      paramLabel = "KEY=VALUE",
      description = "Compare with brokers that have this setting. May be repeated.")
  Map<String, String> versus = Map.of();

  @Option(
      names = "--baseline",
      showDefaultValue = Visibility.NEVER,
      paramLabel = "FOLDER",
      description = "Compare with this distribution of KeelMQ.")
  Optional<Path> baseline = Optional.empty();

  @Option(
      names = "--against",
      showDefaultValue = Visibility.NEVER,
      paramLabel = "FOLDER",
      description =
          "Compare with other brokers. The harness in this folder measures both sides, with its own times.")
  Optional<Path> against = Optional.empty();

  @Option(
      names = "--peers",
      split = ",",
      paramLabel = "NAME",
      description = "The brokers for --against.")
  List<String> peers = List.of("kafka", "kafka-fsync", "nats", "rabbitmq");

  @Option(names = "--out", paramLabel = "FOLDER", description = "For the results.")
  Path out = Path.of("target", "bench");

  private final List<Sample> samples = new ArrayList<>();

  public static void main(String[] args) {
    LocalProgram.main(new BenchMain(), args);
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Optional<Path> script = against.map(folder -> folder.resolve("run.sh").toAbsolutePath());
    if (IntStream.of(rounds, seconds, warmUpSeconds, groups).anyMatch(number -> number < 1)) {
      throw new ClusterFailure(
          ClusterFailure.Kind.USAGE,
          "--rounds, --seconds, --warm-up and --groups must be 1 or more");
    }
    if (script.isPresent() && !Files.isExecutable(script.get())) {
      throw new ClusterFailure(
          ClusterFailure.Kind.USAGE, "--against: there is no program " + script.get());
    }
    Files.createDirectories(out);
    MachineLoad start = MachineLoad.now();
    try {
      if (script.isEmpty() || groups > 1 || baseline.isPresent() || !versus.isEmpty()) {
        measureOwn();
      }
      if (script.isPresent()) {
        for (String peer : peers) {
          System.err.println("comparing with " + peer);
          samples.addAll(new Harness(script.get()).compare(peer, scenarios, rounds));
        }
      }
    } finally {
      // A late failure must not cost the earlier results.
      if (!samples.isEmpty()) {
        var report = new Report(samples, MachineLoad.now().since(start));
        report.write(out);
        System.out.println(report.table() + "results: " + out);
      }
    }
    return !samples.isEmpty()
            && Row.of(samples).stream().allMatch(row -> row.ours().size() == rounds)
        ? 0
        : 1;
  }

  private void measureOwn() throws IOException, InterruptedException {
    var clusters = new ArrayList<MeasuredCluster>();
    try {
      clusters.add(new MeasuredCluster(Sample.KEELMQ, Distribution.find(), 1, Map.of()));
      if (groups > 1) {
        clusters.add(
            new MeasuredCluster(groups + " groups", Distribution.find(), groups, Map.of()));
      }
      if (!versus.isEmpty()) {
        clusters.add(new MeasuredCluster(versus.toString(), Distribution.find(), 1, versus));
      }
      baseline.ifPresent(
          home ->
              clusters.add(new MeasuredCluster("baseline", Distribution.at(home), 1, Map.of())));
      System.err.println("starting and warming up");
      for (MeasuredCluster cluster : clusters) {
        cluster.start(warmUpSeconds);
      }
      for (Scenario scenario : scenarios) {
        System.err.println(scenario.title);
        for (int round = 0; round < rounds; round++) {
          for (MeasuredCluster cluster : clusters) {
            if (cluster.supports(scenario)) {
              samples.add(cluster.measure(scenario, seconds));
            }
          }
          // No cluster always has to follow the same one, whose work may not have ended.
          Collections.reverse(clusters);
        }
      }
    } finally {
      clusters.forEach(MeasuredCluster::close);
    }
  }
}
