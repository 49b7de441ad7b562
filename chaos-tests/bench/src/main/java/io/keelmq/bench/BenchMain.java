package io.keelmq.bench;

import io.keelmq.bench.access.FairnessBench;
import io.keelmq.bench.access.ManyClientsBench;
import io.keelmq.bench.access.SecurityCostBench;
import io.keelmq.bench.compare.Alternation;
import io.keelmq.bench.compare.Attempt;
import io.keelmq.bench.compare.CompareBench;
import io.keelmq.bench.compare.Report;
import io.keelmq.bench.compare.Standings;
import io.keelmq.bench.growth.IdleBench;
import io.keelmq.bench.growth.LostMajorityBench;
import io.keelmq.bench.growth.ScalingBench;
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
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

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

  @Option(
      names = "--loads",
      split = ",",
      paramLabel = "LOAD",
      description =
          "What to measure. LARGE and SMALL send 1 KiB and 256 B at full speed, SINGLE and SYNC have 1 and 64 sends in flight, LATENCY and DELIVERY send 2,000 messages a second, BACKLOG and READ read old messages, LEASES receives and acknowledges, and FAILOVER kills the leader.")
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

  @Spec CommandSpec spec;

  public static void main(String[] args) {
    LocalProgram.main(new BenchMain(), args);
  }

  @Override
  public Integer call() throws IOException {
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
    var clusters = new ArrayList<MeasuredCluster>();
    try {
      if (script.isEmpty() || groups > 1 || baseline.isPresent() || !versus.isEmpty()) {
        addClusters(clusters);
      }
      List<String> others = script.isPresent() ? peers : List.of();
      return new Report(
              standings(clusters, others), out, spec.commandLine().getParseResult().originalArgs())
          .write(
              attempts -> {
                measure(clusters, attempts);
                // Idle brokers would take CPU time from those of the harness.
                clusters.forEach(MeasuredCluster::close);
                clusters.clear();
                for (String peer : others) {
                  System.err.println("comparing with " + peer);
                  new Harness(script.get()).compare(peer, scenarios, rounds).forEach(attempts);
                }
              });
    } finally {
      clusters.forEach(MeasuredCluster::close);
    }
  }

  private void addClusters(List<MeasuredCluster> clusters) {
    clusters.add(new MeasuredCluster("keelmq", Distribution.find(), 1, Map.of()));
    if (groups > 1) {
      clusters.add(new MeasuredCluster(groups + " groups", Distribution.find(), groups, Map.of()));
    }
    if (!versus.isEmpty()) {
      clusters.add(new MeasuredCluster("versus", Distribution.find(), 1, versus));
    }
    baseline.ifPresent(
        home -> clusters.add(new MeasuredCluster("baseline", Distribution.at(home), 1, Map.of())));
  }

  private static Standings standings(List<MeasuredCluster> clusters, List<String> peers) {
    var names = new ArrayList<>(clusters.stream().map(MeasuredCluster::name).toList());
    var pairs = new ArrayList<>(names.stream().skip(1).map(other -> "keelmq/" + other).toList());
    for (String peer : peers) {
      names.addAll(List.of(Harness.beside(peer), peer));
      pairs.add(Harness.beside(peer) + "/" + peer);
    }
    return new Standings(names, pairs);
  }

  private void measure(List<MeasuredCluster> clusters, Consumer<Attempt> attempts) {
    for (MeasuredCluster cluster : clusters) {
      System.err.println("starting and warming up " + cluster.name());
      cluster.start(warmUpSeconds);
    }
    for (Scenario scenario : scenarios) {
      new Alternation<>(List.of(scenario), rounds, seconds, 0, attempts)
          .run(clusters.stream().filter(cluster -> cluster.supports(scenario)).toList());
    }
  }
}
