package io.keelmq.client.cli.cluster;

import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.OutcomeUnknown;
import io.keelmq.client.Overloaded;
import io.keelmq.client.RequestRejected;
import io.keelmq.client.Unavailable;
import io.keelmq.client.cli.base.CliCommand;
import io.keelmq.client.cli.base.CliError;
import io.keelmq.common.Durations;
import io.keelmq.common.Json;
import io.keelmq.v1.Code;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.MemberStage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * {@code keelmq cluster switch}. Each step is a change of members that Raft commits, so nothing is
 * lost. The members are the only state, so a second run continues the first one.
 */
@Command(
    name = "switch",
    description =
        "Switches to the standby site without loss: its brokers become the voters of all groups, and"
            + " the others become standbys. After a failure, run it again to continue.")
final class SwitchCommand extends CliCommand {

  @Option(
      names = "--to",
      required = true,
      paramLabel = "NODE",
      split = ",",
      description = "the brokers that are to vote, for example s1,s2,s3")
  List<String> nodes;

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      defaultValue = "10m",
      description = "how long to wait for each group; default 10m")
  Duration wait;

  @Override
  protected void run() {
    List<String> groups = StandbyCommand.groups(cluster());
    check(groups, topology().status().groups());
    for (int i = 0; i < groups.size(); i++) {
      switchGroup(groups.get(i), i);
    }
    printResult(
        new Json().putTexts("voters", nodes).putTexts("broker_groups", groups),
        "the voters are %s, and the other members are standbys"
            .formatted(String.join(", ", nodes)));
  }

  /** Refuses before anything changes. */
  private void check(List<String> groups, List<GroupState> states) {
    for (String node : nodes) {
      if (states.stream()
          .flatMap(state -> state.members().stream())
          .noneMatch(member -> member.getNode().equals(node))) {
        throw refused(
            node + " is not a member of a group with a leader: see `keelmq cluster status`");
      }
    }
    for (String group : groups) {
      GroupState state =
          states.stream()
              .filter(
                  each -> each.route().getBrokerGroup().equals(group) && !each.members().isEmpty())
              .findFirst()
              .orElseThrow(() -> refused("group %s has no leader that answers".formatted(group)));
      obstacle(state)
          .ifPresent(why -> {
            throw refused("group %s %s".formatted(group, why));
          });
    }
  }

  private Optional<String> obstacle(GroupState group) {
    List<GroupReplica> wanted = group.members().stream().filter(this::isWanted).toList();
    if (!List.of(1, 3, 5).contains(wanted.size())) {
      return Optional.of("has %d of these brokers, and needs 1, 3 or 5".formatted(wanted.size()));
    }
    // A promotion that has begun leaves the member out of Raft for a moment.
    return first(
            wanted,
            member ->
                !member.getAlive()
                    && (member.getStaysLearner() || member.getStage() != MemberStage.JOINING))
        .map(member -> "has no contact with " + member.getNode());
  }

  private static CliError refused(String why) {
    return CliError.precondition("nothing was changed: " + why);
  }

  /**
   * @param number spreads the leaders of the groups over the new voters
   */
  private void switchGroup(String group, int number) {
    long deadlineNanos = System.nanoTime() + wait.toNanos();
    String reported = "";
    while (true) {
      Optional<String> step;
      try {
        step = advance(group, number);
      } catch (Unavailable | OutcomeUnknown | Overloaded | RequestRejected e) {
        // A precondition fails while a member is slow to answer, or another change runs.
        if (e instanceof RequestRejected && e.code() != Code.PRECONDITION_FAILED) {
          throw e;
        }
        step = Optional.of(e.getMessage());
      }
      if (step.isEmpty()) {
        return;
      }
      if (!step.get().equals(reported)) {
        reported = step.get();
        printStep("group %s: %s".formatted(group, reported));
      }
      if (System.nanoTime() - deadlineNanos >= 0) {
        throw CliError.outcomeUnknown(
            "group %s has not switched after %s (%s): run this again to continue"
                .formatted(group, Durations.text(wait), step.get()));
      }
      MemberChangeCommand.aMoment();
    }
  }

  /** Begins the next step unless one runs, and describes it. Empty when the group has switched. */
  private Optional<String> advance(String group, int number) {
    List<GroupReplica> members = topology().members(group);
    Optional<GroupReplica> changing =
        first(members, member -> votes(member) == member.getStaysLearner());
    if (changing.isPresent()) {
      return changing.map(SwitchCommand::describeChange);
    }
    Optional<GroupReplica> coming = first(members, member -> isWanted(member) && !votes(member));
    if (coming.isPresent()) {
      topology().promote(group, coming.get().getNode());
      return coming.map(member -> member.getNode() + " is becoming a voter");
    }
    Optional<GroupReplica> going = first(members, member -> !isWanted(member) && votes(member));
    if (going.isPresent()) {
      List<GroupReplica> wanted = members.stream().filter(this::isWanted).toList();
      topology().transfer(group, wanted.get(number % wanted.size()).getNode());
      topology().demote(group, going.get().getNode());
    }
    return going.map(member -> member.getNode() + " is becoming a standby");
  }

  private static String describeChange(GroupReplica member) {
    return member.getStage() == MemberStage.JOINING || member.getStage() == MemberStage.CATCHING_UP
        ? member.getNode() + " is becoming a voter"
        : MemberChangeCommand.describe(member);
  }

  private boolean isWanted(GroupReplica member) {
    return nodes.contains(member.getNode());
  }

  private static boolean votes(GroupReplica member) {
    return member.getStage() == MemberStage.VOTER;
  }

  private static Optional<GroupReplica> first(
      List<GroupReplica> members, Predicate<GroupReplica> which) {
    return members.stream().filter(which).findFirst();
  }
}
