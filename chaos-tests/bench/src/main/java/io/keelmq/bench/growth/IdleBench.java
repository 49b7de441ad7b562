package io.keelmq.bench.growth;

import io.keelmq.bench.load.Testbed;
import io.keelmq.bench.load.Usage;
import io.keelmq.common.Json;
import io.keelmq.local.Node;
import io.keelmq.local.ProcessStatus;
import io.keelmq.local.Waiting;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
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

  @Option(names = "--groups")
  int groups = 30;

  @Option(names = "--settle", description = "Seconds before each measurement.")
  int settleSeconds = 180;

  @Option(names = "--seconds", description = "Length of each measurement.")
  int seconds = 30;

  @Override
  public Integer call() {
    try (var bed = Testbed.started(1, options -> options)) {
      Cost one = measure(bed);
      one.print("a broker with 1 group");
      if (groups > 1) {
        bed.cluster().addGroups(groups, Testbed.DEADLINE);
        Cost many = measure(bed);
        many.print("a broker with " + groups + " groups");
        many.forEachAdded(groups - 1, one).print("each added group");
      }
      return 0;
    }
  }

  private Cost measure(Testbed bed) {
    Waiting.pause(Duration.ofSeconds(settleSeconds));
    List<Node> brokers = bed.cluster().brokers();
    Usage usage = bed.usage(brokers, () -> Waiting.pause(Duration.ofSeconds(seconds)));
    return new Cost(
        100 * usage.cores() / brokers.size(),
        bed.ofBrokers(pid -> ProcessStatus.field(pid, "VmRSS")).getAverage() / 1_024,
        bed.ofBrokers(pid -> ProcessStatus.field(pid, "Threads")).getAverage());
  }
}
