package io.keelmq.client.cli.cluster;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.ClusterStatus.ReplicaState;
import io.keelmq.client.InitResult;
import io.keelmq.client.Unavailable;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.FailureMessages;
import io.keelmq.client.cli.base.ParentCommand;
import io.keelmq.client.cli.base.Session;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.Durations;
import io.keelmq.common.Json;
import io.keelmq.v1.ReplicaStatus;
import io.keelmq.v1.TransferLeadershipResponse;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code keelmq cluster}. */
@Command(
    name = "cluster",
    description =
        "Initializes a broker group, shows its status, and changes its leader and members.",
    subcommands = {
      ClusterCommand.Init.class,
      ClusterCommand.Status.class,
      ClusterCommand.Transfer.class,
      BalanceCommand.class,
      BrokerGroupsCommand.class,
      MemberChangeCommand.Add.class,
      MemberChangeCommand.Remove.class,
      MemberChangeCommand.Promote.class,
      StandbyCommand.class,
      SwitchCommand.class,
      ReplaceCommand.class,
      RebuildCommand.class,
      RecoverCommand.class,
      ConfirmTimeCommand.class,
    })
public final class ClusterCommand extends ParentCommand {
  @Command(
      name = "init",
      description =
          "Creates a broker group from empty replicas. After a failure, run it again to continue."
              + " It does not change an initialized group.")
  static final class Init extends CliCommand {
    @Option(
        names = "--group",
        paramLabel = "GROUP",
        defaultValue = "g0",
        description = "default g0")
    String group;

    @Option(
        names = "--replicas",
        paramLabel = "N",
        defaultValue = "3",
        description = "1, 3 or 5; default 3")
    int replicas;

    @Option(
        names = "--nodes",
        paramLabel = "NODE",
        split = ",",
        description = "1, 3 or 5 brokers, for example n1,n2,n3, if more are running")
    List<String> nodes = List.of();

    @Option(
        names = "--wait",
        paramLabel = "TIME",
        defaultValue = "60s",
        description = "how long to wait for the replicas to start; default 60s")
    Duration wait;

    @Override
    protected void run() {
      BrokerGroupsCommand.checkSize(nodes, replicas);
      if (wait.isZero()) {
        throw CliError.usage("--wait 0: give a time above zero, e.g. 60s");
      }
      try (Session cluster = root().connect()) {
        reportSilence(cluster);
        print(cluster.topology().init(group, nodes, replicas, wait));
      } catch (Unavailable e) {
        // The usual advice for NOT_INITIALIZED is to run this command.
        throw new CliError(
            ExitCodes.UNAVAILABLE, e.code().name(), FailureMessages.oneLine(e.getMessage()), e);
      }
    }

    /** Reports silent name servers and keeps waiting: scripts run this while the cluster starts. */
    private void reportSilence(Session cluster) {
      if (wait.compareTo(PATIENCE) <= 0) {
        return;
      }
      try {
        cluster.topology().awaitNameServer(PATIENCE);
      } catch (Unavailable e) {
        note(
            "%s: waiting for up to %s more"
                .formatted(FailureMessages.oneLine(e.getMessage()), Durations.text(wait)));
      }
    }

    private void print(InitResult result) {
      var plan = result.plan();
      if (json()) {
        out()
            .line(
                new Json()
                    .put("cluster_id", plan.getClusterId())
                    .put("broker_group", plan.getBrokerGroup())
                    .put("already_initialized", result.alreadyInitialized())
                    .put("resumed", result.resumed())
                    .putObjects(
                        "members",
                        plan.getMembersList(),
                        member ->
                            new Json()
                                .put("node", member.getNode())
                                .put("raft_address", member.getRaftAddress())
                                .put("incarnation", member.getIncarnation())));
        return;
      }
      String what =
          result.alreadyInitialized()
              ? "already initialized"
              : result.resumed() ? "initialized, continuing an earlier attempt" : "initialized";
      out()
          .line(
              "group %s of cluster %s: %s"
                  .formatted(plan.getBrokerGroup(), plan.getClusterId(), what));
      var table = new Table("NODE", "RAFT", "INCARNATION");
      plan.getMembersList()
          .forEach(member ->
              table.row(member.getNode(), member.getRaftAddress(), member.getIncarnation()));
      table.print(out());
    }
  }

