package io.keelmq.route;

import io.keelmq.route.LeaderBalance.Transfer;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Spreads the leaders of all broker groups evenly over the brokers, one transfer at a time. The
 * next one begins when the group has its new leader and all voters answer again.
 *
 * <p>Keeps no state, so a run can stop at any point, and another one continues. Blocks.
 */
public record LeaderTransfers(Groups groups) {

  /** The broker groups of a cluster. */
  public interface Groups {

    /** Asks the replicas of all groups. */
    List<BrokerGroupLeadership> poll();

    /**
     * Returns when another replica leads. An exception ends the run.
     *
     * @return the new leader, which can be another one than planned
     */
    String transfer(Transfer transfer);

    /** Waits for a moment, so that clients find the new leader before the next transfer. */
    void pause();
  }

  /** How often the groups are asked whether a transfer has ended well. */
  static final int MAX_POLLS = 30;

  /** The remaining transfers. Groups with a problem keep their leaders. */
  public static List<Transfer> plan(List<BrokerGroupLeadership> groups) {
    return LeaderBalance.plan(
        groups.stream()
            .filter(each -> !each.leader().isEmpty())
            .map(each -> new LeaderBalance.Group(each.group(), each.leader(), each.candidates()))
            .toList());
  }

  /**
   * Transfers leadership until the leaders are spread evenly, or a group has a new problem.
   *
   * @param now the groups as they are before the first transfer
   * @param done called after each transfer
   * @return the groups at the end
   */
  public List<BrokerGroupLeadership> run(List<BrokerGroupLeadership> now, Consumer<Transfer> done) {
    Set<String> whole =
        now.stream()
            .filter(each -> each.problem().isEmpty())
            .map(BrokerGroupLeadership::group)
            .collect(Collectors.toSet());
    List<BrokerGroupLeadership> latest = now;
    // Each group moves at most once, unless replicas fall behind meanwhile.
    for (int i = 0; i < whole.size() && areWhole(latest, whole); i++) {
      Optional<Transfer> next = plan(latest).stream().findFirst();
      if (next.isEmpty()) {
        break;
      }
      String leader = groups.transfer(next.get());
      done.accept(new Transfer(next.get().group(), next.get().from(), leader));
      latest = settled(whole);
    }
    return latest;
  }

  private List<BrokerGroupLeadership> settled(Set<String> whole) {
    List<BrokerGroupLeadership> latest = List.of();
    for (int polls = 0; polls < MAX_POLLS && !areWhole(latest, whole); polls++) {
      groups.pause();
      latest = groups.poll();
    }
    return latest;
  }

  private static boolean areWhole(List<BrokerGroupLeadership> groups, Set<String> names) {
    return groups.stream()
            .filter(each -> names.contains(each.group()) && each.problem().isEmpty())
            .count()
        == names.size();
  }
}
