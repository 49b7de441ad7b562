package io.keelmq.route;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.keelmq.route.LeaderBalance.Transfer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Three brokers with a replica of each group. */
class LeaderTransfersTest {

  private static final Set<String> ALL = Set.of("n1", "n2", "n3");

  private final FakeGroups groups = new FakeGroups();
  private final List<Transfer> done = new ArrayList<>();

  /** A group needs two looks to settle after a transfer. */
  private static final class FakeGroups implements LeaderTransfers.Groups {
    final Map<String, String> leaders = new TreeMap<>();
    final Map<String, String> problems = new TreeMap<>();
    final List<String> calls = new ArrayList<>();
    String failing = "";
    String unsettled = "";
    int checksUntilSettled;

    @Override
    public List<BrokerGroupLeadership> poll() {
      if (--checksUntilSettled < 0) {
        unsettled = "";
      }
      return leaders.entrySet().stream().map(each -> now(each.getKey(), each.getValue())).toList();
    }

    private BrokerGroupLeadership now(String group, String leader) {
      String problem = group.equals(unsettled) ? "no replica leads" : problems.get(group);
      return problem == null
          ? new BrokerGroupLeadership(group, leader, ALL, "")
          : new BrokerGroupLeadership(group, leader, Set.of(), problem);
    }

    @Override
    public String transfer(Transfer transfer) {
      assertEquals("", unsettled, "the previous transfer has not ended");
      if (transfer.group().equals(failing)) {
        throw new IllegalStateException("no replica took over");
      }
      leaders.put(transfer.group(), transfer.to());
      calls.add(transfer.group());
      unsettled = transfer.group();
      checksUntilSettled = 2;
      return transfer.to();
    }

    @Override
    public void pause() {
      calls.add("pause");
    }
  }

  private List<BrokerGroupLeadership> run() {
    return new LeaderTransfers(groups).run(groups.poll(), done::add);
  }

  @Test
  void transfersOneLeaderAfterTheOther() {
    for (int i = 0; i < 6; i++) {
      groups.leaders.put("g" + i, "n1");
    }

    run();

    assertEquals(4, done.size());
    for (String node : ALL) {
      assertEquals(2, groups.leaders.values().stream().filter(node::equals).count(), node);
    }
    assertEquals(12, groups.calls.stream().filter("pause"::equals).count());
  }

  @Test
  void leavesGroupsWithAProblem() {
    groups.leaders.putAll(Map.of("g0", "n1", "g1", "n1", "g2", "n1"));
    groups.problems.put("g0", "n3 does not answer");

    run();

    assertEquals(List.of("g1", "g2"), done.stream().map(Transfer::group).sorted().toList());
    assertEquals("n1", groups.leaders.get("g0"));
  }

  @Test
  void stopsWhenAGroupGetsAProblem() {
    groups.leaders.putAll(Map.of("g0", "n1", "g1", "n1", "g2", "n1"));

    List<BrokerGroupLeadership> end =
        new LeaderTransfers(groups)
            .run(
                groups.poll(),
                transfer -> {
                  done.add(transfer);
                  groups.problems.put("g0", "n3 does not answer");
                });

    assertEquals(1, done.size());
    assertEquals("n3 does not answer", end.get(0).problem());
  }

  @Test
  void stopsAtAFailedTransfer() {
    groups.leaders.putAll(Map.of("g0", "n1", "g1", "n1", "g2", "n1"));
    groups.failing = LeaderTransfers.plan(groups.poll()).get(1).group();

    assertThrows(IllegalStateException.class, this::run);
    assertEquals(1, done.size());
  }
}
