package io.keelmq.client.cli.cluster;

import io.keelmq.client.RequestRejected;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.client.cli.base.Session;
import io.keelmq.common.Durations;
import io.keelmq.common.Json;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.MemberStage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The base of {@code keelmq cluster add}, {@code remove} and {@code promote}. The command requests
 * a change, which the group completes on its own, and polls until it is done.
 */
abstract class MemberChangeCommand extends CliCommand {

  private static final Executor SOON =
      CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS);

  @Parameters(paramLabel = "NODE", description = "name of the replica (its setting node)")
  String node;

  /**
   * Polls a group until the node is in the wanted state. Returns empty if the node is not a member.
   * With a wait of zero, returns the current state.
   */
  static Optional<GroupReplica> await(
      Session cluster,
      String group,
      String node,
      Duration wait,
      Predicate<Optional<GroupReplica>> done) {
    long deadlineNanos = System.nanoTime() + wait.toNanos();
    while (true) {
      Optional<GroupReplica> now =
          cluster.topology().members(group).stream()
              .filter(member -> member.getNode().equals(node))
              .findFirst();
      if (wait.isZero() || done.test(now)) {
        return now;
      }
      if (System.nanoTime() - deadlineNanos >= 0) {
        throw CliError.outcomeUnknown(
            "%s after %s: the change continues, `keelmq cluster status` shows its progress"
                .formatted(
                    now.map(MemberChangeCommand::describe).orElse(node + " is not a member"),
                    Durations.text(wait)));
      }
      aMoment();
    }
  }

  void print(GroupReplica member) {
    printResult(StatusJson.member(member), describe(member));
  }

  static String stage(GroupReplica member) {
    return member.getStage().name().toLowerCase(Locale.ROOT);
  }

  /** Describes a member in one line. */
  static String describe(GroupReplica member) {
    String name = member.getNode();
    return switch (member.getStage()) {
      case VOTER ->
          member.getStaysLearner()
              ? name + " is becoming a standby"
              : "%s votes as incarnation %d".formatted(name, member.getIncarnation());
      case ANNOUNCED -> name + " may join: start its broker with an empty data folder";
      case JOINING -> "%s joins as incarnation %d".formatted(name, member.getJoiningIncarnation());
      case CATCHING_UP ->
          "%s %s as incarnation %d, its log is durable up to entry %d"
              .formatted(
                  name,
                  member.getStaysLearner() ? "is a learner" : "is catching up",
                  member.getJoiningIncarnation(),
                  member.getDurableIndex());
      case LEAVING -> name + " is being removed";
      case MEMBER_STAGE_UNSPECIFIED, UNRECOGNIZED -> name + " is in an unknown stage";
    };
  }

  /**
   * @param group empty: all groups of the node
   */
  static String removed(String node, String group) {
    return group.isEmpty()
        ? node + " is no longer a member of any group: stop its broker"
        : "%s was removed from group %s".formatted(node, group);
  }

  static void aMoment() {
    CompletableFuture.runAsync(() -> {}, SOON).join();
  }

  private static boolean votes(Optional<GroupReplica> member) {
    return member.filter(found -> found.getStage() == MemberStage.VOTER).isPresent();
  }

  @Command(
      name = "add",
      description =
          "Adds a replica to a group. It is a learner until it has caught up, then a voter.")
  static final class Add extends MemberChangeCommand {
    @Mixin BrokerGroupOption brokerGroup;

    @Mixin BrokerAddresses addresses;

    @Option(names = "--learner", description = "keep it a learner until `cluster promote`")
    boolean learner;

    @Option(
        names = "--wait",
        paramLabel = "TIME",
        defaultValue = "0s",
        description =
            "wait until it is a voter (with --learner: until it gets the log); default: no wait")
    Duration wait;

    @Override
    protected void run() {
      addresses.check();
      topology().add(brokerGroup.name, node, addresses.raft, addresses.client, learner);
      await(cluster(), brokerGroup.name, node, wait, this::isDone).ifPresent(this::print);
    }

    private boolean isDone(Optional<GroupReplica> member) {
      return votes(member)
          || (learner && member.filter(m -> m.getStage() == MemberStage.CATCHING_UP).isPresent());
    }
  }

  @Command(
      name = "remove",
      description =
          "Removes a broker from its groups, one after the other. A leader transfers leadership"
              + " first. After a failure, run it again to continue.")
  static final class Remove extends MemberChangeCommand {
    @Mixin BrokerGroupOption.OrAll brokerGroup;

    @Option(
        names = "--force",
        description = "even if too few of the others answer to elect a leader or store anything")
    boolean force;

    @Option(
        names = "--wait",
        paramLabel = "TIME",
        defaultValue = "60s",
        description = "how long to wait for the removal; default 60s")
    Duration wait;

    @Override
    protected void run() {
      var left = new ArrayList<GroupReplica>();
      for (String group : groups()) {
        remove(group);
        await(cluster(), group, node, wait, Optional::isEmpty).ifPresent(left::add);
      }
      if (left.isEmpty()) {
        printResult(
            new Json().put("node", node).put("removed", true), removed(node, brokerGroup.name));
      } else {
        left.forEach(this::print);
      }
    }

    private void remove(String group) {
      try {
        topology().remove(group, node, force);
      } catch (RequestRejected e) {
        throw group.isEmpty()
            ? e
            : new RequestRejected(e.code(), "group %s: %s".formatted(group, e.getMessage()), e);
      }
    }

    private List<String> groups() {
      if (!brokerGroup.name.isEmpty()) {
        return List.of(brokerGroup.name);
      }
      List<String> groups = topology().status().groupsOf(node);
      // The first group reports that the node is not a member.
      return groups.isEmpty() ? List.of("") : groups;
    }
  }

  @Command(name = "promote", description = "Makes a learner a voter when it has caught up.")
  static final class Promote extends MemberChangeCommand {
    @Mixin BrokerGroupOption brokerGroup;

    @Option(
        names = "--wait",
        paramLabel = "TIME",
        defaultValue = "60s",
        description = "how long to wait until it is a voter; default 60s")
    Duration wait;

    @Override
    protected void run() {
      topology().promote(brokerGroup.name, node);
      await(cluster(), brokerGroup.name, node, wait, MemberChangeCommand::votes)
          .ifPresent(this::print);
    }
  }
}
