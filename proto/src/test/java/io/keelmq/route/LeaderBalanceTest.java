package io.keelmq.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.keelmq.route.LeaderBalance.Group;
import io.keelmq.route.LeaderBalance.Transfer;
import io.keelmq.testing.Seeds;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LeaderBalanceTest {

  private static final Set<String> ALL = Set.of("n1", "n2", "n3");

  private static Group group(int number, String leader, Set<String> candidates) {
    return new Group("g" + number, leader, candidates);
  }

  @Test
  void changesNothingWhileTheCountsDifferByOne() {
    assertEquals(List.of(), LeaderBalance.plan(List.of()));
    assertEquals(List.of(), LeaderBalance.plan(List.of(group(0, "n1", ALL))));
    assertEquals(List.of(), LeaderBalance.plan(List.of(group(0, "n1", ALL), group(1, "n2", ALL))));
  }

  @Test
  void givesAReturnedBrokerItsShare() {
    List<Group> groups =
        List.of(
            group(0, "n1", ALL),
            group(1, "n1", ALL),
            group(2, "n2", ALL),
            group(3, "n2", ALL),
            group(4, "n2", ALL));

    assertEquals(List.of(new Transfer("g3", "n2", "n3")), LeaderBalance.plan(groups));
  }

  /** n1 and n4 have no group in common. */
  @Test
  void movesTheLeaderOfAnotherGroupIfNecessary() {
    List<Group> groups =
        List.of(
            group(0, "n1", Set.of("n1", "n2")),
            group(1, "n1", Set.of("n1", "n2")),
            group(2, "n2", Set.of("n2", "n4")));

    assertEquals(
        List.of(new Transfer("g1", "n1", "n2"), new Transfer("g2", "n2", "n4")),
        LeaderBalance.plan(groups));
  }

  @Test
  void leavesGroupsWithoutAnotherCandidate() {
    List<Group> groups =
        List.of(group(0, "n1", Set.of()), group(1, "n1", Set.of()), group(2, "n1", ALL));

    assertEquals(List.of(new Transfer("g2", "n1", "n2")), LeaderBalance.plan(groups));
  }

  /**
   * Goal: every plan is the shortest one to the most even distribution, and remains so while it is
   * executed. Method: compare it with all distributions of small random clusters, then make the
   * plan again after each transfer.
   */
  @Test
  void isAsEvenAsThePlacementAllowsWithTheFewestTransfers() {
    long seed = Seeds.one(20_261_223L);
    var random = new Random(seed);
    for (int round = 0; round < 2_000; round++) {
      String run = "seed " + seed + ", round " + round;
      List<Group> groups = randomGroups(random, 1 + random.nextInt(6), 2 + random.nextInt(5), 1);
      int fewest = new Distributions(groups).fewestTransfers();

      var moved = new HashSet<String>();
      for (int left = fewest; left > 0; left--) {
        List<Transfer> plan = LeaderBalance.plan(groups);
        assertEquals(left, plan.size(), run);
        int most = Collections.max(counts(groups).values());
        groups = after(groups, plan.get(0));
        assertTrue(Collections.max(counts(groups).values()) <= most, run);
        assertTrue(moved.add(plan.get(0).group()), run);
      }
      assertEquals(List.of(), LeaderBalance.plan(groups), run);
    }
  }

  /** With the number of groups and brokers of a large cluster. */
  @Test
  void plansForLargeClusters() {
    long seed = Seeds.one(20_261_223L);
    List<Group> groups = randomGroups(new Random(seed), 600, 100, 3);

    List<Group> balanced = groups;
    for (Transfer transfer : LeaderBalance.plan(groups)) {
      balanced = after(balanced, transfer);
    }

    Collection<Integer> counts = counts(balanced).values();
    assertTrue(
        Collections.max(counts) - Collections.min(counts) <= 1, "seed " + seed + ": " + counts);
  }

  private static List<Group> randomGroups(
      Random random, int count, int brokers, int fewestReplicas) {
    List<String> nodes =
        new ArrayList<>(IntStream.range(0, brokers).mapToObj(i -> "n" + i).toList());
    var groups = new ArrayList<Group>();
    for (int number = 0; number < count; number++) {
      Collections.shuffle(nodes, random);
      int replicas = Math.min(brokers, fewestReplicas + random.nextInt(2) * 2);
      groups.add(group(number, nodes.get(0), Set.copyOf(nodes.subList(0, replicas))));
    }
    return groups;
  }

  private static List<Group> after(List<Group> groups, Transfer transfer) {
    return groups.stream()
        .map(group -> {
          if (!group.name().equals(transfer.group())) {
            return group;
          }
          assertEquals(group.leader(), transfer.from());
          assertTrue(group.candidates().contains(transfer.to()));
          return new Group(group.name(), transfer.to(), group.candidates());
        })
        .toList();
  }

  /** How many groups each broker leads that could lead one. */
  private static Map<String, Integer> counts(List<Group> groups) {
    Map<String, Integer> counts = new TreeMap<>();
    for (Group group : groups) {
      group.candidates().forEach(node -> counts.merge(node, 0, Integer::sum));
      counts.merge(group.leader(), 1, Integer::sum);
    }
    return counts;
  }

  /** Tries all distributions of leaders. */
  private static final class Distributions {
    private final List<Group> groups;
    private final Map<String, Integer> led = new TreeMap<>();
    private int evenest = Integer.MAX_VALUE;
    private int fewest;

    Distributions(List<Group> groups) {
      this.groups = groups;
    }

    int fewestTransfers() {
      tryFrom(0, 0);
      return fewest;
    }

    private void tryFrom(int index, int transfers) {
      if (index == groups.size()) {
        // The sum of squares is the smallest for the most even distribution.
        int unevenness = led.values().stream().mapToInt(count -> count * count).sum();
        if (unevenness < evenest || (unevenness == evenest && transfers < fewest)) {
          evenest = unevenness;
          fewest = transfers;
        }
        return;
      }
      Group group = groups.get(index);
      for (String node : group.candidates()) {
        led.merge(node, 1, Integer::sum);
        tryFrom(index + 1, transfers + (node.equals(group.leader()) ? 0 : 1));
        led.merge(node, -1, Integer::sum);
      }
    }
  }
}
