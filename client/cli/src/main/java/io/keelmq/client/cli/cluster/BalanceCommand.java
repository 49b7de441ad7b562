package io.keelmq.client.cli.cluster;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.ClusterStatus.ReplicaState;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Session;
import io.keelmq.common.Json;
import io.keelmq.route.BrokerGroupLeadership;
import io.keelmq.route.LeaderBalance.Transfer;
import io.keelmq.route.LeaderTransfers;
import io.keelmq.route.RouteTable;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.ReplicaStatus;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code keelmq cluster balance}: runs {@link LeaderTransfers}. */
@Command(
    name = "balance",
    description =
        "Spreads the leaders of all broker groups evenly over the brokers, one transfer at a time."
            + " A group keeps its leader while one of its replicas does not answer. Brokers do the"
            + " same by themselves, unless balance.leaders=off.")
final class BalanceCommand extends CliCommand {

  @Option(names = "--dry-run", description = "print the transfers without making them")
  boolean dryRun;

  @Override
  protected void run() {
    var groups = new GroupsOf(cluster());
    List<BrokerGroupLeadership> now = groups.poll();
    if (dryRun) {
      LeaderTransfers.plan(now).forEach(this::print);
    } else {
      now = new LeaderTransfers(groups).run(now, this::print);
      if (!json()) {
        out().line(counts(now));
      }
    }
    out().flush();
    requireWhole(now);
  }

  private void print(Transfer transfer) {
    printResult(
        new Json()
            .put("broker_group", transfer.group())
            .put("from", transfer.from())
            .put("to", transfer.to())
            .put("transferred", !dryRun),
        "group %s: %s %s instead of %s"
            .formatted(
                transfer.group(), transfer.to(), dryRun ? "would lead" : "leads", transfer.from()));
    out().flush();
  }

  /** How many groups each broker leads that could lead one. */
  private static String counts(List<BrokerGroupLeadership> groups) {
    Map<String, Integer> led = new TreeMap<>();
    for (BrokerGroupLeadership group : groups) {
      group.candidates().forEach(node -> led.merge(node, 0, Integer::sum));
      if (!group.leader().isEmpty()) {
        led.merge(group.leader(), 1, Integer::sum);
      }
    }
    return led.entrySet().stream()
        .map(each -> each.getKey() + " " + each.getValue())
        .collect(Collectors.joining(", ", "leaders: ", ""));
  }

  private static void requireWhole(List<BrokerGroupLeadership> groups) {
    String problems =
        groups.stream()
            .filter(group -> !group.problem().isEmpty())
            .map(group -> "group %s: %s".formatted(group.group(), group.problem()))
            .collect(Collectors.joining("; "));
    if (!problems.isEmpty()) {
      throw CliError.noLeader(problems + ": these groups keep their leaders, run this again later");
    }
  }

  /** The broker groups, as the command line sees them. */
  private record GroupsOf(Session cluster) implements LeaderTransfers.Groups {

    @Override
    public List<BrokerGroupLeadership> poll() {
      ClusterStatus status = cluster.topology().status();
      return status.groups().stream()
          .filter(group -> RouteTable.isInitialized(group.route()))
          .map(group ->
              BrokerGroupLeadership.of(
                  group.route().getBrokerGroup(), group.members(), member -> status(group, member)))
          .toList();
    }

    private static Optional<ReplicaStatus> status(GroupState group, GroupReplica member) {
      return group.replicas().stream()
          .filter(replica -> replica.route().getNode().equals(member.getNode()))
          .findFirst()
          .flatMap(ReplicaState::status);
    }

    @Override
    public String transfer(Transfer transfer) {
      return cluster.topology().transfer(transfer.group(), transfer.to()).getLeaderNode();
    }

    @Override
    public void pause() {
      MemberChangeCommand.aMoment();
    }
  }
}
