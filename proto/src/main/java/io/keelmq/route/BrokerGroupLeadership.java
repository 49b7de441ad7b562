package io.keelmq.route;

import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.MemberStage;
import io.keelmq.v1.ReplicaRole;
import io.keelmq.v1.ReplicaStatus;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Who leads a broker group and who could, according to its replicas. Immutable.
 *
 * @param leader empty: unknown
 * @param candidates the voters that have caught up and whose disks are sound and not much slower
 *     than that of another such voter; empty if there is a problem
 * @param problem why leadership must not be transferred now; empty: it can be
 */
public record BrokerGroupLeadership(
    String group, String leader, Set<String> candidates, String problem) {

  /**
   * How many committed entries a replica may have to apply before it leads, which takes much less
   * than a second. Under load there are always some, because the replicas are not asked at the same
   * moment.
   */
  static final long MAX_LAG = 1_000;

  /** From this time of an fsync on, a disk is slow. */
  public static final Duration SLOW_SYNC = Duration.ofMillis(50);

  /** So much faster must another disk be. Smaller differences come and go with the load. */
  static final int FASTER_TIMES = 4;

  public BrokerGroupLeadership {
    candidates = Set.copyOf(candidates);
  }

  /**
   * @param members as the group's leader reports them; empty: it does not answer
   * @param ask the status of a member; empty if it does not answer
   */
  public static BrokerGroupLeadership of(
      String group,
      List<GroupReplica> members,
      Function<GroupReplica, Optional<ReplicaStatus>> ask) {
    var voters = new ArrayList<ReplicaStatus>();
    String problem = members.isEmpty() ? "no leader answers" : "";
    for (GroupReplica member : members) {
      if (member.getStage() == MemberStage.ANNOUNCED || member.getStaysLearner()) {
        continue;
      }
      // Do not wait for one that does not answer its leader either.
      Optional<ReplicaStatus> status = member.getAlive() ? ask.apply(member) : Optional.empty();
      status.ifPresent(voters::add);
      if (problem.isEmpty()) {
        problem = problem(member, status);
      }
    }
    String leader =
        voters.stream()
            .max(Comparator.comparingLong(ReplicaStatus::getTerm))
            .map(ReplicaStatus::getLeaderNode)
            .orElse("");
    Optional<ReplicaStatus> leads =
        voters.stream()
            .filter(status -> status.getNode().equals(leader))
            .filter(status -> status.getRole() == ReplicaRole.LEADER)
            .findFirst();
    if (problem.isEmpty() && leads.isEmpty()) {
      problem = "no replica leads";
    }
    return problem.isEmpty()
        ? new BrokerGroupLeadership(group, leader, fit(voters, leads.orElseThrow()), "")
        : new BrokerGroupLeadership(group, leader, Set.of(), problem);
  }

  private static String problem(GroupReplica member, Optional<ReplicaStatus> status) {
    String node = member.getNode();
    if (member.getStage() != MemberStage.VOTER) {
      return node
          + (member.getStage() == MemberStage.LEAVING ? " is being removed" : " is joining");
    }
    if (status.isEmpty()) {
      return node + " does not answer";
    }
    return status.get().getReady() ? "" : node + " is not ready: " + status.get().getReason();
  }

  private static Set<String> fit(List<ReplicaStatus> voters, ReplicaStatus leader) {
    return sound(voters, leader)
        .filter(status -> sound(voters, leader).noneMatch(other -> isMuchSlower(status, other)))
        .map(ReplicaStatus::getNode)
        .collect(Collectors.toSet());
  }

  /** The voter with the fastest disk that could lead, if the leader's disk is much slower. */
  public static Optional<ReplicaStatus> fasterThan(
      ReplicaStatus leader, List<ReplicaStatus> voters) {
    return sound(voters, leader)
        .filter(status -> isMuchSlower(leader, status))
        .min(Comparator.comparingLong(ReplicaStatus::getSyncMicros));
  }

  private static Stream<ReplicaStatus> sound(List<ReplicaStatus> voters, ReplicaStatus leader) {
    return voters.stream()
        .filter(status -> leader.getCommittedIndex() - status.getAppliedIndex() <= MAX_LAG)
        .filter(status ->
            status.getReady() && !status.getSnapshotInstalling() && !status.getNotStanding());
  }

  private static boolean isMuchSlower(ReplicaStatus one, ReplicaStatus other) {
    return one.getSyncMicros() >= TimeUnit.MICROSECONDS.convert(SLOW_SYNC)
        && other.getSyncMicros() > 0
        && one.getSyncMicros() >= FASTER_TIMES * other.getSyncMicros();
  }
}
