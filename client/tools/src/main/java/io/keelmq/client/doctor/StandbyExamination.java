package io.keelmq.client.doctor;

import io.keelmq.client.ClusterStatus;
import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.client.doctor.Finding.Kind;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.ReplicaStatus;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Checks that each broker group has a standby if one has, and how far these lag. Stateless. */
public final class StandbyExamination {

  static final long MAX_LAG_SECONDS = 30;

  private StandbyExamination() {}

  /** Whether a member stays a learner, and has joined. */
  public static boolean isStandby(GroupReplica member) {
    return member.getStaysLearner()
        && (member.getStage() == MemberStage.CATCHING_UP
            || member.getStage() == MemberStage.JOINING);
  }

  /** One finding for each standby. Without a leader, each learner counts as one. */
  public static List<Finding> lags(GroupState group) {
    List<ReplicaStatus> reported =
        group.replicas().stream().flatMap(replica -> replica.status().stream()).toList();
    return standbys(group).stream()
        .map(node ->
            lag(
                node,
                reported.stream().filter(status -> status.getNode().equals(node)).findFirst()))
        .toList();
  }

  static Set<String> standbys(GroupState group) {
    var nodes = new TreeSet<String>();
    if (group.members().isEmpty()) {
      group.route().getLearnersList().forEach(learner -> nodes.add(learner.getNode()));
    }
    group.members().stream()
        .filter(StandbyExamination::isStandby)
        .forEach(member -> nodes.add(member.getNode()));
    return nodes;
  }

  private static Finding lag(String node, Optional<ReplicaStatus> status) {
    if (status.isEmpty()) {
      return Finding.warning(
          Kind.STANDBY_LAGS,
          node,
          "is a standby and does not answer, so its lag is unknown",
          "check that it runs, and the network to its site");
    }
    if (!status.get().hasLagMillis()) {
      return Finding.warning(
          Kind.STANDBY_LAGS,
          node,
          "is a standby and has no data yet",
          "wait until it has copied the group");
    }
    long seconds = (status.get().getLagMillis() + 999) / 1_000;
    String found = "is a standby, at most %d s behind".formatted(seconds);
    return seconds > MAX_LAG_SECONDS
        ? Finding.warning(
            Kind.STANDBY_LAGS,
            node,
            found,
            "a disaster would lose that much: check its disk, and the network to its site")
        : Finding.note(Kind.MEMBER_CHANGES, node, found, "nothing");
  }

  static List<Finding> missing(ClusterStatus status) {
    Optional<GroupReplica> standby =
        status.groups().stream()
            .flatMap(group -> group.members().stream())
            .filter(StandbyExamination::isStandby)
            .findFirst();
    return status.groups().stream()
        .filter(
            group -> standby.isPresent() && !group.members().isEmpty() && standbys(group).isEmpty())
        .map(group ->
            Finding.warning(
                Kind.STANDBY_MISSING,
                group.route().getBrokerGroup(),
                "has no standby, although other groups have one",
                "keelmq cluster standby %s --raft %s --client %s"
                    .formatted(
                        standby.get().getNode(),
                        standby.get().getRaftAddress(),
                        standby.get().getClientAddress())))
        .toList();
  }
}
