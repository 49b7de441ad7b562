package io.keelmq.bench;

import io.keelmq.bench.access.FairnessBench;
import io.keelmq.bench.access.ManyClientsBench;
import io.keelmq.bench.access.SecurityCostBench;
import io.keelmq.bench.compare.CompareBench;
import io.keelmq.bench.compare.Comparison;
import io.keelmq.bench.compare.Contender;
import io.keelmq.bench.compare.Standings;
import io.keelmq.bench.compare.Workload;
import io.keelmq.bench.growth.IdleBench;
import io.keelmq.bench.growth.LostMajorityBench;
import io.keelmq.bench.growth.ScalingBench;
import io.keelmq.bench.load.Arguments;
import io.keelmq.bench.recovery.FailoverBench;
import io.keelmq.bench.size.ArchiveBench;
import io.keelmq.bench.size.SizeBench;
import io.keelmq.bench.stress.Stress;
import io.keelmq.local.LocalProgram;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Visibility;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The program of {@code scripts/bench}. */
@Command(
    name = "bench",
    subcommands = {
      ArchiveBench.class,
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

  @Mixin
  Comparison comparison =
      new Comparison(
          "large,small,single,sync,latency,delivery,read,leases,failover",
          25,
          5,
          5,
          Path.of("target", "bench"));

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

  public static void main(String[] args) {
    LocalProgram.main(new BenchMain(), args);
  }

  @Override
  public Integer call() throws IOException {
    List<Workload> loads = comparison.loads();
    Path script = against.orElse(Path.of("")).resolve("run.sh").toAbsolutePath();
    Arguments.require(
        against.isEmpty() || Files.isExecutable(script),
        "--against: there is no program " + script);
    List<Contender> contenders = contenders();
    List<String> others = against.isPresent() ? peers : List.of();
    var names = new ArrayList<>(contenders.stream().map(Contender::name).toList());
    var pairs = new ArrayList<>(names.stream().skip(1).map(other -> "keelmq/" + other).toList());
    for (String peer : others) {
      names.addAll(List.of(Harness.beside(peer), peer));
      pairs.add(Harness.beside(peer) + "/" + peer);
    }
    return comparison
        .report(new Standings(names, pairs))
        .write(attempts -> {
          if (!contenders.isEmpty()) {
            comparison.measure(contenders, attempts);
          }
          for (String peer : others) {
            System.err.println("comparing with " + peer);
            new Harness(script).compare(peer, loads, comparison.rounds()).forEach(attempts);
          }
        });
  }

  /** Empty if only a harness measures. */
  private List<Contender> contenders() {
    var contenders = new ArrayList<>(List.of(keelmq("keelmq", Stream.of())));
    if (groups != 1) {
      contenders.add(keelmq(groups + "-groups", Stream.of("groups=" + groups)));
    }
    if (!versus.isEmpty()) {
      contenders.add(keelmq("versus", versus.entrySet().stream().map(setting -> "set=" + setting)));
    }
    baseline.ifPresent(home -> contenders.add(keelmq("baseline", Stream.of("home=" + home))));
    return against.isPresent() && contenders.size() == 1 ? List.of() : contenders;
  }

  private static Contender keelmq(String name, Stream<String> options) {
    return Contender.parse(Stream.concat(Stream.of("keelmq", "name=" + name), options).toList());
  }
}
