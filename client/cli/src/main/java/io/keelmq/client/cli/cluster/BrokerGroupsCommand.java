package io.keelmq.client.cli.cluster;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Confirmation;
import io.keelmq.client.cli.base.ExitCodes;
import io.keelmq.client.cli.base.Previews;
import io.keelmq.client.cli.base.Table;
import io.keelmq.common.Json;
import io.keelmq.v1.BrokerGroup;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.ReplicaRoute;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code keelmq cluster groups}. */
@Command(
    name = "groups",
    description = "Lists the broker groups. New topics are spread over all of them.",
    subcommands = {
      BrokerGroupsCommand.Add.class,
      BrokerGroupsCommand.Drain.class,
      BrokerGroupsCommand.Remove.class
    })
final class BrokerGroupsCommand extends CliCommand {

  @Override
  protected void run() {
    List<BrokerGroup> groups =
        topology().list().stream().filter(group -> !group.getRemoved()).toList();
    ClusterStatus status = topology().status();
    var table = new Table("NUMBER", "GROUP", "LEADER", "NODES", "STATE");
    for (BrokerGroup group : groups) {
      Optional<GroupState> state =
          status.groups().stream()
              .filter(its -> its.route().getBrokerGroup().equals(group.getBrokerGroup()))
              .findFirst();
      String leader = state.map(its -> its.route().getLeaderNode()).orElse("");
      List<String> nodes = state.map(BrokerGroupsCommand::nodes).orElse(List.of());
      table
          .row(
              group.getNumber(),
              group.getBrokerGroup(),
              leader.isEmpty() ? "-" : leader,
              String.join(",", nodes),
              group.getLeaving() ? "leaving" : group.getDrained() ? "drained" : "open")
          .orJson(
              numbered(group)
                  .put("leader_node", leader)
                  .putTexts("nodes", nodes)
                  .put("drained", group.getDrained())
                  .put("leaving", group.getLeaving()));
    }
    printRows(table);
  }

  private static Json numbered(BrokerGroup group) {
    return new Json().put("number", group.getNumber()).put("broker_group", group.getBrokerGroup());
  }

  /** The members, or while the leader does not answer, the brokers that report a replica. */
  private static List<String> nodes(GroupState group) {
    return group.members().isEmpty()
        ? group.route().getReplicasList().stream().map(ReplicaRoute::getNode).toList()
        : group.members().stream().map(GroupReplica::getNode).toList();
  }

  /**
   * @param replicas if no nodes are given
   */
  static void checkSize(List<String> nodes, int replicas) {
    int size = nodes.isEmpty() ? replicas : nodes.size();
    if (size != 1 && size != 3 && size != 5) {
      throw CliError.usage(size + " replicas: a group has 1, 3 or 5");
    }
    if (new HashSet<>(nodes).size() < nodes.size()) {
      throw CliError.usage("--nodes " + String.join(",", nodes) + ": name each broker once");
    }
  }

  @Command(
      name = "add",
      description =
          "Adds a broker group: opens a replica on some brokers and initializes the group. After a"
              + " failure, run it again to continue.")
  static final class Add extends CliCommand {
    @Parameters(paramLabel = "GROUP", description = "1 to 63 letters, digits, - and _")
    String group;

    @Option(
        names = "--replicas",
        paramLabel = "N",
        defaultValue = "3",
        description = "1, 3 or 5, on the brokers with the fewest groups; default 3")
    int replicas;

    @Option(
        names = "--nodes",
        paramLabel = "NODE",
        split = ",",
        description = "1, 3 or 5 brokers, for example n1,n2,n3, instead of --replicas")
    List<String> nodes = List.of();

    @Option(
        names = "--wait",
        paramLabel = "TIME",
        defaultValue = "60s",
        description = "how long to wait until the group has a leader; default 60s")
    Duration wait;

    @Override
    protected void run() {
      checkSize(nodes, replicas);
      BrokerGroup added = topology().create(group, nodes, replicas, wait);
      StandbyCommand.extendTo(cluster(), group, wait);
      printResult(
          numbered(added),
          "group %s is number %d of the cluster"
              .formatted(added.getBrokerGroup(), added.getNumber()));
    }
  }

  @Command(
      name = "drain",
      description =
          "Lets the other broker groups take all new messages. Queues move in the background;"
              + " messages that the group has can be read.")
  static final class Drain extends CliCommand {
    @Parameters(paramLabel = "GROUP")
    String group;

    @Option(names = "--undo", description = "the group takes new messages again")
    boolean undo;

    @Override
    protected void run() {
      BrokerGroup changed = topology().drain(group, !undo);
      printResult(
          numbered(changed).put("drained", changed.getDrained()),
          "%s is %s: queues move in the background"
              .formatted(changed.getBrokerGroup(), changed.getDrained() ? "drained" : "open"));
    }
  }

  @Command(
      name = "remove",
      description =
          "Drains a broker group, waits until its messages are consumed, and deletes it with its"
              + " data. Run it again to continue.")
  static final class Remove extends CliCommand {
    private static final long POLL_NANOS = TimeUnit.SECONDS.toNanos(1);

    @Parameters(paramLabel = "GROUP")
    String group;

    @Option(
        names = "--force",
        description = "also if it has unread messages or does not answer; its messages are lost")
    boolean force;

    @Option(
        names = "--wait",
        paramLabel = "TIME",
        defaultValue = "60s",
        description = "how long to wait for moves and consumers; default 60s")
    Duration wait;

    @Mixin Confirmation confirmation;

    @Override
    protected void run() {
      if (force) {
        confirmation.askAbout(() -> new Previews(cluster()).ofRemoval(group));
      }
      long startNanos = System.nanoTime();
      BrokerGroup now = topology().removeGroup(group, force);
      while (!now.getRemoved()
          && !console().stop().requested()
          && Duration.ofNanos(System.nanoTime() - startNanos).compareTo(wait) < 0) {
        LockSupport.parkNanos(POLL_NANOS);
        now = topology().removeGroup(group, force);
      }
      printResult(
          numbered(now)
              .put("removed", now.getRemoved())
              .putTexts("waits_for", now.getWaitsForList()),
          text(now));
      exitWith(now.getRemoved() ? ExitCodes.OK : ExitCodes.PRECONDITION);
    }

    private String text(BrokerGroup now) {
      return now.getRemoved()
          ? "%s is removed: its brokers delete its data".formatted(group)
          : "%s is drained, but not removed yet:\n  %s\nRun this again to continue."
              .formatted(group, String.join("\n  ", now.getWaitsForList()));
    }
  }
}
