package io.keelmq.local.demo;

import com.google.errorprone.annotations.FormatMethod;
import io.keelmq.local.ClientBootstrap;
import io.keelmq.local.ClusterCommand;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.ClusterOptions;
import io.keelmq.local.Distribution;
import io.keelmq.local.ExitHook;
import io.keelmq.local.LocalCluster;
import io.keelmq.local.LocalProgram;
import io.keelmq.local.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The program behind {@code scripts/demo}: demonstrates KeelMQ's guarantees on this machine. */
@Command(
    name = "demo",
    description =
        "Starts two name servers and three brokers on free ports, sends every line of a real text,"
            + " kills the leader and a consumer with -9 meanwhile, replaces them, and checks that a"
            + " reader received every line once and in order, and that a consumer group of two"
            + " acknowledged every line. Exit code 0 only if all checks pass.")
public final class Demo implements Callable<Integer> {

  private static final Duration GRACEFUL_STOP = Duration.ofSeconds(5);

  @Option(
      names = "--lines",
      defaultValue = "200000",
      description = "Send at least this many lines (default: ${DEFAULT-VALUE}).")
  long lines;

  @Option(names = "--keep", description = "Leave the cluster running.")
  boolean keep;

  @Option(
      names = {"-o", "--output"},
      defaultValue = "table",
      description = "table or json (default: ${DEFAULT-VALUE}).")
  ClusterCommand.Output output;

  public static void main(String[] args) {
    LocalProgram.main(new Demo(), args);
  }

  @Override
  public Integer call() throws IOException {
    Distribution distribution = Distribution.find();
    DemoText text = DemoText.ofThisJdk(lines);
    say("text: %s, %,d lines", text.source(), text.lines());
    Path folder = Files.createTempDirectory("keelmq-demo-");
    var options = ClusterOptions.onFreePorts(folder, Seed.fresh()).withStableAddress();
    LocalCluster cluster = LocalCluster.create(options, new ClientBootstrap());
    var guard = ExitHook.killing(cluster, () -> ClusterFolder.delete(folder));
    boolean held = false;
    try {
      long startNanos = System.nanoTime();
      cluster.start(LocalCluster.START_DEADLINE);
      double startSeconds = (System.nanoTime() - startNanos) / 1e9;
      say("cluster: %d processes ready in %.1f s", cluster.nodes().size(), startSeconds);
      DemoReport report =
          new DemoRun(
                  cluster,
                  new DemoConsumerGroup(cluster, distribution),
                  text,
                  line -> say("%s", line))
              .run(startSeconds);
      held = report.problems().isEmpty();
      print(report, held);
    } finally {
      finish(cluster, folder, held);
      guard.close();
    }
    return held ? 0 : 1;
  }

  private void print(DemoReport report, boolean held) {
    if (output == ClusterCommand.Output.json) {
      System.out.println(report.json());
      return;
    }
    System.out.println(report.table());
    if (held) {
      System.out.println(
          "Every line came out once and in order, and the group acknowledged every one.");
    } else {
      System.out.println("FAILED:");
      report.problems().forEach(problem -> System.out.println("  " + problem));
    }
  }

  private void finish(LocalCluster cluster, Path folder, boolean held) {
    if (keep) {
      say(
          "the cluster is up: export KEELMQ_ENDPOINTS=%s; %s; to stop it: %s",
          cluster.endpoints(),
          Distribution.command("keelmq read --topic " + DemoRun.TOPIC + " --max 5"),
          Distribution.command("cluster stop --delete --dir " + folder));
      return;
    }
    cluster.stop(GRACEFUL_STOP);
    if (held) {
      ClusterFolder.delete(folder);
    } else {
      say("logs and data are left in %s", folder);
    }
  }

  @FormatMethod
  private static void say(String format, Object... values) {
    System.err.println(String.format(Locale.ROOT, format, values));
  }
}
