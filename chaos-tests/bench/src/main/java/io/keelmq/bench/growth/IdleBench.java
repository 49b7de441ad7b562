package io.keelmq.bench.growth;

import io.keelmq.common.Json;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.ProcessStatus;
import io.keelmq.local.ScratchCluster;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Measures what an idle broker group costs a broker. Three brokers run with one group, then with
 * many; the difference is divided by the number of added groups. CPU time includes the JVM's
 * compilers, which need minutes to finish in an idle process. Needs Linux.
 */
@Command(
    name = "idle-groups",
    showDefaultValues = true,
    description = "CPU, resident memory and threads of a broker with idle groups, as JSON.")
public final class IdleBench implements Callable<Integer> {

  private static final Duration DEADLINE = Duration.ofMinutes(2);

  /** The mean of the brokers. */
  private record Cost(double corePercent, double residentMib, double threads) {

    Cost forEachAdded(int added, Cost before) {
      return new Cost(
          (corePercent - before.corePercent) / added,
          (residentMib - before.residentMib) / added,
          (threads - before.threads) / added);
    }

    void print(String subject) {
      System.out.println(
          new Json()
              .put("cost_of", subject)
              .put("core_percent", corePercent)
              .put("resident_mib", residentMib)
              .put("threads", threads));
    }
  }

  @Option(names = "--groups", defaultValue = "30")
  int groups;

  @Option(
      names = "--settle",
      defaultValue = "180",
      description = "Seconds before each measurement.")
  int settleSeconds;

  @Option(names = "--seconds", defaultValue = "30", description = "Length of each measurement.")
  int seconds;

  @Override
  public Integer call() throws InterruptedException {
    try (var scratch = ScratchCluster.create(UnaryOperator.identity())) {
      LocalCluster cluster = scratch.cluster();
      cluster.start(DEADLINE);
      Cost one = measure(cluster);
      one.print("a broker with 1 group");
      if (groups > 1) {
        cluster.addGroups(groups, DEADLINE);
        Cost many = measure(cluster);
        many.print("a broker with " + groups + " groups");
        many.forEachAdded(groups - 1, one).print("each added group");
      }
      return 0;
    }
  }

  private Cost measure(LocalCluster cluster) throws InterruptedException {
    TimeUnit.SECONDS.sleep(settleSeconds);
    long began = System.nanoTime();
    double cpuBefore = meanCpuNanos(cluster);
    TimeUnit.SECONDS.sleep(seconds);
    double cores = (meanCpuNanos(cluster) - cpuBefore) / (System.nanoTime() - began);
    return new Cost(100 * cores, mean(cluster, "VmRSS") / 1_024, mean(cluster, "Threads"));
  }

  private static double meanCpuNanos(LocalCluster cluster) {
    return cluster.brokers().stream()
        .map(cluster::cpuTime)
        .mapToLong(Duration::toNanos)
        .average()
        .orElseThrow();
  }

  /** The mean of a field of {@code /proc/PID/status}. */
  private static double mean(LocalCluster cluster, String field) {
    return cluster.brokers().stream()
        .mapToLong(broker -> ProcessStatus.field(cluster.pid(broker), field).orElseThrow())
        .average()
        .orElseThrow();
  }
}