  @Command(
      name = "status",
      description =
          "Shows name servers, groups and replicas. Exit code 0 if every group has a leader.")
  static final class Status extends CliCommand {
    @Option(
        names = "--group",
        paramLabel = "GROUP",
        defaultValue = "",
        description = "only this broker group, with a line for each replica")
    String only;

    @Override
    protected void run() {
      ClusterStatus status = selected(topology().statusOfAllVoters());
      if (json()) {
        out().line(StatusJson.of(status));
      } else {
        new StatusTables(out()).print(status);
      }
      out().flush();
      judge(status);
    }

    private ClusterStatus selected(ClusterStatus all) {
      if (only.isEmpty() || all.groups().isEmpty()) {
        return all;
      }
      List<GroupState> found =
          all.groups().stream().filter(each -> each.route().getBrokerGroup().equals(only)).toList();
      if (found.isEmpty()) {
        throw new CliError(
            ExitCodes.NOT_FOUND,
            "NOT_FOUND",
            "the name servers know no group %s: `keelmq cluster status` lists the groups"
                .formatted(Table.printable(only)));
      }
      return new ClusterStatus(all.nameServers(), found);
    }

    /** Fails if a group has no leader, so that scripts can wait until producers can send. */
    private static void judge(ClusterStatus status) {
      if (status.groups().isEmpty()) {
        boolean warmingUp = status.nameServers().stream().anyMatch(s -> s.warmingUp());
        throw new CliError(
            ExitCodes.UNAVAILABLE,
            warmingUp ? "WARMING_UP" : "NO_LEADER",
            warmingUp
                ? "the name servers have just started and no replica has reported to them yet: try"
                    + " again in a few seconds"
                : "no replica has reported to the name servers: start brokers with these addresses"
                    + " in name.servers");
      }
      for (GroupState group : status.groups()) {
        String name = group.route().getBrokerGroup();
        if (group.replicas().stream().noneMatch(ReplicaState::reports)) {
          throw noReports(group);
        }
        if (!group.route().getLeaderNode().isEmpty()) {
          continue;
        }
        if (group.awaitsInitialization()) {
          // Brokers with one name count as one replica, so their number would be wrong advice.
          String advice =
              group.duplicateNodes().isEmpty()
                  ? "run `keelmq cluster init --group %s --replicas %d`"
                      .formatted(name, group.replicas().size())
                  : "give each broker its own `node`, and restart them";
          throw new CliError(
              ExitCodes.PRECONDITION,
              "NOT_INITIALIZED",
              "group %s is not initialized: %s".formatted(name, advice));
        }
        throw CliError.noLeader(
            "group %s has no leader: a majority of its replicas must run and reach each other"
                .formatted(name));
      }
    }

    private static CliError noReports(GroupState group) {
      List<String> running =
          group.replicas().stream()
              .filter(ReplicaState::reachable)
              .map(replica -> replica.route().getNode())
              .toList();
      return CliError.noLeader(
          "no broker of group %s reports to the name servers: %s"
              .formatted(
                  group.route().getBrokerGroup(),
                  running.isEmpty()
                      ? "start the brokers, or repair the network to them"
                      : "check the network between the name servers and the running brokers "
                          + String.join(", ", running)));
    }
  }

  @Command(name = "transfer", description = "Transfers leadership to another replica.")
  static final class Transfer extends CliCommand {
    @Mixin BrokerGroupOption brokerGroup;

    @Option(
        names = "--to",
        paramLabel = "NODE",
        defaultValue = "",
        description = "the new leader; default: the most up-to-date replica")
    String node;

    @Override
    protected void run() {
      TransferLeadershipResponse now = topology().transfer(brokerGroup.name, node);
      printResult(
          new Json().put("leader_node", now.getLeaderNode()).put("term", now.getTerm()),
          "%s leads in term %d".formatted(now.getLeaderNode(), now.getTerm()));
    }
  }

  static String role(ReplicaState replica) {
    if (!replica.reachable()) {
      return "unreachable";
    }
    return replica
        .status()
        .map(ReplicaStatus::getRole)
        .orElse(replica.route().getRole())
        .name()
        .toLowerCase(Locale.ROOT);
  }

  static boolean ready(ReplicaState replica) {
    return replica.status().map(ReplicaStatus::getReady).orElse(false);
  }
}
