package io.keelmq.operate;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.keelmq.operate.MigrationLedger.Pending;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Plants faults in a correct run. */
class MigrationLedgerTest {
  private final List<String> lines =
      new ArrayList<>(
          List.of(
              "sent order0-0 0 1",
              "sent order1-1 0 1",
              "sent order0-2 0 1",
              "sent soon-0 3000 3001",
              "sent flaky-1 0 1",
              "sent poison-2 0 1",
              "sent far-3 3600000 3600001",
              "sent postponed-4 0 1",
              "done order0-0 5",
              "done order0-2 6",
              "done order1-1 7",
              "done order0-0 8",
              "done soon-0 3000",
              "failed flaky-1 5",
              "done flaky-1 1005",
              "failed poison-2 5",
              "failed postponed-4 5"));
  private final List<String> stored = new ArrayList<>(List.of("order0-0", "postponed-4"));
  private final List<Pending> pending =
      new ArrayList<>(
          List.of(new Pending("far-3", 3_600_001), new Pending("postponed-4", 3_600_010)));
  private final List<String> deadLetters = new ArrayList<>(List.of("poison-2"));

  @Test
  void acceptsRepeatsAndAnyOrderBetweenKeys() {
    assertFaults();
  }

  @Test
  void findsAFailedSend() {
    lines.add("fault plain-9 was not sent");

    assertFaults("fault plain-9 was not sent");
  }

  @Test
  void findsEachKindOfLoss() {
    lines.removeAll(List.of("done order1-1 7", "done flaky-1 1005"));
    pending.clear();
    deadLetters.clear();

    assertFaults(
        "order1-1 is missing",
        "flaky-1 is missing",
        "poison-2 is missing",
        "far-3 is missing",
        "postponed-4 is missing");
  }

  @Test
  void findsAnOvertakenMessage() {
    lines.remove("done order0-0 5");

    assertFaults("order0-0 was overtaken");
  }

  @Test
  void findsChangedDueTimes() {
    lines.add(0, "done soon-0 2999");
    pending.set(0, new Pending("far-3", 3_600_002));
    pending.set(1, new Pending("postponed-4", 3_600_004));

    assertFaults(
        "soon-0 came early", "far-3 has another due time", "postponed-4 has another due time");
  }

  @Test
  void findsASecondCopy() {
    stored.add("order0-0");
    pending.add(pending.get(0));

    assertFaults("order0-0 is stored twice", "far-3 is stored twice");
  }

  private void assertFaults(String... expected) {
    assertEquals(
        List.of(expected), new MigrationLedger(lines).faults(stored, pending, deadLetters));
  }
}
