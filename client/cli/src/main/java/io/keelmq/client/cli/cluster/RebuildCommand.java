package io.keelmq.client.cli.cluster;

import io.keelmq.client.Rebuilding;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.common.Json;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq cluster rebuild}: runs the steps of {@link Rebuilding}. */
@Command(
    name = "rebuild",
    description =
        "Rebuilds replicas with wrong state, one at a time, from a correct replica, which becomes"
            + " the leader first. The old data is quarantined in their data folders, after the"
            + " group has continued without them. Use it when `keelmq doctor` reports that too few"
            + " replicas can decide which state is right.")
final class RebuildCommand extends CliCommand {

  @Parameters(arity = "1..*", paramLabel = "NODE", description = "replicas to rebuild")
  List<String> nodes;

  @Option(
      names = "--from",
      required = true,
      paramLabel = "NODE",
      description = "replica with the correct state")
  String source;

  @Mixin BrokerGroupOption brokerGroup;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      defaultValue = "10m",
      description = "how long to wait until each is a voter again; default 10m")
  Duration wait;

  @Override
  protected void run() {
    if (nodes.stream().distinct().count() != nodes.size()) {
      throw CliError.usage("a replica is given twice: " + nodes);
    }
    for (String node : nodes) {
      new Rebuilding(
              topology().rebuilding(brokerGroup.name),
              node,
              source,
              System::nanoTime,
              MemberChangeCommand::aMoment)
          .run(wait, this::printStep);
      if (json()) {
        out().line(new Json().put("node", node).put("source", source).put("rebuilt", true));
        out().flush();
      }
    }
  }
}
