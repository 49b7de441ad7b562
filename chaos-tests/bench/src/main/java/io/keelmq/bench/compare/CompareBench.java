package io.keelmq.bench.compare;

import io.keelmq.local.ClusterFailure;
import io.keelmq.local.ClusterFolder;
import io.keelmq.local.Sandbox;
import io.keelmq.local.SystemCommand;
import io.keelmq.local.Waiting;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.commons.io.FileUtils;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * Compares KeelMQ with RocketMQ, Kafka or another build of itself. It runs in a {@link Sandbox},
 * because RocketMQ's port for replicas listens on all addresses, and because no suspended process
 * may outlive it.
 */
@Command(
    name = "compare",
    showDefaultValues = true,
    description =
        "Warm clusters of KeelMQ, RocketMQ and Kafka, measured in turn. Needs Linux, and root or `unshare -r`.")
public final class CompareBench implements Callable<Integer> {

  private static final long LEAST_FREE_BYTES = 4L << 30;

  @Parameters(
      paramLabel = "CONTENDER",
      description = {
        "keelmq, keelmq-remoting, keelmq-sdk, rocketmq-ha, rocketmq-ha-sync or kafka.",
        "Options follow after commas: name=NAME, jvm=OPTION, client-jvm=OPTION, set=KEY=VALUE; for KeelMQ also home=FOLDER, sync-ms=N, round-trip-ms=N, standby-ms=N, stable=leader."
      })
  List<String> texts = List.of("keelmq-remoting", "rocketmq-ha");

  @Option(names = "--loads", split = ",", paramLabel = "LOAD", description = "What to measure.")
  List<ComparedLoad> loads = List.of(ComparedLoad.values());

  @Option(
      names = "--warm-up",
      paramLabel = "SECONDS",
      description = "Load on each contender before the first round.")
  int warmUpSeconds = 120;

  @Option(names = "--seconds", paramLabel = "N", description = "Length of a measurement.")
  int seconds = 10;

  @Option(names = "--rounds", paramLabel = "N", description = "Turns of each contender.")
  int rounds = 3;

  @Option(
      names = "--repeats",
      paramLabel = "N",
      description = "Further attempts at a measurement that failed, or that the host disturbed.")
  int repeats = 2;

  @Option(
      names = "--messages",
      paramLabel = "N",
      description = "Ends the asynchronous load early, to save disk space.")
  int messages = 400_000;

  @Option(
      names = "--ratios",
      split = ",",
      paramLabel = "NAME/NAME",
      description = "The pairs to compare. Without it: the first contender with each other one.")
  List<String> ratios = List.of();

  @Option(names = "--out", paramLabel = "FOLDER", description = "For the results and the logs.")
  Path out = Path.of("target", "bench", "compare");

  @Spec CommandSpec spec;

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (Math.min(seconds, rounds) < 1
        || Math.min(warmUpSeconds, repeats) < 0
        || messages < 50_000) {
      throw new ClusterFailure(
          ClusterFailure.Kind.USAGE,
          "--seconds and --rounds must be 1 or more, --warm-up and --repeats 0 or more, --messages 50000 or more");
    }
    List<Contender> contenders = texts.stream().map(Contender::parse).toList();
    var standings = new Standings(contenders.stream().map(Contender::name).toList(), ratios);
    List<String> arguments = spec.root().commandLine().getParseResult().originalArgs();
    if (!Sandbox.isInside()) {
      // The sandbox cannot download.
      contenders.forEach(each -> each.kind().library.fetch());
      return Sandbox.run(spec.root().userObject().getClass(), arguments);
    }
    Sandbox.endWithOutside();
    SystemCommand.output(List.of("ip", "link", "set", "lo", "up"));
    Path scratch = Files.createTempDirectory("keelmq-compare-");
    Runtime.getRuntime().addShutdownHook(new Thread(() -> clear(scratch, contenders), "clear"));
    return new Report(standings, out, arguments)
        .write(
            attempts ->
                new Alternation<>(
                        List.copyOf(EnumSet.copyOf(loads)),
                        rounds,
                        seconds,
                        repeats,
                        attempts.andThen(attempt -> requireSpace(scratch)))
                    .run(warmUp(contenders, scratch)));
  }

  private List<Installation> warmUp(List<Contender> contenders, Path scratch) throws IOException {
    var installations = new ArrayList<Installation>();
    for (Contender contender : contenders) {
      requireSpace(scratch);
      System.err.println("starting " + contender.name());
      var installation = Installation.start(contender, scratch.resolve(contender.name()), messages);
      if (warmUpSeconds > 0) {
        // Many small requests: the code that runs once for a request takes longest to be compiled.
        warmUp(installation, ComparedLoad.SYNC, warmUpSeconds / 2);
        EnumSet.copyOf(loads)
            .forEach(load -> warmUp(installation, load, warmUpSeconds / 2 / loads.size()));
      }
      installation.suspend();
      installations.add(installation);
    }
    return installations;
  }

  private static void warmUp(Installation installation, ComparedLoad load, int seconds) {
    System.err.println(
        "warm-up  "
            + installation.name()
            + "  "
            + load
            + "  "
            + installation.measure(load, Math.max(1, seconds)).text());
  }

  private static void requireSpace(Path folder) {
    if (folder.toFile().getUsableSpace() < LEAST_FREE_BYTES) {
      throw new ClusterFailure(
          "the disk of "
              + folder
              + " is nearly full: use fewer contenders, --rounds or --messages");
    }
  }

  /** Kills the servers and clients, saves their logs, and deletes their data. */
  private void clear(Path scratch, List<Contender> contenders) {
    List<ProcessHandle> children = ProcessHandle.current().children().toList();
    children.forEach(ProcessHandle::destroyForcibly);
    Waiting.until(Servers.DEADLINE, () -> children.stream().noneMatch(ProcessHandle::isAlive));
    try {
      for (Contender contender : contenders) {
        Path logs = scratch.resolve(contender.name()).resolve("logs");
        if (Files.exists(logs)) {
          FileUtils.copyDirectory(
              logs.toFile(), out.resolve("logs").resolve(contender.name()).toFile());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } finally {
      ClusterFolder.deleteTree(scratch);
    }
  }
}
