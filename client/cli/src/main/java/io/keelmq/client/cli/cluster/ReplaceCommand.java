package io.keelmq.client.cli.cluster;

import io.keelmq.client.BrokerReplacement;
import io.keelmq.client.Replacement;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.common.Json;
import java.time.Duration;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq cluster replace}: runs the steps of {@link Replacement}. */
@Command(
    name = "replace",
    description =
        "Replaces a lost or running broker with a new one, in one broker group after the other. The"
            + " new replica joins and becomes a voter, then the old one is removed. After a failure,"
            + " run it again to continue.")
final class ReplaceCommand extends CliCommand {

  @Parameters(index = "0", paramLabel = "OLD", description = "broker to remove")
  String leaving;

  @Parameters(index = "1", paramLabel = "NEW", description = "name of the new broker")
  String coming;

  @Mixin BrokerAddresses addresses;

  @Mixin BrokerGroupOption.OrAll brokerGroup;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      defaultValue = "10m",
      description = "how long to wait until OLD is removed from a group; default 10m")
  Duration wait;

  @Override
  protected void run() {
    addresses.check();
    var change = new Replacement.Wish(leaving, coming, addresses.raft, addresses.client);
    if (brokerGroup.name.isEmpty()) {
      new BrokerReplacement(
              topology()::status,
              topology()::replacing,
              change,
              System::nanoTime,
              MemberChangeCommand::aMoment)
          .run(wait, this::printStep);
    } else {
      new Replacement(
              topology().replacing(brokerGroup.name),
              change,
              System::nanoTime,
              MemberChangeCommand::aMoment)
          .run(wait, this::printStep);
    }
    printResult(
        new Json().put("node", coming).put("replaced", leaving).put("removed", true),
        MemberChangeCommand.removed(leaving, brokerGroup.name));
  }
}
