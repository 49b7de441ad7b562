package io.keelmq.chaos.drills;

import io.keelmq.chaos.faults.Fault;
import io.keelmq.chaos.report.Part;
import io.keelmq.chaos.report.Progress;
import io.keelmq.chaos.run.ChaosOptions;
import io.keelmq.chaos.run.ChaosPlan;
import io.keelmq.chaos.run.ChaosResult;
import io.keelmq.chaos.run.ChaosRun;
import io.keelmq.chaos.workload.WorkloadOptions;
import io.keelmq.common.Json;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntConsumer;
import java.util.function.IntPredicate;

/**
 * One run of a drill: its options, its rounds and its part of the report. Owned by the thread that
 * drives the run.
 */
final class Drill {

  /** Broker settings for small segments and frequent snapshots, which new replicas then need. */
  static final Map<String, String> FREQUENT_SNAPSHOTS =
      Map.of("log.segment.bytes", "1MiB", "snapshot.bytes", "2MiB");

  /** The options that all faults share. */
  final ChaosOptions options;

  /** The options that only drills have. */
  final Drills own;

  private final Fault fault;
  private final Progress progress;
  private final List<Json> outcomes = new ArrayList<>();
  private int rounds;

  Drill(Fault fault, ChaosOptions options, Drills own, Progress progress) {
    this.fault = fault;
    this.options = options;
    this.own = own;
    this.progress = progress;
  }

  Seed seed() {
    return options.seed();
  }

  /** A new folder, which a run deletes if every promise held. */
  Path folder() throws IOException {
    return Files.createTempDirectory("keelmq-" + fault.label() + "-");
  }

  /** The options of a cluster in a new folder. */
  ClusterOptions cluster() throws IOException {
    return ClusterOptions.onFreePorts(folder(), seed());
  }

  ChaosPlan plan(WorkloadOptions workload, long minOks, int minFaults) {
    return new ChaosPlan(fault.label(), seed(), workload, minOks, minFaults);
  }

  /** Runs a scenario on new processes, and prints the result. */
  ChaosResult run(ClusterOptions cluster, ChaosPlan plan, ChaosPlan.Scenario scenario) {
    return print(new ChaosRun(cluster, plan).run(scenario), cluster.dir());
  }

  ChaosResult print(ChaosResult result, Path folder) {
    print(result.text());
    if (!result.holds()) {
      print("the histories, the logs and the data are in " + folder);
    }
    return result;
  }

  void print(String line) {
    progress.line(line);
  }

  /** Runs rounds, numbered from 0, for as long as the options ask. */
  void repeat(int defaultRounds, IntConsumer round) {
    for (IntPredicate continues = options.continues(defaultRounds);
        continues.test(rounds);
        rounds++) {
      round.accept(rounds);
    }
  }

  /**
   * Adds an outcome to the report, and prints it at once, in case the run is ended early.
   * Thread-safe.
   */
  synchronized void report(Json outcome) {
    outcomes.add(outcome);
    print(outcome.toString());
  }

  synchronized int reported() {
    return outcomes.size();
  }

  /** The figures of a run with its outcomes; a drill may add more. */
  Json figures(ChaosResult result) {
    return figures(result.json(rounds));
  }

  synchronized Json figures(Json json) {
    return json.putObjects("outcomes", outcomes);
  }

  Part part(List<String> problems, Json figures) {
    return new Part(fault.label(), problems, figures);
  }

  Part part(ChaosResult result) {
    return part(result.problems(), figures(result));
  }
}
