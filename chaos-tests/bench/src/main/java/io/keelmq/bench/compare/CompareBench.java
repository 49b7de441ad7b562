package io.keelmq.bench.compare;

import io.keelmq.local.Sandbox;
import io.keelmq.local.SystemCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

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

  @Parameters(
      paramLabel = "CONTENDER",
      description = {
        "keelmq, keelmq-remoting, keelmq-sdk, rocketmq-ha, rocketmq-ha-sync, rocketmq-grpc-ha, rocketmq-controller, kafka or floor.",
        "Options follow after commas: name=NAME, jvm=OPTION, client-jvm=OPTION, set=KEY=VALUE, secure=on; for KeelMQ also home=FOLDER, groups=N, sync-ms=N, round-trip-ms=N, standby-ms=N, stable=follower."
      })
  List<String> texts = List.of("keelmq-remoting", "rocketmq-ha");

  @Option(
      names = "--ratios",
      split = ",",
      paramLabel = "NAME/NAME",
      description = "The pairs to compare. Without it: the first contender with each other one.")
  List<String> ratios = List.of();

  @Mixin
  Comparison comparison =
      new Comparison(
          "sync,single,delivery,async,backlog", 120, 10, 3, Path.of("target", "bench", "compare"));

  @Override
  public Integer call() throws IOException, InterruptedException {
    comparison.loads();
    List<Contender> contenders = texts.stream().map(Contender::parse).toList();
    var standings = new Standings(contenders.stream().map(Contender::name).toList(), ratios);
    if (!Sandbox.isInside()) {
      // The sandbox cannot download.
      contenders.forEach(each -> each.kind().fetch());
      return Sandbox.run(comparison.command.root().userObject().getClass(), comparison.arguments());
    }
    Sandbox.endWithOutside();
    SystemCommand.output(List.of("ip", "link", "set", "lo", "up"));
    return comparison.report(standings).write(attempts -> comparison.measure(contenders, attempts));
  }
}
