package io.keelmq.client;

import io.keelmq.client.ClusterStatus.GroupState;
import io.keelmq.v1.Code;
import io.keelmq.v1.GroupReplica;
import io.keelmq.v1.MemberStage;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Replaces all replicas of a broker, one broker group after the other, each as {@link Replacement}
 * does. In a cluster with one group, it does the same as that class.
 *
 * <p>The only state is the members of the groups. So a run can stop at any point, even by a crash,
 * and another one with the same names continues from there. Not thread-safe.
 */
public final class BrokerReplacement {

  private final Supplier<ClusterStatus> cluster;
  private final Function<String, Replacement.Group> groups;
  private final Replacement.Wish change;
  private final LongSupplier nanos;
  private final Runnable pause;

  /**
   * @param groups by name
   * @param nanos a monotonic clock
   * @param pause waits between two polls
   */
  public BrokerReplacement(
      Supplier<ClusterStatus> cluster,
      Function<String, Replacement.Group> groups,
      Replacement.Wish change,
      LongSupplier nanos,
      Runnable pause) {
    this.cluster = cluster;
    this.groups = groups;
    this.change = change;
    this.nanos = nanos;
    this.pause = pause;
  }

  /**
   * Runs until the new broker votes in all groups of the old one, and the old one is in none.
   *
   * @param limit for each group
   * @param progress receives a short description of each step
   * @throws RequestRejected if it is impossible; the text has the progress so far
   * @throws Unavailable if a group does not complete it in time; the text has the progress so far
   */
  public void run(Duration limit, Consumer<String> progress) {
    for (String group : groupsToChange(limit)) {
      String prefix = group.isEmpty() ? "" : "group " + group + ": ";
      try {
        new Replacement(groups.apply(group), change, nanos, pause)
            .run(limit, step -> progress.accept(prefix + step));
      } catch (RequestRejected e) {
        throw new RequestRejected(e.code(), prefix + e.getMessage(), e);
      } catch (Unavailable e) {
        throw new Unavailable(e.code(), prefix + e.getMessage(), e);
      }
    }
  }

  private List<String> groupsToChange(Duration limit) {
    long deadlineNanos = nanos.getAsLong() + limit.toNanos();
    while (true) {
      try {
        ClusterStatus status = cluster.get();
        List<String> left = status.groupsOf(change.leaving());
        if (!left.isEmpty()) {
          status.groups().stream()
              .filter(group -> left.contains(group.route().getBrokerGroup()))
              .forEach(this::requireNewcomer);
          return left;
        }
        // An earlier run has ended, or neither is a member, which the first group reports.
        List<String> done = status.groupsOf(change.coming());
        return done.isEmpty() ? List.of("") : done;
      } catch (Unavailable e) {
        if (nanos.getAsLong() - deadlineNanos >= 0) {
          throw e;
        }
      }
      pause.run();
    }
  }

  /**
   * If both brokers had a replica from the start, the group would only lose one. Groups have an odd
   * number of voters, and one more during a replacement.
   */
  private void requireNewcomer(GroupState group) {
    Set<String> voters =
        group.members().stream()
            .filter(member -> member.getStage() == MemberStage.VOTER)
            .map(GroupReplica::getNode)
            .collect(Collectors.toSet());
    if (voters.size() % 2 == 1 && voters.containsAll(Set.of(change.leaving(), change.coming()))) {
      throw new RequestRejected(
          Code.PRECONDITION_FAILED,
          "nothing was changed: group %s has replicas on both %s and %s, and would have one less; name another broker, or replace the other groups with --group"
              .formatted(group.route().getBrokerGroup(), change.leaving(), change.coming()));
    }
  }
}
